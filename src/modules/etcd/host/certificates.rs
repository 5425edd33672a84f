//! Checks that the certificates a member reads are valid. Peers reject new connections with an expired certificate, and a restarted member has to
//! connect to all its peers again.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::Serialize;

use crate::etcd_rules::{self, Certificate, Term};
use crate::remote::{Content, Probe, RemotePath};
use crate::{Failure, refused};

use super::facts::{Facts, PEM_CAP};

mod peers;

pub(crate) use peers::{FromTo, tell_addresses};

/// Checks each certificate file that the member's options name, and returns warnings for certificates that expire soon. It uses the clock of this
/// machine, which connects too, and the clock of the host, since the member connects from there. With a `way` from one version to another it also
/// checks what members of the new release reject from each other.
///
/// # Errors
/// Refuses a certificate that is not valid, a file without a certificate, and a certificate that the new release rejects.
pub(crate) async fn hold(
    probe: &Probe,
    facts: &Facts,
    there: Timestamp,
    way: Option<FromTo<'_>>,
) -> Result<Vec<String>, Failure> {
    let now = Timestamp::now();
    let mut soon = Vec::new();
    // One file often serves clients and peers: report it once, under its first option.
    let mut files: BTreeMap<RemotePath, Vec<&str>> = BTreeMap::new();
    for (option, path) in facts.flags.certificate_files() {
        let none = || refused(probe.name(), format!("{option}: `{path}` is not a path"));
        files.entry(path_of(facts, path).ok_or_else(none)?).or_default().push(option);
    }
    for (path, options) in files {
        let option = options.first().copied().unwrap_or_default();
        let pem = probe.read(&path, PEM_CAP).await.map_err(|error| refused(probe.name(), error))?;
        let found = etcd_rules::certificates(&pem)
            .map_err(|fault| refused(probe.name(), format!("{option}: {path}: {fault}")))?;
        let judged = judge(option, &found, there).and_then(|_| judge(option, &found, now));
        let judged = judged.map_err(|what| {
            let next = "replace it with a valid one (etcd 3.2 and later read it without a restart), then run again";
            refused(
                probe.name(),
                format!(
                    "{option}: {path}: {what}\na member that is restarted now could not rejoin the cluster\n{next}"
                ),
            )
        })?;
        let on_the_way = match (found.first(), way) {
            (Some(shown), Some(way)) => peers::judge(&options, shown, &facts.flags, way),
            _ => Ok(Vec::new()),
        };
        let on_the_way = on_the_way.map_err(|what| refused(probe.name(), format!("{option}: {path}: {what}")))?;
        let said = judged.into_iter().chain(on_the_way);
        soon.extend(said.map(|what| format!("{}: {option}: {path}: {what}", probe.name())));
    }
    Ok(soon)
}

/// When the certificates in one file end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Ends {
    /// The file on the host.
    pub(crate) file: String,
    /// The member's options that name it.
    pub(crate) options: Vec<&'static str>,
    /// Whose certificate it is; for several, that of the one that decides.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) subject: Option<String>,
    /// When the file can no longer be used.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) ends: Option<Timestamp>,
    /// Why that is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) problem: Option<String>,
}

impl Ends {
    /// Returns a warning if the file cannot be used, or only for this many days more.
    pub(crate) fn within(&self, days: i64, now: Timestamp) -> Option<String> {
        let file = &self.file;
        let option = self.options.first().copied().unwrap_or_default();
        let Some(ends) = self.ends else {
            return self.problem.as_ref().map(|problem| format!("{option}: {file}: {problem}"));
        };
        let left = (ends.as_second() - now.as_second()).div_euclid(24 * 60 * 60);
        let subject = self.subject.as_deref().unwrap_or_default();
        let day = ends.strftime("%F");
        match left {
            ..0 => Some(format!("{option}: {file}: the certificate of {subject} expired on {day}")),
            left if left < days => {
                Some(format!("{option}: {file}: the certificate of {subject} expires on {day}, in {left} days"))
            }
            _ => None,
        }
    }
}

/// Returns when the certificates end that the member's options name, one entry for each file.
///
/// # Errors
/// When the host does not answer.
pub(crate) async fn ends(probe: &Probe, facts: &Facts) -> Result<Vec<Ends>, Failure> {
    let mut files: BTreeMap<RemotePath, Vec<&'static str>> = BTreeMap::new();
    for (option, path) in facts.flags.certificate_files() {
        if let Some(path) = path_of(facts, path) {
            files.entry(path).or_default().push(option);
        }
    }
    let paths: Vec<RemotePath> = files.keys().cloned().collect();
    let contents = probe.texts(&paths, PEM_CAP).await?;
    Ok(files
        .into_iter()
        .zip(contents)
        .map(|((path, options), content)| end_of(path.to_string(), options, &content))
        .collect())
}

fn end_of(file: String, options: Vec<&'static str>, content: &Content) -> Ends {
    let unknown = |problem: String| Ends {
        file: file.clone(),
        options: options.clone(),
        subject: None,
        ends: None,
        problem: Some(problem),
    };
    let Content::Bytes(pem) = content else { return unknown("there is no such file".to_owned()) };
    let found = match etcd_rules::certificates(pem) {
        Ok(found) => found,
        Err(fault) => return unknown(fault.to_string()),
    };
    // Of authorities one is enough: the file may contain the old one beside the new one. A chain needs all of its certificates.
    let authorities = options.iter().all(|option| option.contains("ca-file"));
    let decides = match authorities {
        true => found.into_iter().max_by_key(|certificate| certificate.ends),
        false => found.into_iter().min_by_key(|certificate| certificate.ends),
    };
    let (subject, ends) = decides.map(|certificate| (certificate.subject, certificate.ends)).unzip();
    Ends { file, options, subject, ends, problem: None }
}

/// Returns the path of a file that the member's options name; it may be relative to the folder that the member was started in.
pub(crate) fn path_of(facts: &Facts, path: &str) -> Option<RemotePath> {
    let text = if path.starts_with('/') { path.to_owned() } else { format!("{}/{path}", facts.cwd) };
    RemotePath::from_absolute(&text)
}

/// Returns warnings about the certificates in one file; the error says why they are unusable. For authorities one valid certificate is enough,
/// because the file may contain the old one beside the new one.
fn judge(option: &str, found: &[Certificate], now: Timestamp) -> Result<Vec<String>, String> {
    let authorities = option.contains("ca-file");
    let mut out = Vec::new();
    let mut said = Vec::new();
    for certificate in found {
        let (subject, day) = (&certificate.subject, |moment: Timestamp| moment.strftime("%F").to_string());
        match certificate.at(now) {
            Term::Holds => {}
            Term::EndsSoon(days) => {
                said.push(format!("the certificate of {subject} expires on {}, in {days} days", day(certificate.ends)));
            }
            Term::Over => out.push(format!("the certificate of {subject} expired on {}", day(certificate.ends))),
            Term::NotYet => {
                out.push(format!("the certificate of {subject} is not valid before {}", day(certificate.begins)));
            }
        }
    }
    if out.is_empty() || (authorities && out.len() < found.len()) {
        said.append(&mut out);
        return Ok(said);
    }
    Err(out.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn certificate(name: &str, begins: &str, ends: &str) -> Certificate {
        let moment = |day: &str| format!("{day}T00:00:00Z").parse().unwrap();
        let subject = format!("CN={name}");
        Certificate {
            subject,
            common_name: Some(name.to_owned()),
            alt_names: true,
            names: vec![name.to_owned()],
            addresses: Vec::new(),
            for_clients: true,
            sha1: false,
            begins: moment(begins),
            ends: moment(ends),
        }
    }

    fn judged(option: &str, found: &[Certificate]) -> Result<Vec<String>, String> {
        judge(option, found, "2026-06-15T00:00:00Z".parse().unwrap())
    }

    #[test]
    fn invalid_certificates_are_refused_and_expiring_ones_reported() {
        let good = certificate("good", "2026-01-01", "2026-12-31");
        let (over, soon) =
            (certificate("old", "2025-01-01", "2026-06-14"), certificate("m", "2026-01-01", "2026-07-01"));
        assert_eq!(judged("cert-file", std::slice::from_ref(&good)), Ok(Vec::new()));
        assert_eq!(
            judged("cert-file", &[soon]).unwrap(),
            ["the certificate of CN=m expires on 2026-07-01, in 16 days"]
        );
        assert_eq!(
            judged("cert-file", &[good.clone(), over]).unwrap_err(),
            "the certificate of CN=old expired on 2026-06-14"
        );
        let later = certificate("new", "2026-07-01", "2027-01-01");
        assert!(judged("peer-cert-file", &[later]).unwrap_err().contains("is not valid before 2026-07-01"));
    }

    #[test]
    fn an_expired_authority_beside_a_valid_one_is_only_a_warning() {
        let (old, new) =
            (certificate("old", "2016-01-01", "2026-01-01"), certificate("new", "2025-01-01", "2035-01-01"));
        assert_eq!(judged("trusted-ca-file", &[old.clone(), new]).unwrap().len(), 1);
        assert!(judged("peer-trusted-ca-file", &[old]).is_err());
    }

    #[test]
    fn a_file_ends_with_its_first_certificate_and_one_of_authorities_with_its_last() {
        let now: Timestamp = "2026-06-15T00:00:00Z".parse().unwrap();
        let ends = |day: &str, problem: Option<&str>| Ends {
            file: "/c.pem".to_owned(),
            options: vec!["cert-file"],
            subject: Some("CN=m".to_owned()),
            ends: (!day.is_empty()).then(|| format!("{day}T00:00:00Z").parse().unwrap()),
            problem: problem.map(str::to_owned),
        };
        let told = |ends: Ends| ends.within(30, now);
        assert_eq!(told(ends("2026-08-01", None)), None);
        assert_eq!(
            told(ends("2026-07-01", None)).unwrap(),
            "cert-file: /c.pem: the certificate of CN=m expires on 2026-07-01, in 16 days"
        );
        assert!(told(ends("2026-06-14", None)).unwrap().ends_with("expired on 2026-06-14"));
        assert!(told(ends("", Some("there is no such file"))).unwrap().ends_with("/c.pem: there is no such file"));
        let missing = end_of("/c.pem".to_owned(), vec!["cert-file"], &Content::None);
        assert_eq!((missing.ends, missing.problem.as_deref()), (None, Some("there is no such file")));
    }
}
