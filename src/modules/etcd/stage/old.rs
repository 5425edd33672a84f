//! Keeps the programs that run now beside the new ones. A member's transaction does that too if it is not done yet, but then the members are copied one
//! after the other, and the upgrade takes as much longer.

use crate::etcd::host::facts::Facts;
use crate::etcd::host::installed::Installed;
use crate::etcd::host::tool::Tool;
use crate::remote::{Change, RemotePath};
use crate::{Call, Failure};

use super::{begin, join_all};

/// Keeps the programs that the swap to the staged release will replace, and adds the new files to `kept`.
pub(super) async fn keep(
    call: &Call<'_>,
    change: &Change,
    facts: &Facts,
    place: &Installed,
    tools: &[Tool],
    kept: &mut Vec<RemotePath>,
) -> Result<(), Failure> {
    let runs = facts.awaited_view(call).await?.version.server;
    let swaps = std::iter::once(place.swap(&runs, "")).chain(tools.iter().map(Tool::swap));
    let mut work = Vec::new();
    for swap in swaps {
        let is_file = swap.before != "none" && !swap.before.starts_with("link:");
        if is_file && call.probe.stat(&swap.kept, false).await?.is_none() {
            begin(call, format!("keep {} as {}", swap.target, swap.kept))?;
            kept.push(swap.kept.clone());
            work.push(async move { change.copy(&swap.target, &swap.kept, &swap.before).await });
        }
    }
    Ok(join_all(work).await.into_iter().collect::<Result<(), _>>()?)
}
