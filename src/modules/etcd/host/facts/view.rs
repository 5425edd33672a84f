//! Reads a member's view from its host, and checks the member's identity against its log.

use std::time::{Duration, Instant};

use semver::Version;

use crate::etcd::client::ClientError;
use crate::etcd::host::failures::without_host;
use crate::etcd_rules::{self, Health, MemberView, Rules, Side, WalIdentity};
use crate::events::{Fault, Kind};
use crate::{Call, Failure, NOT_ASKED};

use super::super::certificates;
use super::{Facts, Pair, refused};

/// The key in a failure's result that names the member which answered instead of the host's own.
const ANSWERED_BY: &str = "answered_by";

fn answered_by(id: u64, mut failure: Failure) -> Failure {
    failure.result.insert(ANSWERED_BY.to_owned(), format!("{id:x}").into());
    failure
}

/// Whether another member answered instead of the host's own; then it is unknown whether the host's own member is down.
pub(crate) fn is_misled(failure: &Failure) -> bool {
    failure.result.contains_key(ANSWERED_BY)
}

/// How long looks are repeated while the cluster only needs to settle: an election takes one to two seconds, and a view taken during one contradicts
/// itself. Problems that last longer are real.
pub(crate) const PATIENCE: Duration = Duration::from_secs(15);
/// The pause between two looks while the cluster settles.
pub(crate) const PAUSE: Duration = Duration::from_millis(500);
/// How long to wait for a member that systemd is starting.
const PATIENCE_WHILE_IT_STARTS: Duration = Duration::from_secs(60);

/// `$1` a port in hex. Succeeds if something listens on it (proc(5), `/proc/net/tcp`: state 0A).
const LISTENS: &str = r#"exec grep -q -i ":$1 [0-9A-F]*:0000 0A" /proc/net/tcp /proc/net/tcp6 2>/dev/null"#;

/// Marks a failure as that of a member that could not be queried.
pub(super) fn not_asked(mut failure: Failure) -> Failure {
    failure.result.insert(NOT_ASKED.to_owned(), true.into());
    failure
}

/// Whether the member could not be queried, so that its state is unknown.
pub(crate) fn is_not_asked(failure: &Failure) -> bool {
    failure.result.contains_key(NOT_ASKED)
}

impl Facts {
    /// Returns the member's current view.
    ///
    /// # Errors
    /// When the member does not answer completely, or answers as another member or cluster.
    pub(crate) async fn view(&self) -> Result<MemberView, Failure> {
        self.judged(self.client.view().await).await
    }

    /// Returns the member's current view, but waits for a slow member: if its answer is some seconds late because its disk or machine pauses, it is
    /// queried again. A member that refuses the connection or answers with an error is not, unless systemd is still starting it, because its host may
    /// just have booted.
    ///
    /// # Errors
    /// As [`Facts::view`].
    pub(crate) async fn awaited_view(&self, call: &Call<'_>) -> Result<MemberView, Failure> {
        let begun = Instant::now();
        let mut said = false;
        loop {
            let told = self.client.view().await;
            let passes = |error: &&ClientError| match error.refused() && self.state.active_state() == "activating" {
                true => begun.elapsed() < PATIENCE_WHILE_IT_STARTS,
                false => error.late() && begun.elapsed() < PATIENCE,
            };
            let Some(late) = told.as_ref().err().filter(passes) else {
                return self.judged(told).await;
            };
            if !said {
                let (host, act, text) =
                    (self.host(), "etcd".to_owned(), format!("waiting for the member's answer: {late}"));
                (call.say)(Kind::Progress { host, act, text, done: None, total: None })?;
                said = true;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Returns why the member does not serve, if that is certain: not if quorate merely cannot ask it, and not under an alarm, which no restart removes.
    pub(crate) async fn outage(&self) -> Option<String> {
        let error = self.client.read().await.err()?;
        let (failure, health, view) = tokio::join!(self.why(error), self.client.health(), self.client.view());
        let is_unknown = failure.lost || is_not_asked(&failure) || matches!(health, Ok(Health::Healthy));
        if is_unknown || view.is_ok_and(|view| view.read.is_ok() || !view.alarms.is_empty()) {
            return None;
        }
        Some(without_host(&self.host(), &failure))
    }

    /// Checks that an answer is that of the host's own member, or finds out why there is none.
    ///
    /// # Errors
    /// As [`Facts::view`].
    pub(crate) async fn judged(&self, told: Result<MemberView, ClientError>) -> Result<MemberView, Failure> {
        let view = match told {
            Ok(view) => view,
            Err(error) => return Err(self.why(error).await),
        };
        if (view.id, view.cluster) != (self.data.identity.member, self.data.identity.cluster) {
            let id = view.id;
            let cluster = view.cluster;
            let WalIdentity { member, cluster: logged } = self.data.identity;
            let what = format!(
                "member {id:x} of cluster {cluster:x} answers, but the log in {} belongs to member {member:x} of \
                 cluster {logged:x}",
                self.data.wal_dir
            );
            return Err(answered_by(id, refused(&self.host(), what)));
        }
        Ok(view)
    }

    /// Returns the reason why the member has not answered completely.
    async fn why(&self, error: ClientError) -> Failure {
        let host = self.host();
        if error.lost() {
            return Failure { lost: true, ..Failure::on(Fault::Unreachable, &host, error.to_string()) };
        }
        // The handshake does not say which file has expired.
        if error.tls() {
            let probe = self.client.probe();
            let held = async { certificates::hold(probe, self, probe.outlook().await?.clock, None).await };
            return not_asked(held.await.err().unwrap_or_else(|| refused(&host, self.without_certificate(&error))));
        }
        if error.strange() {
            return not_asked(refused(&host, error));
        }
        if error.refused() {
            if self.listens().await {
                return not_asked(refused(
                    &host,
                    format!(
                        "{error}; the port is open, so check that sshd allows tunnels to it (`AllowTcpForwarding`, `PermitOpen`)"
                    ),
                ));
            }
            return refused(&host, format!("connection refused: nothing listens at {}", self.client.url()));
        }
        // The first releases lack some of these requests; then the reason is the release, not the missing answer.
        let Ok(version) = self.client.version().await else { return refused(&host, error) };
        if self.flags.lacks_gateway(&version.server) && self.flags.http_urls() != self.flags.listen_client_urls() {
            return not_asked(self.without_gateway(&version.server));
        }
        if self.client.secure()
            && error.to_string().contains("connection error")
            && matches!(self.client.health().await, Ok(Health::Healthy))
        {
            let advice = "the member is healthy, but its gateway cannot connect to it: give the member a certificate that it also accepts from clients";
            return not_asked(refused(&host, format!("{error}\n{advice}")));
        }
        match etcd_rules::may_be_left(Rules::built_in(), &version.server) {
            Err(refusal) => refused(&host, format!("{refusal}\n{error}")),
            Ok(_) => refused(&host, error),
        }
    }

    /// Whether something on the host listens on the member's port: then the route to it is blocked, for example by `AllowTcpForwarding no`.
    async fn listens(&self) -> bool {
        let port = format!("{:04X}", self.client.port);
        let ran = self.client.probe().script("look who listens", LISTENS, &[&port], None).await;
        ran.is_ok_and(|ran| ran.success())
    }

    /// Describes a handshake error, with advice if the member requires a client certificate and has none itself.
    fn without_certificate(&self, error: &ClientError) -> String {
        if let Some((option, names)) = self.flags.allowed_names(Side::Clients).first() {
            return format!(
                "{error}\nthe member accepts only clients named `{names}` (`{option}`): set such a certificate with `etcd_client_cert` and `etcd_client_key`"
            );
        }
        if self.pair == Pair::Operators || self.client.shows_clients_certificate() {
            return error.to_string();
        }
        format!(
            "{error}\nthe member requires client certificates, and its own ones are for servers only: set one for \
             clients with the variables `etcd_client_cert` and `etcd_client_key`"
        )
    }

    /// The refusal for a member without the gateway (seen in the lab 2026-11-27).
    fn without_gateway(&self, version: &Version) -> Failure {
        let place = self.flags.config_file().unwrap_or("its options");
        let what = format!(
            "etcd {version} runs without its gRPC gateway, through which quorate queries members of 3.x\n\
             with a configuration file, 3.4 has it only if that contains `enable-grpc-gateway: true`\n\
             set this in {place}, and restart the members by hand, one at a time"
        );
        refused(&self.host(), what)
    }
}
