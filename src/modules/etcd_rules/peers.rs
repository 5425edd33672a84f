//! Which members of a cluster communicate with each other, by the traffic counters of each member.
//!
//! Two members that reach each other have an open stream in at least one direction. The member that writes to the stream sends a heartbeat every
//! 5/3 s and counts its bytes (rafthttp/stream.go of etcd v3.0.17 to v3.7.3, read 2026-12-21). A counter that does not change dates from before
//! the other member restarted.

use std::collections::BTreeMap;

/// The number of bytes that a member has sent to each of its peers, by peer ID.
pub type SentBytes = BTreeMap<u64, f64>;

/// The counter's name in `/metrics`; releases before 3.0 do not have it.
const SENT: &str = "etcd_network_peer_sent_bytes_total{";

/// Reads the bytes sent to each peer from a member's `/metrics`; empty if it has no such counters.
#[must_use]
pub fn sent_to_peers(metrics: &str) -> SentBytes {
    let count = |line: &str| {
        let (labels, value) = line.strip_prefix(SENT)?.split_once('}')?;
        let id = labels.split(',').find_map(|label| label.trim().strip_prefix("To=\"")?.strip_suffix('"'))?;
        // A timestamp may follow the value.
        let value = value.split_whitespace().next()?.parse().ok()?;
        Some((u64::from_str_radix(id, 16).ok()?, value))
    };
    metrics.lines().filter_map(count).collect()
}

/// Returns the pairs of members, by ID, that sent each other nothing between two checks. A member without counters is in no pair, since nothing is
/// known about it.
#[must_use]
pub fn apart(before: &BTreeMap<u64, SentBytes>, now: &BTreeMap<u64, SentBytes>) -> Vec<(u64, u64)> {
    let counts: Vec<u64> = now.iter().filter(|(_, sent)| !sent.is_empty()).map(|(id, _)| *id).collect();
    let count =
        |look: &BTreeMap<u64, SentBytes>, from: u64, to: u64| look.get(&from).and_then(|sent| sent.get(&to)).copied();
    let moves = |from: u64, to: u64| count(now, from, to).is_some_and(|bytes| count(before, from, to) != Some(bytes));
    let mut pairs = Vec::new();
    for (number, one) in counts.iter().enumerate() {
        let others = counts.iter().skip(number + 1);
        pairs.extend(others.filter(|other| !moves(*one, **other) && !moves(**other, *one)).map(|other| (*one, *other)));
    }
    pairs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sent_bytes_are_read_per_peer() {
        let text = "# HELP etcd_network_peer_sent_bytes_total The total number of bytes sent to peers.\n\
            # TYPE etcd_network_peer_sent_bytes_total counter\n\
            etcd_network_peer_sent_bytes_total{To=\"91bc3c398fb3c146\"} 1.234567e+06\n\
            etcd_network_peer_sent_bytes_total{To=\"fd422379fda50e48\"} 120 1700000000000\n\
            etcd_network_peer_received_bytes_total{From=\"0\"} 7\n\
            etcd_network_peer_sent_bytes_total{To=\"nobody\"} 1\n";
        let sent = sent_to_peers(text);
        assert_eq!(sent, [(0x91bc_3c39_8fb3_c146, 1_234_567.0), (0xfd42_2379_fda5_0e48, 120.0)].into());
        assert_eq!(sent_to_peers("<html>404 page not found</html>"), SentBytes::new());
    }

    /// No member stops while two upgraded members do not reach each other as peers: each may still follow the leader, and the quorum would be lost
    /// with the last old member.
    #[test]
    fn two_members_without_traffic_between_them_are_cut_off() {
        let look = |all: &[(u64, &[(u64, f64)])]| -> BTreeMap<u64, SentBytes> {
            all.iter().map(|(id, sent)| (*id, sent.iter().copied().collect())).collect()
        };
        let before = look(&[(1, &[(2, 50.0), (3, 10.0)]), (2, &[(3, 10.0)])]);
        // What 1 has sent to 2 is from before 2 was restarted.
        assert_eq!(apart(&before, &look(&[(1, &[(2, 50.0), (3, 20.0)]), (2, &[(3, 20.0)])])), [(1, 2)]);
        // One direction is enough, and so is a new counter.
        assert_eq!(apart(&before, &look(&[(1, &[(2, 60.0), (3, 20.0)]), (2, &[(3, 20.0)])])), []);
        assert_eq!(apart(&before, &look(&[(1, &[(2, 50.0), (3, 20.0)]), (2, &[(1, 9.0), (3, 20.0)])])), []);
        // Nothing is known about a member that has no counters or could not be queried.
        assert_eq!(apart(&before, &look(&[(1, &[(2, 50.0), (3, 20.0)]), (2, &[])])), []);
        assert_eq!(apart(&before, &look(&[(1, &[(2, 50.0)])])), []);
    }
}
