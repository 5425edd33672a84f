//! Symbolic and hard links.

use serde_json::{Value, json};

use crate::Failure;
use crate::remote::RemotePath;
use crate::writing::attributes::{Sort, needed_path};
use crate::writing::results::worded;

use super::{Act, source};

impl Act<'_, '_> {
    /// Creates a symbolic link; the attributes are set on its target, or without `follow` on the link itself.
    pub(super) async fn symlink(&mut self) -> Result<bool, Failure> {
        let old = self.there.as_ref().and_then(|stat| stat.target.clone());
        let target = match (source(self.call)?, &old) {
            (Some(target), _) => target.to_owned(),
            (None, Some(old)) => old.clone(),
            (None, None) => return Err(self.worded("src is required for creating new symlinks".to_owned())),
        };
        let same = old.as_deref() == Some(&target);
        let force = self.call.flag("force");
        if !same {
            self.may_be_replaced(force).await?;
            if !force && !self.leads_somewhere(&target).await? {
                return Err(self.worded(format!(
                    "src file does not exist, use 'force=yes' if you really want to create the link: {target}"
                )));
            }
            self.turns("link");
            self.note("src", old.as_deref().unwrap_or_default(), &target);
            if let Some(change) = &self.call.change {
                if self.kind() == "directory" {
                    change.remove(&self.path, false).await?;
                }
                change.symlink(&self.path, &target, force || self.kind() == "link").await?;
            }
        }
        self.result.insert("src".to_owned(), Value::from(target));
        self.result.insert("dest".to_owned(), Value::from(self.path.as_str()));
        let settled = self.settle_link().await?;
        self.result.insert("dest".to_owned(), Value::from(self.path.as_str()));
        self.result.insert("state".to_owned(), Value::from("link"));
        Ok(!same || settled)
    }

    async fn settle_link(&mut self) -> Result<bool, Failure> {
        if self.wanted == super::Wanted::default() && self.times.are_preserved() {
            return self.finish("dest", "link", Sort::File).await;
        }
        let link = self.path.clone();
        let end = self.call.probe.stat(&link, true).await?;
        if let Some(end) = end.filter(|_| self.call.flag("follow")) {
            self.path = self.call.probe.canonical(&link).await?;
            self.there = Some(end);
        }
        let sort =
            if self.there.as_ref().is_some_and(|stat| stat.kind == "directory") { Sort::Folder } else { Sort::File };
        let settled = self.finish("dest", "link", sort).await?;
        self.path = link;
        Ok(settled)
    }

    /// Checks whether a link may replace what is at the path.
    async fn may_be_replaced(&self, force: bool) -> Result<(), Failure> {
        match self.kind() {
            "absent" | "link" => Ok(()),
            "directory" if force => {
                if self.call.probe.list(&self.path).await?.is_empty() {
                    return Ok(());
                }
                Err(self.worded(format!("the directory {} is not empty, refusing to convert it", self.path)))
            }
            _ if force => Ok(()),
            kind => {
                Err(self.worded(format!("refusing to convert from {kind} to symlink for {} without force", self.path)))
            }
        }
    }

    /// Whether the target exists; a relative target starts from the folder of the link.
    async fn leads_somewhere(&self, target: &str) -> Result<bool, Failure> {
        let whole =
            if target.starts_with('/') { target.to_owned() } else { format!("{}/{target}", self.path.parent()) };
        match RemotePath::from_absolute(&whole) {
            Some(path) => Ok(self.call.probe.stat(&path, true).await?.is_some()),
            // quorate can't pass a path with `..` to the host, but the text of a link is the operator's.
            None => {
                let there = self.call.probe.run(&["test", "-e", &whole]).await?;
                Ok(there.success())
            }
        }
    }

    /// Creates a hard link; without `src`, only sets the attributes of one that exists.
    pub(super) async fn hardlink(&mut self) -> Result<bool, Failure> {
        let is_hard = self.there.as_ref().is_some_and(|stat| stat.kind == "file" && stat.links > 1);
        let linked = match source(self.call)? {
            Some(_) => self.link_to(needed_path(self.call, "src")?, is_hard).await?,
            None if is_hard => false,
            None => return Err(self.worded("src is required for creating new hardlinks".to_owned())),
        };
        self.result.insert("src".to_owned(), Value::from(self.call.text("src")));
        let settled = self.finish("dest", "hard", Sort::File).await?;
        self.result.insert("state".to_owned(), Value::from("hard"));
        Ok(linked || settled)
    }

    /// Makes the path another name of the source; returns whether it was not one already.
    async fn link_to(&mut self, mut source: RemotePath, is_hard: bool) -> Result<bool, Failure> {
        let names = json!({ "dest": self.path.as_str(), "src": source.as_str() });
        if self.call.probe.stat(&source, true).await?.is_none() {
            return Err(worded("src does not exist", names));
        }
        if self.call.flag("follow") {
            source = self.call.probe.canonical(&source).await?;
        }
        let original = self.call.probe.stat(&source, false).await?.map(|stat| (stat.inode, stat.device));
        if self.there.as_ref().map(|stat| (stat.inode, stat.device)) == original {
            return Ok(false);
        }
        let force = self.call.flag("force") || self.kind() == "link";
        match self.kind() {
            "absent" => {}
            "directory" => return Err(worded("Cannot link, directory exists at destination", names)),
            _ if force => {}
            _ if is_hard => return Err(worded("Cannot link, different hard link exists at destination", names)),
            kind => return Err(worded(format!("Cannot link, {kind} exists at destination"), names)),
        }
        self.turns("hard");
        if let Some(change) = &self.call.change {
            change.hardlink(&self.path, &source, force).await?;
        }
        Ok(true)
    }
}
