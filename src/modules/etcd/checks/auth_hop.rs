//! Checks whether a cluster with authentication can make a hop.

use semver::Version;

use crate::contract::row::{Argument, Shape};
use crate::etcd::client::login::Stranger;
use crate::etcd::host::facts::Facts;
use crate::etcd_rules::{Rules, minor_of, since};
use crate::{Call, Failure, refused};

/// The argument that accepts a hop with authentication enabled.
pub(crate) const ACCEPT_AUTH_HOP: Argument = Argument::new(
    "accept_auth_hop",
    Shape::Bool,
    "allow a hop that the etcd project does not support with auth enabled; do not change users during the hop",
);

/// Checks whether a member that requires a login may go from one version to the other.
///
/// # Errors
/// A refusal with the reason.
pub(crate) async fn allowed(
    call: &Call<'_>,
    rules: &Rules,
    facts: &Facts,
    from: &Version,
    to: &Version,
) -> Result<(), Failure> {
    if !facts.client.has_auth() {
        return Ok(());
    }
    if let Some(avoid) = rules.avoided_with_auth(to).filter(|_| from != to) {
        let what = format!("{to} must not be used with auth on: {} ({})", avoid.why, avoid.source);
        return Err(refused(&facts.host(), what));
    }
    let hop = rules.hop_from(minor_of(from)).filter(|hop| hop.to == minor_of(to));
    if let Some((hop, why)) = hop.and_then(|hop| Some((hop, hop.auth.as_ref()?)))
        && (hop.without_auth || !call.flag("accept_auth_hop"))
    {
        let what = format!(
            "{from} to {to} with auth on: {why} ({})\n{}",
            hop.auth_source.as_ref().unwrap_or(&hop.source),
            if hop.without_auth {
                format!(
                    "disable auth for this hop (`etcdctl auth disable`), and enable it again once all members run {to}"
                )
            } else {
                format!(
                    "if no user or password will change before the last member runs {to}, set \
                     `etcd_accept_auth_hop=true`"
                )
            }
        );
        return Err(refused(&facts.host(), what));
    }
    let asks_clients =
        facts.flags.get("client-cert-auth").is_some_and(|value| !matches!(value, "false" | "0" | "f" | "F"));
    if !asks_clients {
        return Ok(());
    }
    if since::GATEWAY_WITHOUT_COMMON_NAMES.holds(to) && facts.client.shows_common_name() {
        return Err(refused(&facts.host(), Stranger::CommonName));
    }
    if since::COMMON_NAME_WINS.holds(from)
        && let Some(name) = facts.client.own_common_name()
        && !facts.client.has_root(&name).await.map_err(|error| refused(&facts.host(), error))?
    {
        let what = format!(
            "a snapshot of {from} could not be saved: 3.2 takes the common name of the member's certificate as the \
             user, whatever password is given\n\
             expected a user `{name}` with the role root\nadd this user (any password will do), and remove it again on \
             3.3"
        );
        return Err(refused(&facts.host(), what));
    }
    Ok(())
}
