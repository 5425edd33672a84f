//! Accounts and groups of a host, as its name service (`getent`) shows them; shared by the modules that manage them.

use crate::events::Fault;
use crate::remote::RunOptions;
use crate::{Call, Failure};

/// Prints the account `$1`, its line of the shadow file, whether its home exists (`$2`, or else the one that it has), all groups, and the groups that
/// are named by the other arguments. With `$3`, only the host's own files count. Each line starts with what it is about.
const LOOK: &str = r#"
user=$1 home=$2 only_local=$3; shift 3
command -v getent >/dev/null || { echo "getent is missing" >&2; exit 1; }
if [ -n "$only_local" ]; then
    ! getent passwd "$user" >/dev/null || echo known:
    getent() { command getent -s files "$@"; }
fi
getent passwd "$user" | sed 's/^/account:/'
getent shadow "$user" | sed 's/^/shadow:/'
[ -n "$home" ] || home=$(getent passwd "$user" | cut -d: -f6)
[ ! -e "$home" ] || echo home:
[ ! -d "${home%/*}/" ] || echo parent:
if [ -d /sys/fs/selinux ] && command -v selinuxenabled >/dev/null && selinuxenabled; then echo selinux:; fi
getent group | sed 's/^/group:/'
for name; do getent group "$name" | sed "s/^/wanted:/"; done
exit 0
"#;

/// Directories of thousands of groups have some megabytes.
const CAP: usize = 64 * 1024 * 1024;

/// What a host says about an account, and its groups.
#[derive(Clone, Debug, Default)]
pub(crate) struct Accounts {
    /// The account; none if it does not exist.
    pub(crate) account: Option<Account>,
    /// What the shadow file says about it; none without permission to read it.
    pub(crate) shadow: Option<Shadow>,
    /// Whether any name service knows the account, if only the host's own files were asked for it.
    pub(crate) is_known: bool,
    /// Whether its home exists.
    pub(crate) has_home: bool,
    /// Whether the folder above its home exists.
    pub(crate) has_parent: bool,
    /// Whether the host uses SELinux.
    pub(crate) selinux: bool,
    /// All groups.
    pub(crate) groups: Vec<Group>,
    /// The groups that were asked for by name or number, and exist.
    wanted: Vec<Group>,
}

/// A line of `getent passwd`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Account {
    pub(crate) name: String,
    pub(crate) password: String,
    pub(crate) uid: i64,
    pub(crate) gid: i64,
    pub(crate) comment: String,
    pub(crate) home: String,
    pub(crate) shell: String,
}

/// A line of `getent shadow`; days count from 1970, and -1 means that there is no limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Shadow {
    pub(crate) password: String,
    pub(crate) min: i64,
    pub(crate) max: i64,
    pub(crate) warn: i64,
    pub(crate) expires: i64,
}

/// A line of `getent group`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Group {
    pub(crate) name: String,
    pub(crate) gid: i64,
    pub(crate) members: Vec<String>,
}

impl Accounts {
    /// Asks the host for the account, all groups and these groups; `home` is the home that is to exist, if it is not the account's own.
    /// With the task's `local`, only the host's own files count.
    pub(crate) async fn of(call: &Call<'_>, user: &str, home: Option<&str>, groups: &[&str]) -> Result<Self, Failure> {
        check_name(user)?;
        let probe = &call.probe;
        let mut args = vec![user, home.unwrap_or_default(), if call.flag("local") { "yes" } else { "" }];
        args.extend(groups);
        let options = RunOptions { cap: Some(CAP), ..RunOptions::default() };
        let ran = probe.script_with(&format!("look up {user}"), LOOK, &args, options).await?;
        if !ran.success() || ran.cut {
            return Err(Failure::on(Fault::Failed, probe.name(), format!("look up {user}: {}", ran.words())));
        }
        Ok(Self::read(&String::from_utf8_lossy(&ran.stdout), user))
    }

    fn read(text: &str, user: &str) -> Self {
        let mut found = Self::default();
        for (kind, line) in text.lines().filter_map(|line| line.split_once(':')) {
            match kind {
                // A name of digits is looked up as a number.
                "account" => found.account = Account::read(line).filter(|account| account.name == user),
                "shadow" => found.shadow = Shadow::read(line),
                "known" => found.is_known = true,
                "home" => found.has_home = true,
                "parent" => found.has_parent = true,
                "selinux" => found.selinux = true,
                "group" => found.groups.extend(Group::read(line)),
                "wanted" => found.wanted.extend(Group::read(line)),
                _ => {}
            }
        }
        found
    }

    /// The group with that number or name.
    pub(crate) fn group(&self, name: &str) -> Option<&Group> {
        let all = || self.wanted.iter().chain(&self.groups);
        let gid = name.parse::<i64>().ok();
        all().find(|group| Some(group.gid) == gid).or_else(|| all().find(|group| group.name == name))
    }

    /// The names of the groups that list the account as a member.
    pub(crate) fn member_of<'a>(&'a self, user: &'a str) -> impl Iterator<Item = &'a Group> {
        self.groups.iter().filter(move |group| group.members.iter().any(|member| member == user))
    }

    /// The hash of the account's password: from the shadow file, if that is where it is.
    pub(crate) fn password(&self) -> &str {
        let own = self.account.as_ref().map_or("", |account| account.password.as_str());
        if own.len() > 1 { own } else { self.shadow.as_ref().map_or("", |shadow| shadow.password.as_str()) }
    }
}

impl Account {
    pub(crate) fn read(line: &str) -> Option<Self> {
        let fields: Vec<&str> = line.split(':').collect();
        let [name, password, uid, gid, comment, home, shell] = fields.as_slice() else { return None };
        let text = |field: &&str| (**field).to_owned();
        Some(Self {
            name: text(name),
            password: text(password),
            uid: uid.parse().ok()?,
            gid: gid.parse().ok()?,
            comment: text(comment),
            home: text(home),
            shell: text(shell),
        })
    }
}

impl Shadow {
    fn read(line: &str) -> Option<Self> {
        let fields: Vec<&str> = line.split(':').collect();
        let [_, password, _, min, max, warn, _, expires, ..] = fields.as_slice() else { return None };
        let days = |field: &&str| field.parse().unwrap_or(-1);
        let password = (*password).to_owned();
        Some(Self { password, min: days(min), max: days(max), warn: days(warn), expires: days(expires) })
    }
}

impl Group {
    pub(crate) fn read(line: &str) -> Option<Self> {
        let fields: Vec<&str> = line.split(':').collect();
        let [name, _, gid, members] = fields.as_slice() else { return None };
        let members = members.split(',').filter(|member| !member.is_empty()).map(ToOwned::to_owned).collect();
        Some(Self { name: (*name).to_owned(), gid: gid.parse().ok()?, members })
    }
}

/// Refuses a name that is not one: the tools would take it for an option or for several fields.
pub(crate) fn check_name(name: &str) -> Result<(), Failure> {
    if name.is_empty() || name.starts_with('-') || name.contains([':', '\n', ',']) {
        return Err(Failure::new(Fault::Failed, format!("`{name}` is not a name of an account or group")));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accounts_and_groups_are_read() {
        let text = "account:a:x:1000:1000:Ann:/home/a:/bin/sh\nshadow:a:$6$x:19000:0:99999:7:::\nhome:\n\
                    group:a:x:1000:\ngroup:7:x:30:b,a\nwanted:far:*:900:\n";
        let found = Accounts::read(text, "a");
        assert_eq!(found.account.as_ref().map(|account| account.uid), Some(1000));
        assert_eq!(found.password(), "$6$x");
        assert_eq!(found.shadow.as_ref().map(|shadow| (shadow.max, shadow.expires)), Some((99999, -1)));
        assert!(found.has_home && !found.has_parent && !found.selinux);
        assert_eq!(found.member_of("a").map(|group| group.gid).collect::<Vec<_>>(), [30]);
        assert_eq!(found.group("900").map(|group| group.name.as_str()), Some("far"));
        assert_eq!(found.group("7").map(|group| group.gid), Some(30));
        assert!(found.group("none").is_none());
        assert!(Accounts::read(text, "1000").account.is_none());
    }

    #[test]
    fn options_and_several_fields_are_not_names() {
        assert!(check_name("www-data").is_ok());
        for name in ["", "-r", "a:b", "a\nb"] {
            assert!(check_name(name).is_err(), "{name}");
        }
    }
}
