//! Opens the byte stream to a hop: by TCP, through the jump host before it, or through its `ProxyCommand`.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use rustix::io::Errno;
use rustix::process::{Resource, getrlimit};
use tokio::io::BufReader;
use tokio::net::{TcpSocket, TcpStream, lookup_host};
use tokio::process::Command;
use tokio::time::{Instant, timeout};

use super::addresses::Addresses;
use super::config::Machine;
use super::connection::{Closed, Connection};
use super::hop::Hop;
use super::process::{Said, stream_of};
use super::quick_ack::QuickAck;
use crate::transport::session::{ByteStream, ConnectError};

/// The bytes read at once from a connection. russh reads each packet in two parts, and most packets are short: this halves the system calls.
const READ_AHEAD: usize = 4096;

/// A stream to a hop's sshd.
pub(super) struct Reached {
    pub(super) stream: Box<dyn ByteStream>,
    /// The address, if this machine has connected to it.
    pub(super) address: Option<IpAddr>,
    /// The messages of the `ProxyCommand`.
    pub(super) said: Option<Said>,
}

/// Returns the error for a hop that does not answer.
pub(super) fn unreachable(hop: &Hop, via: Option<&Arc<dyn Connection>>, detail: String) -> ConnectError {
    ConnectError::Unreachable { host: hop.label.clone(), via: via.map(|via| via.label().to_owned()), detail }
}

/// Opens the stream.
///
/// # Errors
/// [`ConnectError::Unreachable`] or [`ConnectError::NameUnknown`].
pub(super) async fn reach(
    hop: &Hop,
    via: Option<&Arc<dyn Connection>>,
    addresses: &Addresses,
    deadline: Instant,
) -> Result<Reached, ConnectError> {
    let fault = |detail: String| unreachable(hop, via, detail);
    if let Some(via) = via {
        return match Arc::clone(via).carry(hop).await {
            Ok(stream) => Ok(Reached { stream, address: None, said: None }),
            Err(Closed::Refused(why) | Closed::Lost(why)) => Err(fault(format!("{}:{}: {why}", hop.host, hop.port))),
        };
    }
    if let Some(command) = &hop.command {
        let started = stream_of(Command::new(Machine::shell()).arg("-c").arg(format!("exec {command}")));
        let (stream, said) = started.map_err(|error| fault(format!("cannot start its ProxyCommand: {error}")))?;
        return Ok(Reached { stream, address: None, said: Some(said) });
    }
    let stream = tcp(hop, &self::addresses(hop, addresses).await?, deadline).await.map_err(fault)?;
    let address = stream.peer_addr().ok().map(|address| address.ip());
    Ok(Reached { stream: Box::new(BufReader::with_capacity(READ_AHEAD, QuickAck(stream))), address, said: None })
}

/// Returns the addresses of the hop's name.
async fn addresses(hop: &Hop, addresses: &Addresses) -> Result<Vec<SocketAddr>, ConnectError> {
    let unknown = |why: &dyn std::fmt::Display| ConnectError::NameUnknown {
        host: hop.label.clone(),
        detail: format!("{}:{}: {why}", hop.host, hop.port),
    };
    let mut found = addresses.of(&hop.host, hop.port).await.map_err(|e| unknown(&e))?;
    let why = if found.is_empty() {
        "the name has no address"
    } else {
        "it has no address of the AddressFamily in ssh_config"
    };
    found.retain(|address| hop.family.has(address));
    if found.is_empty() { Err(unknown(&why)) } else { Ok(found) }
}

/// Tries every address of the name, with a time limit for each, so that an address that drops packets does not use up
/// the time of the others.
async fn tcp(hop: &Hop, addresses: &[SocketAddr], deadline: Instant) -> Result<TcpStream, String> {
    let fault = |e: &dyn std::fmt::Display| format!("{}:{}: {e}", hop.host, hop.port);
    let mut last = fault(&"the name has no address");
    for (index, address) in addresses.iter().enumerate() {
        let left = u32::try_from(addresses.len() - index).unwrap_or(u32::MAX);
        let share = deadline.saturating_duration_since(Instant::now()) / left;
        match timeout(share, connect(hop, *address)).await {
            Ok(Ok(stream)) => {
                // Without nodelay every command waits for a delayed acknowledgement: 22 instead of 356 commands a second, measured on loopback.
                stream.set_nodelay(true).map_err(|e| fault(&e))?;
                return Ok(stream);
            }
            Ok(Err(error)) if error.raw_os_error() == Some(Errno::MFILE.raw_os_error()) => {
                let limit = getrlimit(Resource::Nofile).current.unwrap_or_default();
                return Err(format!(
                    "too many open files on this machine: its limit is {limit} files and connections; raise the limit \
                     (`ulimit -Hn`), or take fewer hosts at a time (--forks, --limit)"
                ));
            }
            Ok(Err(error)) => last = format!("{address}: {error}"),
            Err(_) => last = format!("{address}: no answer within {} s", share.as_secs_f32()),
        }
    }
    Err(last)
}

/// Connects to one address, from the hop's `BindAddress` if it has one.
async fn connect(hop: &Hop, address: SocketAddr) -> std::io::Result<TcpStream> {
    let Some(name) = &hop.bind_address else { return TcpStream::connect(address).await };
    let wrong = |why: &dyn std::fmt::Display| std::io::Error::other(format!("BindAddress {name}: {why}"));
    let own =
        lookup_host((name.as_str(), 0)).await.map_err(|e| wrong(&e))?.find(|own| own.is_ipv4() == address.is_ipv4());
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.bind(own.ok_or_else(|| wrong(&"no address of this family"))?).map_err(|e| wrong(&e))?;
    socket.connect(address).await
}
