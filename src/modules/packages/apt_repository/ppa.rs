//! Launchpad's archives, which a task names as `ppa:OWNER/NAME`.

use serde_json::Value;

use crate::commands::web;
use crate::events::Fault;
use crate::packages::apt_key::{Keyrings, certificates, lookup};
use crate::{Call, Failure};

/// Where Launchpad's keys are.
const KEYSERVER: &str = "hkp://keyserver.ubuntu.com:80";

/// An archive's owner and name.
pub(super) struct Archive<'a> {
    owner: &'a str,
    name: &'a str,
}

impl<'a> Archive<'a> {
    /// Parses `ppa:OWNER/NAME`; the name may be left out.
    pub(super) fn parse(repo: &'a str) -> Option<Self> {
        let (owner, name) = repo.strip_prefix("ppa:").map(|path| path.split_once('/').unwrap_or((path, "ppa")))?;
        Some(Self { owner, name })
    }

    /// Returns the line for apt.
    pub(super) fn source(&self, codename: &str) -> String {
        format!("deb https://ppa.launchpadcontent.net/{}/{}/ubuntu {codename} main", self.owner, self.name)
    }

    /// Makes apt trust the archive's key.
    pub(super) async fn trust(&self, call: &Call<'_>) -> Result<(), Failure> {
        let Some(change) = &call.change else { return Ok(()) };
        let about = format!("https://api.launchpad.net/1.0/~{}/+archive/{}", self.owner, self.name);
        let page = web::page(call, &about).await?;
        let page: Value = serde_json::from_slice(&page).unwrap_or_default();
        let wrong = |why: String| Failure::on(Fault::Failed, call.host, why);
        let key = page.get("signing_key_fingerprint").and_then(Value::as_str);
        let key = key.ok_or_else(|| wrong(format!("{about} does not say which key signs the archive")))?;
        let keyrings = Keyrings::ask(call, None).await?;
        if keyrings.ids(false).iter().any(|id| key.ends_with(id.as_str())) {
            return Ok(());
        }
        let answer = web::page(call, &lookup(KEYSERVER, key)).await?;
        let keys = certificates(&answer).map_err(|why| wrong(format!("the answer of {KEYSERVER} {why}")))?;
        keyrings.add(change, None, &keys).await
    }
}
