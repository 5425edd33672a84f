//! The addresses of host names: looked up for each connection, and kept in case the name server fails later.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::net::lookup_host;
use tokio::time::timeout;

/// The time limit for looking up a name that was resolved before. glibc gives a name server 5 s and asks twice (resolv.conf(5)), but a connection
/// that is restored during a rolling play has 15 s or less in total.
const REPEATED_LOOKUP: Duration = Duration::from_secs(2);

/// The addresses of names, as first resolved in this run. Only hosts that this machine connects to itself are included, since a name behind a jump
/// host is looked up there. A name server that fails or changes its answer during a run therefore can't cut off a host that was reached before.
#[derive(Default)]
pub(super) struct Addresses(Mutex<HashMap<(String, u16), Vec<SocketAddr>>>);

impl Addresses {
    /// Returns the addresses of the name: the earlier ones first, then any new ones.
    ///
    /// # Errors
    /// If the name can't be resolved, and was not resolved before.
    pub(super) async fn of(&self, host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
        let asked = async { lookup_host((host, port)).await.map(Iterator::collect) };
        self.merged((host.to_owned(), port), asked).await
    }

    async fn merged(
        &self,
        name: (String, u16),
        asked: impl Future<Output = io::Result<Vec<SocketAddr>>>,
    ) -> io::Result<Vec<SocketAddr>> {
        let known = || self.0.lock();
        let Some(mut all) = known().get(&name).cloned() else {
            let found = asked.await?;
            if !found.is_empty() {
                known().insert(name, found.clone());
            }
            return Ok(found);
        };
        if let Ok(Ok(now)) = timeout(REPEATED_LOOKUP, asked).await {
            let others: Vec<_> = now.into_iter().filter(|address| !all.contains(address)).collect();
            all.extend(others);
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    fn at(last: u8) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, last], 22))
    }

    fn name() -> (String, u16) {
        ("etcd1.example".to_owned(), 22)
    }

    fn unknown() -> io::Result<Vec<SocketAddr>> {
        Err(io::Error::other("Temporary failure in name resolution"))
    }

    #[tokio::test]
    async fn an_option_that_is_gone_still_counts_as_its_successor() {
        let addresses = Addresses::default();
        assert_eq!(addresses.merged(name(), ready(Ok(vec![at(1), at(2)]))).await.unwrap(), [at(1), at(2)]);
        assert_eq!(addresses.merged(name(), ready(unknown())).await.unwrap(), [at(1), at(2)]);
        assert_eq!(addresses.merged(name(), pending()).await.unwrap(), [at(1), at(2)]);
        assert!(addresses.merged(("other.example".to_owned(), 22), ready(unknown())).await.is_err());
    }

    #[tokio::test]
    async fn a_replaced_option_is_ordered_after_its_successor() {
        let addresses = Addresses::default();
        addresses.merged(name(), ready(Ok(vec![at(1)]))).await.unwrap();
        assert_eq!(addresses.merged(name(), ready(Ok(vec![at(9), at(1)]))).await.unwrap(), [at(1), at(9)]);
        // This does not make the other name any better known.
        assert_eq!(addresses.merged(name(), ready(unknown())).await.unwrap(), [at(1)]);
    }

    #[tokio::test]
    async fn a_name_without_an_address_is_not_kept() {
        let addresses = Addresses::default();
        assert!(addresses.merged(name(), ready(Ok(Vec::new()))).await.unwrap().is_empty());
        assert_eq!(addresses.merged(name(), ready(Ok(vec![at(1)]))).await.unwrap(), [at(1)]);
    }
}
