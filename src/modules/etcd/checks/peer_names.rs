//! Checks that members accept the names in each other's certificates. Connections that are open hide a wrong name until a member restarts.

use crate::etcd::cluster::survey::Survey;
use crate::etcd::host::certificates::path_of;
use crate::etcd::host::facts::{Facts, PEM_CAP};
use crate::etcd_rules::{Flags, Side};
use crate::{Failure, refused};

/// The next step after a certificate was refused for its names.
pub(crate) const ALLOW: &str =
    "use a certificate with an allowed name, or first add its name to that option on all members and restart them";

/// Checks that a member which starts with the options `next` and all other members accept each other.
pub(crate) async fn are_allowed(survey: &Survey, own: &Facts, next: &Flags) -> Result<(), Failure> {
    for other in survey.facts.values().flatten().filter(|other| other.host() != own.host()) {
        is_accepted(own, next, &other.host(), &other.flags).await?;
        is_accepted(other, &other.flags, &own.host(), next).await?;
    }
    Ok(())
}

async fn is_accepted(facts: &Facts, flags: &Flags, peer: &str, of_peer: &Flags) -> Result<(), Failure> {
    if of_peer.allowed_names(Side::Peers).is_empty() {
        return Ok(());
    }
    for (option, path) in flags.certificate_files() {
        let is_shown = matches!(option, "peer-cert-file" | "peer-client-cert-file");
        let Some(path) = path_of(facts, path).filter(|_| is_shown) else { continue };
        if let Some(why) = of_peer.rejects(Side::Peers, &facts.client.probe().read(&path, PEM_CAP).await?) {
            return Err(
                refused(&facts.host(), format!("after a restart, {peer} would reject {path}: {why}")).with_next(ALLOW)
            );
        }
    }
    Ok(())
}
