//! Stand-ins for a quorate without the feature `s3`: every store is refused.

use std::path::{Path, PathBuf};

use crate::etcd_rules::MemberView;
use crate::events::Fault;
use crate::{Call, Failure};

use super::super::Manifest;
use super::{Environment, usable};

/// A backup on its way into a store, which does not exist in this build.
pub(crate) enum Deposit {}

impl Deposit {
    pub(crate) async fn begin(_: &Call<'_>, url: &str, _: &MemberView) -> Result<Self, Failure> {
        Err(never(url))
    }

    pub(crate) fn staged(&self) -> &Path {
        match *self {}
    }

    pub(crate) fn url(&self) -> String {
        match *self {}
    }

    pub(crate) async fn finish(&self, _: &str, _: &Path, _: &Manifest) -> Result<(), Failure> {
        match *self {}
    }

    pub(crate) async fn retain(&self, _: &str, _: usize, _: Option<&str>) -> Result<(), String> {
        match *self {}
    }
}

/// Refuses to fetch a backup from a store.
pub(crate) async fn fetch(_: &Call<'_>, url: &str) -> Result<PathBuf, Failure> {
    Err(never(url))
}

/// Returns why the store is refused: without the feature, there is always a reason.
fn never(url: &str) -> Failure {
    usable(url, &Environment::default()).err().unwrap_or_else(|| Failure::new(Fault::Bug, url))
}
