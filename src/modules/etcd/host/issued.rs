//! Certificates that an authority has issued for a host: files in a folder on the control machine, checked before anything is changed. If the
//! authority's key is there too, missing ones are issued.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use parking_lot::Mutex;

use crate::etcd_rules::{self, Certificate, Term};
use crate::events::{Fault, Kind};
use crate::remote::Tls;
use crate::{Call, Failure};

mod sign;

pub(crate) use sign::Subject;

/// The certificates that are to be issued, by their files, so that all tasks see the same ones. They are written once nothing was refused, and never
/// in a check run.
#[derive(Default)]
struct Planned(Mutex<BTreeMap<PathBuf, (String, String)>>);

/// A certificate and its key.
pub(crate) struct Issued {
    /// The certificate's file, for messages.
    path: PathBuf,
    /// In PEM, with the chain.
    pub(crate) certificate: String,
    /// In PEM.
    pub(crate) key: String,
    /// The host's own certificate, the first of the chain.
    own: Certificate,
    /// Why no new one was issued, although the authority's key is there.
    pub(crate) stays: Option<String>,
}

/// Reads the first of these files that exists.
async fn first(folder: &Path, names: &[String]) -> Result<(PathBuf, String), Failure> {
    let mut missing = None;
    for name in names {
        let path = folder.join(name);
        match tokio::fs::read_to_string(&path).await {
            Ok(text) => return Ok((path, text)),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                missing.get_or_insert_with(|| wrong(&path, error));
            }
            Err(error) => return Err(wrong(&path, error)),
        }
    }
    Err(missing.unwrap_or_else(|| wrong(folder, "no file to read")))
}

fn wrong(path: &Path, what: impl std::fmt::Display) -> Failure {
    Failure::new(Fault::Input, format!("certificates: {}: {what}", path.display()))
}

/// Reads the authority's certificate: `ca.crt`, for peers preceded by `peer-ca.crt`.
///
/// # Errors
/// If there is none, or it is not valid.
pub(crate) async fn authority(folder: &Path, of_peers: bool) -> Result<String, Failure> {
    let names = [of_peers.then(|| "peer-ca.crt".to_owned()), Some("ca.crt".to_owned())];
    let (path, text) = first(folder, &names.into_iter().flatten().collect::<Vec<_>>()).await?;
    let found = etcd_rules::certificates(text.as_bytes()).map_err(|fault| wrong(&path, fault))?;
    for one in &found {
        is_valid(one).map_err(|what| wrong(&path, what))?;
    }
    Ok(text)
}

impl Issued {
    /// Reads the host's certificate and key: `HOST.crt` and `HOST.key`. With a usage, such as `peer`, `HOST-peer.crt` and `HOST-peer.key` come first.
    ///
    /// # Errors
    /// If a file is missing, the certificate is not valid now, or the key belongs to another one.
    pub(crate) async fn read(
        call: &Call<'_>,
        folder: &Path,
        usage: Option<&str>,
        subject: &Subject,
    ) -> Result<Self, Failure> {
        if let Some(made) = Self::made(call, folder, usage, subject).await? {
            return Ok(made);
        }
        let host = call.host;
        let stems: Vec<String> =
            usage.map(|usage| format!("{host}-{usage}")).into_iter().chain([host.to_owned()]).collect();
        let names: Vec<String> = stems.iter().map(|stem| format!("{stem}.crt")).collect();
        let (path, certificate) = first(folder, &names).await?;
        // The key of the same name, not the next one that exists.
        let beside = path.with_extension("key");
        let key = tokio::fs::read_to_string(&beside).await.map_err(|error| wrong(&beside, error))?;
        Self::of(path, certificate, key)
    }

    /// Issues the certificate with the authority's key, if that is in the folder, and there is no certificate of this authority that is valid for
    /// another month.
    async fn made(
        call: &Call<'_>,
        folder: &Path,
        usage: Option<&str>,
        subject: &Subject,
    ) -> Result<Option<Self>, Failure> {
        let of_peers = usage.is_some_and(|usage| usage.starts_with("peer")) && folder.join("peer-ca.key").exists();
        let signer = folder.join(if of_peers { "peer-ca.key" } else { "ca.key" });
        let own = usage.map(|usage| folder.join(format!("{}-{usage}.crt", call.host)));
        let path = match own {
            // With an authority for peers, each has its own certificate.
            Some(own) if own.exists() || of_peers || subject.is_separate => own,
            _ => folder.join(format!("{}.crt", call.host)),
        };
        if !signer.exists() {
            return Ok(None);
        }
        let authority = authority(folder, of_peers).await?;
        let beside = path.with_extension("key");
        if let (Ok(certificate), Ok(key)) = (std::fs::read_to_string(&path), std::fs::read_to_string(&beside))
            && let Ok(there) = Self::of(path.clone(), certificate, key)
            && there.own.at(Timestamp::now()) == Term::Holds
            && Tls::takes_client(authority.as_bytes(), there.certificate.as_bytes())
        {
            let stays = format!(
                "{} is valid until {}; to have a new one issued, delete it first",
                path.display(),
                there.own.ends.strftime("%F")
            );
            return Ok(Some(Self { stays: Some(stays), ..there }));
        }
        let planned = call.fleet.kept().of::<Planned>();
        let known = planned.0.lock().get(&path).cloned();
        let is_new = known.is_none();
        let (certificate, key) = match known {
            Some(known) => known,
            None => {
                let signs = tokio::fs::read_to_string(&signer).await.map_err(|error| wrong(&signer, error))?;
                sign::sign(&authority, &signs, subject, Timestamp::now()).map_err(|what| wrong(&signer, what))?
            }
        };
        let host = call.host.to_owned();
        let act = format!("issue {}", path.display());
        // What is checked first may still be refused.
        if call.change.is_some() && call.text("phase") != Some("check") {
            (call.say)(Kind::ActBegins { host, act })?;
            let written = sign::write(&beside, &key).and_then(|()| sign::write(&path, &certificate));
            written.map_err(|error| Failure::new(Fault::Disk, format!("{}: {error}", path.display())))?;
        } else if is_new {
            if call.change.is_none() {
                (call.say)(Kind::ActPlanned { host, act })?;
            }
            planned.0.lock().insert(path.clone(), (certificate.clone(), key.clone()));
        }
        Self::of(path, certificate, key).map(Some)
    }

    fn of(path: PathBuf, certificate: String, key: String) -> Result<Self, Failure> {
        let chain = etcd_rules::certificates(certificate.as_bytes()).map_err(|fault| wrong(&path, fault))?;
        let own = chain.into_iter().next().ok_or_else(|| wrong(&path, "the file contains no certificate"))?;
        is_valid(&own).map_err(|what| wrong(&path, what))?;
        if !Tls::is_pair(certificate.as_bytes(), key.as_bytes()) {
            return Err(wrong(&path, "the key beside it belongs to another certificate"));
        }
        Ok(Self { path, certificate, key, own, stays: None })
    }

    /// Checks that the certificate is valid for the hosts in these URLs, which come from `option`.
    ///
    /// # Errors
    /// The first one that it does not name.
    pub(crate) fn names_hosts_of<'u>(&self, option: &str, urls: impl Iterator<Item = &'u str>) -> Result<(), Failure> {
        for address in urls.filter_map(etcd_rules::host_of) {
            if !self.own.is_for(address) {
                let what = format!("it is not valid for {address}, the address in `{option}`");
                return Err(wrong(&self.path, what));
            }
        }
        Ok(())
    }

    /// Checks that servers accept it from a client, and clients from a server, if they trust these authorities.
    ///
    /// # Errors
    /// If they would not.
    pub(crate) fn is_accepted_by(&self, authorities: &str, whose: &str) -> Result<(), Failure> {
        if Tls::takes_client(authorities.as_bytes(), self.certificate.as_bytes()) {
            return Ok(());
        }
        let what =
            format!("{whose} would reject it: its authority is not trusted there, or its usage excludes clients");
        Err(wrong(&self.path, what))
    }

    /// Returns the names and addresses that another certificate has and this one lacks.
    pub(crate) fn lacks(&self, old: &Certificate) -> Vec<String> {
        let names = old.names.iter().filter(|name| !self.own.names.contains(name)).cloned();
        let addresses = old.addresses.iter().filter(|address| !self.own.addresses.contains(address));
        names.chain(addresses.map(ToString::to_string)).collect()
    }
}

fn is_valid(certificate: &Certificate) -> Result<(), String> {
    match certificate.at(Timestamp::now()) {
        Term::Holds | Term::EndsSoon(_) => Ok(()),
        Term::Over => Err(format!("it expired on {}", certificate.ends.strftime("%F"))),
        Term::NotYet => Err(format!("it is not valid before {}", certificate.begins.strftime("%F"))),
    }
}
