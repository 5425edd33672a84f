//! Clusters with more members than the inventory has. The locks on the hosts do not keep out a run whose inventory has the others.

use crate::Fleet;
use crate::contract::arguments::boolean;

/// The variable by which the operator says that no other run works on the missing members.
const VARIABLE: &str = "quorate_partial_inventory";

/// Whether members may stop without a lock that every run sees.
pub(crate) fn is_accepted(fleet: &dyn Fleet, host: &str) -> bool {
    fleet.var(host, VARIABLE).as_ref().and_then(boolean).unwrap_or(false)
}

/// Returns the reason to refuse a stop. `missing` says which members the inventory lacks, and `why` why that matters.
pub(crate) fn refusal(missing: &str, why: &str) -> String {
    format!(
        "the inventory lacks members of the cluster ({missing}), and {why}; add the missing members, and choose hosts with `--limit`; or set \
         `{VARIABLE}: true` if they are healthy and no other run works on them"
    )
}
