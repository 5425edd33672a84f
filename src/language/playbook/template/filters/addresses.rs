//! The filters of `ansible.utils` for addresses and networks: `ipaddr`, `ipv4`, `ipv6`, `ipwrap`, `ipsubnet`, `nthhost` and others.
//!
//! As there, a value that is not an address, or does not fit the query, gives `false`, and is left out of a list.

mod network;

use minijinja::value::{Kwargs, Value, ValueKind};
use minijinja::{Environment, Error};

use self::network::Network;
use super::wrong;

/// Where Ansible has these filters, or once had them.
const PREFIXES: [&str; 3] = ["", "ansible.utils.", "ansible.netcommon."];

pub(super) fn add(env: &mut Environment<'static>) {
    for prefix in PREFIXES {
        let name = |name: &str| format!("{prefix}{name}");
        for (filter, version) in [("ipaddr", None), ("ipv4", Some(4)), ("ipv6", Some(6))] {
            env.add_filter(name(filter), move |value: &Value, query: Option<Value>, options: Kwargs| {
                let query = query.map_or_else(|| options.get::<Option<Value>>("query"), |query| Ok(Some(query)))?;
                options.assert_all_used()?;
                of_each(value, &|one| asked(one, query.as_ref(), version))
            });
        }
        env.add_filter(name("ipwrap"), |value: &Value, query: Option<Value>| {
            of_each(value, &|one| wrapped(one, query.as_ref()))
        });
        env.add_filter(name("ipsubnet"), subnet);
        env.add_filter(name("nthhost"), |value: &Value, at: i128| Ok::<_, Error>(address_at(value, at)));
        env.add_filter(name("ipmath"), |value: &Value, by: i128| {
            let network = network(value).ok_or_else(|| wrong("ipmath takes an address"))?;
            network.moved(by).map(Value::from).ok_or_else(|| wrong("ipmath: there is no such address"))
        });
        env.add_filter(name("network_in_network"), |value: &Value, other: &Value| {
            Ok::<_, Error>(network(value).zip(network(other)).is_some_and(|(whole, part)| whole.contains(&part)))
        });
        env.add_filter(name("cidr_merge"), merged);
    }
}

fn network(value: &Value) -> Option<Network> {
    match value.as_str() {
        Some(text) => Network::from_text(text),
        None if value.kind() == ValueKind::Number => u128::try_from(value.clone()).ok().and_then(Network::from_number),
        None => None,
    }
}

/// Applies a filter to a value, or to each in a list, where `false` is left out.
fn of_each(value: &Value, filter: &dyn Fn(&Value) -> Result<Value, Error>) -> Result<Value, Error> {
    if !matches!(value.kind(), ValueKind::Seq | ValueKind::Iterable) {
        return filter(value);
    }
    let found: Vec<Value> = value.try_iter()?.map(|one| filter(&one)).collect::<Result<_, _>>()?;
    Ok(found.into_iter().filter(Value::is_true).collect())
}

/// Returns what a query asks of an address or a network.
fn asked(value: &Value, query: Option<&Value>, version: Option<u8>) -> Result<Value, Error> {
    let none = Value::from(false);
    let Some(of) = network(value).filter(|of| version.is_none_or(|version| of.version() == version)) else {
        return Ok(none);
    };
    let query = query.map(ToString::to_string).unwrap_or_default();
    if let Some(answer) = of.answer(&query) {
        return Ok(answer);
    }
    if let Ok(at) = query.parse::<i128>() {
        if of.size_is_one() {
            return Ok(Value::from(of.as_given()));
        }
        return Ok(of.at(at).map_or(none, |address| Value::from(format!("{address}/{}", of.prefix()))));
    }
    match Network::from_text(&query) {
        Some(whole) => Ok(if whole.contains(&of) { Value::from(of.as_given()) } else { none }),
        None => Err(wrong(format!("ipaddr: there is no query `{query}`"))),
    }
}

/// Puts an IPv6 address into brackets, as a URL needs it; everything else stays as it is.
fn wrapped(value: &Value, query: Option<&Value>) -> Result<Value, Error> {
    let answer = asked(value, query, None)?;
    let Some(text) = answer.as_str().filter(|text| text.contains(':')) else {
        return Ok(if answer.is_true() { answer } else { value.clone() });
    };
    let (address, prefix) = text.split_once('/').map_or((text, String::new()), |(a, p)| (a, format!("/{p}")));
    Ok(Value::from(format!("[{address}]{prefix}")))
}

fn address_at(value: &Value, at: i128) -> Value {
    network(value).and_then(|network| network.at(at)).map_or_else(|| Value::from(false), Value::from)
}

/// `ipsubnet(prefix, index)`: how many subnets of that size there are, or the one with that index. Of an address, the network around it.
fn subnet(value: &Value, prefix: Option<Value>, index: Option<i128>) -> Result<Value, Error> {
    let Some(of) = network(value) else { return Ok(Value::from(false)) };
    let Some(prefix) = prefix.filter(|prefix| prefix.as_str() != Some("")) else { return Ok(Value::from(of.cidr())) };
    let prefix: u32 = prefix.to_string().parse().map_err(|_| wrong("ipsubnet takes the length of a prefix"))?;
    Ok(match index {
        None if of.size_is_one() => of.around(prefix).map_or_else(|| Value::from(false), Value::from),
        None => of.subnets(prefix).map_or_else(|| Value::from(false), |count| Value::from(count.to_string())),
        Some(at) => of.subnet(prefix, at).map_or_else(|| Value::from(false), Value::from),
    })
}

/// `cidr_merge(action='merge')`: the fewest networks with the same addresses; with `span`, the smallest one around all.
fn merged(value: &Value, action: Option<&str>) -> Result<Value, Error> {
    let all: Option<Vec<Network>> = value.try_iter()?.map(|one| network(&one)).collect();
    let all = all.ok_or_else(|| wrong("cidr_merge takes a list of addresses and networks"))?;
    match action.unwrap_or("merge") {
        "merge" => Ok(Network::merged(all).into_iter().map(|network| Value::from(network.cidr())).collect()),
        "span" => {
            let span =
                Network::span(&all).ok_or_else(|| wrong("cidr_merge: there is no network around all of these"))?;
            Ok(Value::from(span.cidr()))
        }
        _ => Err(wrong("cidr_merge: the action must be merge or span")),
    }
}
