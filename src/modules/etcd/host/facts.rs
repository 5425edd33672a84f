//! Facts about etcd on a host: unit, process, options, data, binary and member. They come from the running process, not from files.

mod view;

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use secrecy::SecretString;

use crate::etcd_rules::{self, ClusterVersion, Flags, Side};
use crate::{Failure, Fleet, refused};

use crate::remote::{Probe, Process, RemotePath, Tls, Transaction, UnitState};

use super::config_file;
use super::data::Data;
use super::failures::mark_not_running;
use super::launch::{Launch, RunningUnit};
use super::program::Running;
use super::seen::Seen;
use super::unit::{unit_name, unit_on, with_etcd};
use crate::etcd::client::certificate::ClientCertificate;
use crate::etcd::client::login::Login;
use crate::etcd::client::{Client, ClientTls, names};

use view::not_asked;
pub(crate) use view::{PATIENCE, PAUSE, is_misled, is_not_asked};

/// A certificate or key takes a few KiB, a chain of ten about 20 KiB.
pub(crate) const PEM_CAP: usize = 256 * 1024;

/// The suffix of certificate files that were replaced.
pub(crate) const REPLACED: &str = "quorate-before";

/// The facts about etcd on one host.
#[derive(Clone)]
pub(crate) struct Facts {
    /// The unit's name.
    pub(crate) unit: String,
    /// The unit's state as systemd reports it.
    pub(crate) state: UnitState,
    /// The member's options.
    pub(crate) flags: Flags,
    /// The folder that relative names in the options start from.
    pub(crate) cwd: String,
    /// The contents of files that decide how the next start would go, as far as they have been read.
    pub(crate) seen: Seen,
    /// The path and text of the configuration file, if there is one.
    pub(crate) config: Option<(RemotePath, String)>,
    /// Where the data is, and the member that wrote it.
    pub(crate) data: Data,
    /// The process ID.
    pub(crate) pid: u32,
    /// The path that the program is started by; it may be a link.
    pub(crate) program: RemotePath,
    /// The other command through which the unit starts etcd, if the unit does not start it directly.
    pub(crate) launch: Option<Launch>,
    /// The output of `uname -m`.
    pub(crate) machine: String,
    /// The client that queries the member.
    pub(crate) client: Client,
    /// The certificate that quorate shows on the member's client port over TLS.
    pub(crate) pair: Pair,
}

/// The owner of the certificate that is shown to a member that requires client certificates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Pair {
    /// The certificate for clients in the member's options.
    #[default]
    Own,
    /// The member's certificate for peers, because its own one is for servers only.
    Peers,
    /// The operator's certificate. Its key stays on this machine, so a tool on the host shows the member's own certificate.
    Operators,
}

/// The output of `uname -m` by host; a host's machine type does not change during a run.
#[derive(Default)]
struct Machines(Mutex<BTreeMap<String, String>>);

impl Facts {
    /// Gathers the facts from the host.
    ///
    /// # Errors
    /// Refuses if etcd does not run there as a unit with a process, data and log that can be found.
    pub(crate) async fn gather(fleet: &dyn Fleet, probe: &Probe, unit: &str) -> Result<Self, Failure> {
        Self::of_unit(fleet, probe, &unit_on(fleet, probe, unit).await.map_err(not_asked)?).await
    }

    /// Gathers the facts about exactly this unit, whatever the host's variables name.
    ///
    /// # Errors
    /// As [`Facts::gather`].
    pub(crate) async fn of_unit(fleet: &dyn Fleet, probe: &Probe, unit: &str) -> Result<Self, Failure> {
        let host = probe.name().to_owned();
        let unit = unit_name(unit);
        let (state, process) = probe.service(&unit).await.map_err(|error| not_asked(error.into()))?;
        if !state.exists() {
            let advice = match with_etcd(probe).await.unwrap_or_default().join(", ").as_str() {
                "" => "if etcd runs as another unit there, set `etcd_unit`; quorate does not support static pods or containers".to_owned(),
                units => format!("set `etcd_unit` for this host to one of its units with etcd: {units}"),
            };
            let what = format!("systemd has no unit {unit} (LoadState {})\n{advice}", state.load_state());
            return Err(not_asked(refused(&host, what)));
        }
        let Some((main, process)) = state.main_pid().zip(process) else {
            let active = state.active_state();
            let sub = state.sub_state();
            let mut what = format!("{unit} has no running process: it is {active} ({sub})");
            if probe.transaction_at_work(&unit).await? {
                let transaction = Transaction::runs_as(&unit);
                what.push_str(&format!(
                    "; a transaction, {transaction}, is still running on it: run again when it has finished"
                ));
                return Err(refused(&host, what));
            }
            return Err(mark_not_running(fleet, refused(&host, what)));
        };
        Self::of_process(fleet, probe, unit, state, main, process).await.map_err(not_asked)
    }

    /// Gathers the facts about a running unit.
    async fn of_process(
        fleet: &dyn Fleet,
        probe: &Probe,
        unit: String,
        state: UnitState,
        main: u32,
        process: Process,
    ) -> Result<Self, Failure> {
        let host = probe.name().to_owned();
        let running = Running::find(fleet, probe, &unit, &state, main, process).await?;
        let Running { pid, process, program, launch } = running;
        let flags = Flags::from_process(&process.cmdline, &process.environ);
        let seen = Seen::default();
        let (flags, config) = config_file::read(probe, &seen, &process.cwd, flags, &[]).await?;
        let data = Data::find(probe, &process.cwd, &flags).await?;
        if let Some(file) = flags.config_file()
            && !data.is_written_by(probe, pid).await?
        {
            let dir = &data.wal_dir;
            let what =
                format!("{file} names data that the process does not write to: {dir}; the next start would use it");
            return Err(refused(&host, what));
        }
        let machine = self::machine(fleet, probe).await?;
        let login = Login::of(fleet, &host, data.identity.cluster)?;
        let shown = ClientCertificate::of(fleet, &host)?;
        let (client, pair) = Self::client(probe, &process, &flags, login, shown).await?;
        let cwd = process.cwd;
        Ok(Self { unit, state, flags, cwd, seen, config, data, pid, program, launch, machine, client, pair })
    }

    /// Returns these facts with a client that reports a lost connection instead of retrying.
    pub(crate) fn once(self) -> Self {
        Self { client: self.client.once(), ..self }
    }

    async fn client(
        probe: &Probe,
        process: &Process,
        flags: &Flags,
        login: Login,
        shown: Option<ClientCertificate>,
    ) -> Result<(Client, Pair), Failure> {
        let host = probe.name();
        let urls = flags.http_urls();
        // Prefer plain HTTP if the member offers it: one less thing that can go wrong.
        let url = urls.iter().find(|url| url.starts_with("http://")).or_else(|| urls.first());
        let url = url.ok_or_else(|| refused(host, "the member does not listen for clients"))?;
        let (tls, pair) = match url.starts_with("https://") {
            true => Self::tls(probe, process, flags, shown).await.map(|(tls, pair)| (Some(tls), pair))?,
            false => (None, Pair::Own),
        };
        Client::new(probe, url, tls, login)
            .map(|client| (client.called(flags.host_name()).with_options(flags), pair))
            .ok_or_else(|| refused(host, format!("`{url}` is not a client URL with a host and port")))
    }

    /// Reads the member's own certificates and keys, which open its client port unless the operator provides others. They are kept in memory only.
    async fn tls(
        probe: &Probe,
        process: &Process,
        flags: &Flags,
        shown: Option<ClientCertificate>,
    ) -> Result<(ClientTls, Pair), Failure> {
        let host = probe.name();
        let read = |path| Self::pem(probe, host, process, path);
        let made = flags.self_signed_certificate();
        // A member that makes its own certificate ignores the other options of its client port.
        let (cert, key, ca) = made.as_deref().map_or_else(|| flags.client_tls(), |made| (Some(made), None, None));
        let cert = cert.ok_or_else(|| refused(host, "the member uses TLS, but its options name no certificate"))?;
        let mut server_pem = read(cert).await?;
        // Without an authority that vouches for it, the member is recognised by its certificate. Until it has read a new one, it shows the one before.
        if ca.is_none() || etcd_rules::certificates(&server_pem).is_ok_and(|found| found.iter().any(is_old_form)) {
            server_pem.push(b'\n');
            let before = format!("{cert}.{REPLACED}");
            server_pem.extend(Self::pem(probe, host, process, &before).await.unwrap_or_default());
        }
        let names = names(&flags.advertise_client_urls());
        // A member without an authority requires no client certificates; its own certificate proves that it is this member.
        let Some(ca) = ca else {
            return Ok((ClientTls { ca_pem: None, server_pem, names, own: None, needs_grpc: false }, Pair::Own));
        };
        let ca_pem = read(ca).await?;
        let (own_pem, key) = match flags.clients_pair() {
            Some((cert, key)) => (read(cert).await?, Some(key)),
            None => (server_pem.clone(), key),
        };
        let is_accepted = |pem: &[u8]| Tls::takes_client(&ca_pem, pem) && flags.rejects(Side::Clients, pem).is_none();
        // The gateway shows the member's own certificate. A port for HTTP alone has no gRPC.
        let is_rejected = !is_accepted(&own_pem);
        let has_grpc = flags.http_urls() == flags.listen_client_urls();
        let needs_grpc = |shown: &[u8]| {
            has_grpc && (!flags.allowed_names(Side::Clients).is_empty() || (is_rejected && is_accepted(shown)))
        };
        if let Some(ClientCertificate { cert_pem, key }) = shown {
            let needs_grpc = needs_grpc(&cert_pem);
            let tls = ClientTls { ca_pem: Some(ca_pem), server_pem, names, own: Some((cert_pem, key)), needs_grpc };
            return Ok((tls, Pair::Operators));
        }
        // A certificate for servers only is rejected by a port that requires client certificates. The one for peers works for both, since peers
        // connect to each other.
        let (cert_pem, key, pair) = match flags.peer_tls() {
            (Some(peer_cert), peer_key) if is_rejected => {
                let peer_pem = read(peer_cert).await?;
                match is_accepted(&peer_pem) {
                    true => (peer_pem, peer_key, Pair::Peers),
                    false => (own_pem, key, Pair::Own),
                }
            }
            _ => (own_pem, key, Pair::Own),
        };
        let needs_grpc = needs_grpc(&cert_pem);
        let own = match key {
            Some(key) => {
                let key = String::from_utf8(read(key).await?)
                    .map_err(|_| refused(host, "its private key is not a PEM file"))?;
                Some((cert_pem, SecretString::from(key)))
            }
            None => None,
        };
        Ok((ClientTls { ca_pem: Some(ca_pem), server_pem, names, own, needs_grpc }, pair))
    }

    async fn pem(probe: &Probe, host: &str, process: &Process, path: &str) -> Result<Vec<u8>, Failure> {
        let text = if path.starts_with('/') { path.to_owned() } else { format!("{}/{path}", process.cwd) };
        let path = RemotePath::from_absolute(&text).ok_or_else(|| refused(host, format!("`{path}` is not a path")))?;
        probe.read(&path, PEM_CAP).await.map_err(|e| refused(host, e))
    }

    /// Returns the URL at which a tool on the host queries the member. A tool that does not verify the member stays on the host.
    pub(crate) fn tool_url(&self) -> String {
        let urls = match self.flags.self_signed_certificate() {
            Some(_) => self.flags.listen_client_urls(),
            None => self.flags.advertise_client_urls(),
        };
        urls.into_iter().next().unwrap_or_default()
    }

    /// Returns the paths of authority, certificate and key with which a tool on the host queries the member. The authority is `-` if the member has made
    /// its own certificate: that may name only 0.0.0.0, and etcd keeps it after it has expired.
    pub(crate) fn tool_tls(&self) -> (Option<&str>, Option<&str>, Option<&str>) {
        if self.flags.self_signed_certificate().is_some() {
            return (Some("-"), None, None);
        }
        let (ca, cert, key) = self.flags.client_tls_shown();
        match (self.pair, self.flags.peer_tls()) {
            (Pair::Peers, (Some(peer_cert), Some(peer_key))) if cert.is_some() => (ca, Some(peer_cert), Some(peer_key)),
            _ => (ca, cert, key),
        }
    }

    /// Returns a hint for the case that the member rejected such a tool.
    pub(crate) fn tool_words(&self) -> &'static str {
        match self.pair {
            Pair::Operators => {
                "\nthe tool used the member's own certificate: the key of `etcd_client_cert` stays on this machine, so \
                 no tool on the host can use it; give the member a certificate and key for clients \
                 (`client-cert-file`, `client-key-file`, from 3.5 on)"
            }
            Pair::Own | Pair::Peers => "",
        }
    }

    /// The path of the configuration file, if the member has one.
    pub(crate) fn config_file(&self) -> Option<&RemotePath> {
        self.config.as_ref().map(|(path, _)| path)
    }

    /// Whether other hosts can query the member without TLS.
    pub(crate) fn in_the_clear(&self) -> bool {
        self.flags.http_urls_from_afar().iter().any(|url| url.starts_with("http://"))
    }

    /// The unit in which the member runs.
    pub(crate) fn running_unit(&self) -> RunningUnit<'_> {
        RunningUnit { name: &self.unit, state: &self.state, program: &self.program, seen: &self.seen }
    }

    /// The host's name.
    pub(crate) fn host(&self) -> String {
        self.client.host().to_owned()
    }

    /// Whether etcd's program may be replaced.
    ///
    /// # Errors
    /// Refuses if another program stays as etcd's parent.
    pub(crate) fn may_be_replaced(&self) -> Result<(), Failure> {
        let why = self.launch.as_ref().and_then(|launch| launch.stays(&self.unit, &self.program));
        why.map_or(Ok(()), |why| Err(refused(&self.host(), why)))
    }

    /// How long the member's stop may take: the unit's own timeout, after which systemd kills the process, and 15 s for that.
    pub(crate) fn stop_deadline(&self) -> Duration {
        // systemd's default; it also applies to `infinity`, where the wait would never end.
        self.state.timeout_stop().unwrap_or(Duration::from_secs(90)).min(Duration::from_secs(600))
            + Duration::from_secs(15)
    }
}

/// Whether today's checks refuse the certificate for its form, whoever signed it.
fn is_old_form(certificate: &etcd_rules::Certificate) -> bool {
    !certificate.alt_names || certificate.sha1
}

/// Returns the host's machine type, which is queried once per run.
pub(crate) async fn machine(fleet: &dyn Fleet, probe: &Probe) -> Result<String, Failure> {
    let machines = fleet.kept().of::<Machines>();
    let known = || machines.0.lock();
    if let Some(machine) = known().get(probe.name()) {
        return Ok(machine.clone());
    }
    let ran = probe.script("uname", "exec uname -m", &[], None).await?;
    if !ran.success() {
        return Err(refused(probe.name(), format!("uname -m: {}", ran.words())));
    }
    let machine = String::from_utf8_lossy(&ran.stdout).trim().to_owned();
    known().insert(probe.name().to_owned(), machine.clone());
    Ok(machine)
}

/// The cluster version as text.
pub(crate) fn cluster_text(version: &ClusterVersion) -> Option<String> {
    match version {
        ClusterVersion::Unknown => None,
        ClusterVersion::NotDecided => Some("not_decided".to_owned()),
        ClusterVersion::Is(version) => Some(version.to_string()),
    }
}
