//! Checks that the members that run the new version reach each other, before the next one stops.
//!
//! 3.2, 3.4 and patches of 3.4 and 3.5 check the certificates of their peers more strictly than earlier releases. A member of such a release and an
//! older one still connect, so each member catches up; but two of the newer ones may not, and the quorum is lost with the last older one.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use semver::Version;

use crate::etcd::host::installed::Installed;
use crate::etcd_rules::{self, ClusterView, SentBytes, WayBack};
use crate::events::Kind;
use crate::{Call, Failure, refused};

use super::survey::{PAUSE, Survey};

/// How long two members may take to find each other: some 10 s after a start were seen in the lab, on a busy machine.
const PATIENCE: Duration = Duration::from_secs(40);

/// A hop: the version that the next member runs, the version that it gets, and whether a member may go back.
pub(crate) struct Hop<'h> {
    pub(crate) from: &'h Version,
    pub(crate) to: &'h Version,
    pub(crate) back: WayBack,
}

/// What each member has sent to its peers, by member ID.
pub(crate) type Sent = BTreeMap<u64, SentBytes>;

/// Returns what the members that run the new version have sent by now, for a later call of [`reach_each_other`].
pub(crate) async fn sent_by_now(survey: &Survey, host: &str, to: &Version) -> Sent {
    sent(survey, &rolled(&survey.look().await, host, to)).await
}

/// Waits until all members that run the new version have been seen to reach each other: since `earlier` if that covers all of them, or else since now. If
/// their release does not count what it sends to peers, or does not report it, nothing is known, and there is no wait.
///
/// # Errors
/// A refusal if two of them do not reach each other: then the member whose turn it is must not stop.
pub(crate) async fn reach_each_other(
    call: &Call<'_>,
    survey: &Survey,
    seen: &ClusterView,
    earlier: &Sent,
    place: &Installed,
    hop: Hop<'_>,
) -> Result<(), Failure> {
    let new = rolled(seen, call.host, hop.to);
    if call.change.is_none() || hop.from == hop.to || new.len() < 2 {
        return Ok(());
    }
    let begun = Instant::now();
    // Without an earlier number, any number would count as new.
    let before = match new.keys().all(|id| earlier.get(id).is_some_and(|sent| !sent.is_empty())) {
        true => earlier.clone(),
        false => sent(survey, &new).await,
    };
    loop {
        let apart = etcd_rules::apart(&before, &sent(survey, &new).await);
        let name = |id: &u64| new.get(id).copied().unwrap_or_default();
        let Some((one, other)) = apart.first().map(|(one, other)| (name(one), name(other))) else { return Ok(()) };
        if begun.elapsed() > PATIENCE {
            return Err(refusal(call.host, one, other, place, &hop));
        }
        // The first looks follow each other at once, while heartbeats come every 5/3 s.
        if begun.elapsed() > Duration::from_secs(5) {
            let text = format!("waiting until {one} and {other} reach each other as peers");
            (call.say)(Kind::Progress {
                host: call.host.to_owned(),
                act: "peers".to_owned(),
                text,
                done: None,
                total: None,
            })?;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Returns the other members that run that version: their hosts by member ID.
fn rolled<'v>(seen: &'v ClusterView, host: &str, to: &Version) -> BTreeMap<u64, &'v str> {
    let others = seen.hosts.iter().filter(|(name, _)| name.as_str() != host);
    let members = others.filter_map(|(name, told)| Some((name.as_str(), told.as_ref().ok()?)));
    members.filter(|(_, member)| member.version.server == *to).map(|(name, member)| (member.id, name)).collect()
}

/// Returns what each of the members has sent to its peers.
async fn sent(survey: &Survey, members: &BTreeMap<u64, &str>) -> Sent {
    let ask = members.iter().map(async |(id, host)| match survey.facts.get(*host) {
        Some(Ok(facts)) => (*id, facts.client.sent_to_peers().await),
        _ => (*id, SentBytes::new()),
    });
    join_all(ask).await.into_iter().collect()
}

/// Returns the refusal to stop the member on `host` while those on `one` and `other` do not reach each other.
fn refusal(host: &str, one: &str, other: &str, place: &Installed, hop: &Hop<'_>) -> Failure {
    let Hop { from, to, back } = hop;
    let target = &place.target;
    let back = match (back, place.standing.strip_prefix("link:")) {
        (WayBack::UntilFirstStart | WayBack::Never, _) => {
            format!("a member that has served on {to} cannot go back to {from}")
        }
        (_, Some(link)) => format!(
            "on {other}, stop etcd, make {target} a link to {link} again, and start etcd; then do the same on {one}"
        ),
        (_, None) => {
            let kept = place.kept(from);
            format!("on {other}, stop etcd, copy {kept} over {target}, and start etcd; then do the same on {one}")
        }
    };
    let what = format!(
        "{one} and {other} run {to} and do not reach each other as peers: without {host} the cluster could lose its quorum\n\
         nothing was stopped on {host}, and the cluster serves"
    );
    let next = format!(
        "find the reason in the logs of etcd on {one} and {other}; most often {to} rejects a peer's certificate: its \
         subjectAltName needs the address that the member connects from, and its extendedKeyUsage needs clientAuth as well as serverAuth; then run again"
    );
    refused(host, what).with_next(next).with_note(format!("to go back: {back}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::remote::{Attributes, RemotePath};

    #[test]
    fn a_halt_message_includes_the_next_step_and_the_rollback() {
        let path = |text: &str| RemotePath::from_absolute(text).unwrap();
        let said = |standing: &str, back: WayBack| {
            let place = Installed {
                target: path("/usr/bin/etcd"),
                staged: path("/usr/bin/etcd.3.4.23"),
                running: "old".to_owned(),
                standing: standing.to_owned(),
                attributes: Attributes::default(),
            };
            let (from, to) = (Version::new(3, 3, 27), Version::new(3, 4, 23));
            refusal("n3", "n1", "n2", &place, &Hop { from: &from, to: &to, back }).msg
        };
        let text = said("old", WayBack::WhileMixed);
        assert!(text.starts_with("n3: n1 and n2 run 3.4.23 and do not reach each other as peers"), "{text}");
        assert!(text.contains("to go back: on n2, stop etcd, copy /usr/bin/etcd.3.3.27 over /usr/bin/etcd"), "{text}");
        assert!(
            said("link:/opt/etcd-3.3/etcd", WayBack::WhileMixed)
                .contains("/usr/bin/etcd a link to /opt/etcd-3.3/etcd again")
        );
        assert!(
            said("old", WayBack::UntilFirstStart)
                .contains("a member that has served on 3.4.23 cannot go back to 3.3.27")
        );
    }
}
