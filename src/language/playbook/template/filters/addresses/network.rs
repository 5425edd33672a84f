//! An address with the length of its network's prefix.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use minijinja::value::Value;

/// An address, alone or in a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Network {
    is_v6: bool,
    address: u128,
    prefix: u32,
    /// Whether the prefix was written.
    is_network: bool,
}

impl Network {
    /// Reads `ADDRESS`, `ADDRESS/PREFIX` or `ADDRESS/NETMASK`.
    pub(super) fn from_text(text: &str) -> Option<Self> {
        let (address, prefix) = text.split_once('/').map_or((text, None), |(address, prefix)| (address, Some(prefix)));
        let (is_v6, address) = match address.parse().ok()? {
            IpAddr::V4(address) => (false, u128::from(address.to_bits())),
            IpAddr::V6(address) => (true, address.to_bits()),
        };
        let whole = Self { is_v6, address, prefix: if is_v6 { 128 } else { 32 }, is_network: prefix.is_some() };
        let Some(prefix) = prefix else { return Some(whole) };
        let length = prefix.parse::<u32>().ok().or_else(|| {
            let mask = prefix.parse::<Ipv4Addr>().ok().filter(|_| !is_v6)?.to_bits();
            (mask.leading_ones() + mask.trailing_zeros() == 32 || mask == u32::MAX).then(|| mask.leading_ones())
        })?;
        (length <= whole.prefix).then_some(Self { prefix: length, ..whole })
    }

    /// Returns the address with that number: IPv4, or IPv6 if it is too large.
    pub(super) fn from_number(address: u128) -> Option<Self> {
        let is_v6 = address > u128::from(u32::MAX);
        Some(Self { is_v6, address, prefix: if is_v6 { 128 } else { 32 }, is_network: false })
    }

    pub(super) fn version(&self) -> u8 {
        if self.is_v6 { 6 } else { 4 }
    }

    pub(super) fn prefix(&self) -> u32 {
        self.prefix
    }

    fn bits(&self) -> u32 {
        if self.is_v6 { 128 } else { 32 }
    }

    /// Returns the bits of the host part, all set.
    fn host_mask(&self) -> u128 {
        let free = self.bits() - self.prefix;
        if free == 128 { u128::MAX } else { (1 << free) - 1 }
    }

    fn first(&self) -> u128 {
        self.address & !self.host_mask()
    }

    fn last(&self) -> u128 {
        self.address | self.host_mask()
    }

    pub(super) fn size_is_one(&self) -> bool {
        self.prefix == self.bits()
    }

    /// Returns whether there are more than two addresses, so that the first and the last one are not for hosts.
    fn has_ends(&self) -> bool {
        self.bits() - self.prefix > 1
    }

    fn text(&self, address: u128) -> String {
        if self.is_v6 {
            return Ipv6Addr::from_bits(address).to_string();
        }
        Ipv4Addr::from_bits(u32::try_from(address).unwrap_or(u32::MAX)).to_string()
    }

    /// Returns the value as it was written: with a prefix or without.
    pub(super) fn as_given(&self) -> String {
        if self.is_network { format!("{}/{}", self.text(self.address), self.prefix) } else { self.text(self.address) }
    }

    /// Returns the network with its prefix.
    pub(super) fn cidr(&self) -> String {
        format!("{}/{}", self.text(self.first()), self.prefix)
    }

    /// Returns the address with that index in the network; a negative one counts from the end.
    pub(super) fn at(&self, at: i128) -> Option<String> {
        let address = if at < 0 {
            self.last().checked_sub(at.unsigned_abs() - 1)?
        } else {
            self.first().checked_add(at.unsigned_abs())?
        };
        (self.first()..=self.last()).contains(&address).then(|| self.text(address))
    }

    /// Returns the address that many places further, without a prefix.
    pub(super) fn moved(&self, by: i128) -> Option<String> {
        let address = self.address.checked_add_signed(by)?;
        (self.is_v6 || address <= u128::from(u32::MAX)).then(|| self.text(address))
    }

    pub(super) fn contains(&self, other: &Self) -> bool {
        self.is_v6 == other.is_v6 && self.first() <= other.first() && other.last() <= self.last()
    }

    /// Returns the network with that prefix around an address.
    pub(super) fn around(&self, prefix: u32) -> Option<String> {
        (prefix <= self.bits()).then(|| Self { prefix, ..*self }.cidr())
    }

    /// Returns how many subnets with that prefix there are.
    pub(super) fn subnets(&self, prefix: u32) -> Option<u128> {
        let free = prefix.checked_sub(self.prefix).filter(|_| prefix <= self.bits())?;
        1_u128.checked_shl(free)
    }

    /// Returns the subnet with that index; a negative one counts from the end.
    pub(super) fn subnet(&self, prefix: u32, at: i128) -> Option<String> {
        if self.size_is_one() && prefix < self.prefix {
            return self.around(prefix);
        }
        let count = self.subnets(prefix)?;
        let at = if at < 0 { count.checked_sub(at.unsigned_abs())? } else { at.unsigned_abs() };
        let size = self.bits() - prefix;
        let address = (at < count).then(|| self.first() + at.checked_shl(size).unwrap_or_default())?;
        Some(Self { address, prefix, ..*self }.cidr())
    }

    /// Returns the fewest networks with the same addresses, in their order.
    pub(super) fn merged(mut all: Vec<Self>) -> Vec<Self> {
        all.sort_by_key(|one| (one.is_v6, one.first(), one.prefix));
        let mut found: Vec<Self> = Vec::new();
        for one in all {
            if found.last().is_some_and(|last| last.contains(&one)) {
                continue;
            }
            found.push(one);
            // Two halves make a whole.
            while let [.., a, b] = found.as_slice() {
                let whole = Self { prefix: a.prefix.saturating_sub(1), ..*a };
                let halves = a.is_v6 == b.is_v6 && a.prefix == b.prefix && a.prefix > 0 && a.first() != b.first();
                if !halves || !whole.contains(b) || whole.first() != a.first() {
                    break;
                }
                found.truncate(found.len() - 2);
                found.push(whole);
            }
        }
        found
    }

    /// Returns the smallest network around all.
    pub(super) fn span(all: &[Self]) -> Option<Self> {
        let first = all.first()?;
        (0..=first.prefix)
            .rev()
            .map(|prefix| Self { prefix, ..*first })
            .find(|span| all.iter().all(|one| span.contains(one)))
    }

    /// Returns what a query names, or `None` if there is no such query.
    pub(super) fn answer(&self, query: &str) -> Option<Value> {
        let (address, first, last) = (self.address, self.first(), self.last());
        let is_one = self.size_is_one();
        let text = |address| Value::from(self.text(address));
        let with_prefix = |address| Value::from(format!("{}/{}", self.text(address), self.prefix));
        let only = |when: bool, value: Value| if when { value } else { Value::from(false) };
        let mask = !self.host_mask() & if self.is_v6 { u128::MAX } else { u128::from(u32::MAX) };
        let is_inner = address != first && (address != last || !self.has_ends());
        Some(match query {
            "" => Value::from(self.as_given()),
            "address" | "ip" => only(is_one || address != first, text(address)),
            "host" => only(is_one || address != first, with_prefix(address)),
            "net" => only(!is_one && address == first, with_prefix(first)),
            "network" => only(!is_one, text(first)),
            "network_id" => text(first),
            "network/prefix" | "subnet" | "cidr" => Value::from(self.cidr()),
            "address/prefix" | "ip/prefix" | "host/prefix" | "gateway" | "gw" => {
                only(!is_one && is_inner, with_prefix(address))
            }
            "netmask" => text(mask),
            "hostmask" | "wildcard" => text(self.host_mask()),
            "prefix" => Value::from(self.prefix),
            "size" => Value::from(self.host_mask().saturating_add(1)),
            "broadcast" => only(self.has_ends(), text(last)),
            "ip_netmask" | "address_netmask" => Value::from(format!("{} {}", self.text(address), self.text(mask))),
            "network_netmask" => Value::from(format!("{} {}", self.text(first), self.text(mask))),
            "first_usable" => only(!is_one, text(first + u128::from(self.has_ends()))),
            "last_usable" => only(!is_one, text(last - u128::from(self.has_ends()))),
            "range_usable" => {
                let inner = u128::from(self.has_ends());
                only(!is_one, Value::from(format!("{}-{}", self.text(first + inner), self.text(last - inner))))
            }
            "next_usable" => only(!is_one && address + 1 < last, text(address.saturating_add(1))),
            "previous_usable" => only(!is_one && address > first + 1, text(address.saturating_sub(1))),
            "peer" => only(self.bits() - self.prefix == 1, text(address ^ 1)),
            "int" => {
                Value::from(if self.is_network { format!("{address}/{}", self.prefix) } else { address.to_string() })
            }
            "version" => Value::from(self.version()),
            "type" => Value::from(if is_one || address != first { "address" } else { "network" }),
            "bool" => Value::from(true),
            "ipv4" => only(!self.is_v6, Value::from(self.as_given())),
            "ipv6" => only(self.is_v6, Value::from(self.as_given())),
            "wrap" if self.is_v6 => Value::from(format!("[{}]", self.text(address))),
            "wrap" => Value::from(self.as_given()),
            "revdns" => Value::from(self.reverse_name()),
            "loopback" | "lo" => only(self.is_in(&["127.0.0.0/8", "::1/128"]), Value::from(self.as_given())),
            "private" => only(self.is_in(PRIVATE), Value::from(self.as_given())),
            "link-local" => only(self.is_in(&["169.254.0.0/16", "fe80::/10"]), Value::from(self.as_given())),
            "multicast" => only(self.is_in(MULTICAST), Value::from(self.as_given())),
            "unicast" => only(!self.is_in(MULTICAST), Value::from(self.as_given())),
            "public" => {
                let other = self.is_in(PRIVATE) || self.is_in(MULTICAST) || self.is_in(RESERVED);
                only(!other, Value::from(self.as_given()))
            }
            _ => return None,
        })
    }

    fn is_in(&self, networks: &[&str]) -> bool {
        networks.iter().filter_map(|network| Self::from_text(network)).any(|network| network.contains(self))
    }

    fn reverse_name(&self) -> String {
        if self.is_v6 {
            let digits = format!("{:032x}", self.address);
            return digits.chars().rev().map(|digit| format!("{digit}.")).collect::<String>() + "ip6.arpa.";
        }
        let text = self.text(self.address);
        text.rsplit('.').map(|part| format!("{part}.")).collect::<String>() + "in-addr.arpa."
    }
}

const PRIVATE: &[&str] = &["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"];
const MULTICAST: &[&str] = &["224.0.0.0/4", "ff00::/8"];
const RESERVED: &[&str] = &["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "240.0.0.0/4", "::/8", "fe80::/10"];
