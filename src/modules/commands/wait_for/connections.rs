//! The TCP connections to a port of a host, from the kernel's table.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use serde_json::Value;

use crate::events::Fault;
use crate::remote::RunOptions;
use crate::{Call, Failure};

/// Prints the lines of the tables that mention the port `$1`, which is in hex.
const TABLE: &str = r#"[ -r /proc/net/tcp ] && { grep -hs -- ":$1 " /proc/net/tcp /proc/net/tcp6; exit 0; }"#;
/// Enough for 400,000 connections.
const CAP: usize = 64 * 1024 * 1024;

/// The states of connections, in the kernel's order from 1 on (include/net/tcp_states.h).
const STATES: [&str; 6] = ["ESTABLISHED", "SYN_SENT", "SYN_RECV", "FIN_WAIT1", "FIN_WAIT2", "TIME_WAIT"];

/// The connections that a task waits for.
pub(super) struct Connections {
    /// The addresses on which they arrive; an unspecified one means all of its family.
    addresses: Vec<IpAddr>,
    port: u16,
    /// The clients that do not count.
    excluded: Vec<IpAddr>,
    /// The kernel's numbers of the states that count.
    states: Vec<usize>,
}

impl Connections {
    /// Reads the arguments of the call; the host resolves the names.
    pub(super) async fn of(call: &Call<'_>, host: &str, port: u16) -> Result<Self, Failure> {
        let mut excluded = Vec::new();
        for name in words(call, "exclude_hosts") {
            excluded.extend(addresses(call, name).await?);
        }
        let states = words(call, "active_connection_states").into_iter().map(|state| {
            let at = STATES.iter().position(|known| *known == state).map(|at| at + 1);
            at.ok_or_else(|| Failure::new(Fault::Failed, format!("unknown active_connection_state ({state}) defined")))
        });
        Ok(Self { states: states.collect::<Result<_, _>>()?, addresses: addresses(call, host).await?, port, excluded })
    }

    /// Whether none of the connections is left.
    pub(super) async fn have_ended(&self, call: &Call<'_>) -> Result<bool, Failure> {
        let options = RunOptions { cap: Some(CAP), ..RunOptions::default() };
        let ran = call.probe.script_with("list connections", TABLE, &[&format!("{:04X}", self.port)], options).await?;
        if !ran.success() {
            return Err(Failure::on(Fault::Failed, call.host, "cannot read /proc/net/tcp"));
        }
        Ok(!String::from_utf8_lossy(&ran.stdout).lines().any(|line| self.counts(line) == Some(true)))
    }

    /// Whether a line of the table is one of the connections; nothing if it is not about a connection.
    fn counts(&self, line: &str) -> Option<bool> {
        let mut fields = line.split_whitespace().skip(1);
        let local = endpoint(fields.next()?)?;
        let client = endpoint(fields.next()?)?;
        let state = usize::from_str_radix(fields.next()?, 16).ok()?;
        let arrives = |address: &IpAddr| {
            *address == local.ip() || (address.is_unspecified() && (address.is_ipv6() || local.is_ipv4()))
        };
        Some(
            local.port() == self.port
                && self.states.contains(&state)
                && self.addresses.iter().any(arrives)
                && !self.excluded.contains(&client.ip()),
        )
    }
}

fn words<'c>(call: &'c Call<'_>, name: &str) -> Vec<&'c str> {
    call.args.get(name).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str).collect()
}

async fn addresses(call: &Call<'_>, name: &str) -> Result<Vec<IpAddr>, Failure> {
    if let Ok(address) = name.parse::<IpAddr>() {
        return Ok(vec![address.to_canonical()]);
    }
    let ran = call.probe.run(&["getent", "ahosts", "--", name]).await?;
    let text = String::from_utf8_lossy(&ran.stdout);
    let found: Vec<IpAddr> = text.lines().filter_map(|line| line.split_whitespace().next()?.parse().ok()).collect();
    if found.is_empty() {
        return Err(Failure::on(Fault::Failed, call.host, format!("cannot resolve the name {name}")));
    }
    Ok(found)
}

/// Reads `0100007F:1F90`. The kernel prints each four bytes of an address as a number; hosts are taken to be little-endian.
fn endpoint(text: &str) -> Option<SocketAddr> {
    let (address, port) = text.split_once(':')?;
    let mut bytes = base16ct::upper::decode_vec(address).ok()?;
    bytes.chunks_mut(4).for_each(<[u8]>::reverse);
    let address = match <[u8; 4]>::try_from(bytes.as_slice()) {
        Ok(four) => IpAddr::from(Ipv4Addr::from(four)),
        Err(_) => Ipv6Addr::from(<[u8; 16]>::try_from(bytes).ok()?).to_canonical(),
    };
    Some(SocketAddr::new(address, u16::from_str_radix(port, 16).ok()?))
}
