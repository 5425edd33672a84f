//! The places of a member's program on its host: the program itself, its replacement, and the name that the old one is kept under.

use semver::Version;

use crate::Failure;
use crate::remote::{Attributes, Probe, RemotePath, Stat, Swap};

use super::facts::Facts;

/// The places of one swap.
pub(crate) struct Installed {
    /// The program, by the path that starts it.
    pub(crate) target: RemotePath,
    /// Where the new program is staged until the swap.
    pub(crate) staged: RemotePath,
    /// SHA-256 of the program that runs now.
    pub(crate) running: String,
    /// What is at the target now.
    pub(crate) standing: String,
    /// Owner and mode of the program file.
    pub(crate) attributes: Attributes,
}

/// Returns the SHA-256 of the program that the process runs, in hex, even if the file was replaced since (proc(5), `exe`).
pub(crate) async fn running(probe: &Probe, pid: Option<u32>) -> Result<String, Failure> {
    let program = RemotePath::root().join(&format!("proc/{}/exe", pid.unwrap_or_default()));
    Ok(probe.sha256(&program).await?)
}

impl Installed {
    /// Finds the places for `version` to replace the program that runs.
    pub(crate) async fn find(probe: &Probe, facts: &Facts, version: &Version) -> Result<Self, Failure> {
        let running = running(probe, Some(facts.pid)).await?;
        Self::at(probe, facts.program.clone(), running, version).await
    }

    /// Finds the places for any program; `running` is the SHA-256 of the program that a call would run now.
    pub(crate) async fn at(
        probe: &Probe,
        target: RemotePath,
        running: String,
        version: &Version,
    ) -> Result<Self, Failure> {
        let standing = probe.standing(&target).await?;
        let stat: Option<Stat> = probe.stat(&target, true).await?;
        let attributes = stat.map_or_else(Attributes::default, |stat| Attributes {
            mode: Some(stat.mode),
            owner: Some(stat.uid.to_string()),
            group: Some(stat.gid.to_string()),
        });
        let staged = Self::beside(&target, version);
        Ok(Self { target, staged, running, standing, attributes })
    }

    /// Returns the SHA-256 of the file that a start from the target would run now, links followed; `none` if there is none.
    pub(crate) async fn on_disk(&self, probe: &Probe) -> Result<String, Failure> {
        if !self.standing.starts_with("link:") {
            return Ok(self.standing.clone());
        }
        Ok(probe.sha256(&probe.canonical(&self.target).await?).await?)
    }

    /// Returns the path of a version's program beside the one that is started.
    pub(crate) fn beside(target: &RemotePath, version: &Version) -> RemotePath {
        target.parent().join(&format!("{}.{version}", target.name()))
    }

    /// Returns the path that the old program is kept under; another build of the same version must not take the new one's name.
    pub(crate) fn kept(&self, old: &Version) -> RemotePath {
        let kept = Self::beside(&self.target, old);
        if kept == self.staged { kept.parent().join(&format!("{}.before", kept.name())) } else { kept }
    }

    /// Returns the swap from `old` to the staged program; `want` is the new program's SHA-256.
    pub(crate) fn swap(&self, old: &Version, want: &str) -> Swap {
        Swap {
            target: self.target.clone(),
            staged: self.staged.clone(),
            kept: self.kept(old),
            want: want.to_owned(),
            before: self.standing.clone(),
            link: None,
            beside: false,
        }
    }

    /// Returns the swap back to `old`; `new` is the SHA-256 of the program that replaced it.
    pub(crate) fn swap_back(&self, old: &Version, new: &str) -> Swap {
        let target = self.target.clone();
        let kept = self.staged.clone();
        let want = self.running.clone();
        // No copy is kept of a link: it gets its old text back, by which it led to the old program.
        let Some(text) = self.standing.strip_prefix("link:") else {
            return Swap {
                target,
                staged: self.kept(old),
                kept,
                want,
                before: new.to_owned(),
                link: None,
                beside: false,
            };
        };
        let from = if text.starts_with('/') { RemotePath::root() } else { target.parent() };
        let before = format!("link:{}", self.staged);
        Swap { target, staged: from.join(text), kept, want, before, link: Some(text.to_owned()), beside: false }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rollback_restores_the_kept_file_or_the_link() {
        let path = |text: &str| RemotePath::from_absolute(text).unwrap();
        let back = |standing: &str| {
            let (target, staged) = (path("/usr/bin/etcd"), path("/usr/bin/etcd.2.1.1"));
            let (running, standing) = ("old".to_owned(), standing.to_owned());
            let place = Installed { target, staged, running, standing, attributes: Attributes::default() };
            let swap = place.swap_back(&Version::new(2, 0, 5), "new");
            (swap.staged.as_str().to_owned(), swap.before, swap.link)
        };
        assert_eq!(back("old"), ("/usr/bin/etcd.2.0.5".into(), "new".into(), None));
        // Each link gets its own text back; where that leads is checked first, since the old program must be there.
        for (text, leads) in [
            ("/opt/etcd-v2.0.5/etcd", "/opt/etcd-v2.0.5/etcd"),
            ("etcd-v2.0.5/etcd", "/usr/bin/etcd-v2.0.5/etcd"),
            ("../../opt/etcd-2.0.5", "/usr/bin/../../opt/etcd-2.0.5"),
            ("/usr/bin/../lib/etcd", "/usr/bin/../lib/etcd"),
        ] {
            let (staged, before, link) = back(&format!("link:{text}"));
            assert_eq!((staged.as_str(), before.as_str()), (leads, "link:/usr/bin/etcd.2.1.1"));
            assert_eq!(link.as_deref(), Some(text));
        }
    }
}
