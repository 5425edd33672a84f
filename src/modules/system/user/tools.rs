//! What a task asks for, as arguments of `useradd`, `usermod` and `chage`.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::events::Fault;
use crate::playbook::template::text_of;
use crate::system::accounts::Accounts;
use crate::{Call, Failure};

/// The seconds of a day.
const DAY: i64 = 86_400;

/// The account that a task asks for.
pub(super) struct DesiredAccount<'a> {
    call: &'a Call<'a>,
    name: &'a str,
    groups: Option<Vec<String>>,
    /// The day on which it expires; negative if never.
    expires: Option<i64>,
}

impl<'a> DesiredAccount<'a> {
    pub(super) fn of(call: &'a Call<'a>) -> Result<Self, Failure> {
        let groups = call.args.get("groups").and_then(Value::as_array);
        let expires = match call.args.get("expires") {
            None => None,
            Some(value) => Some(day(value).ok_or_else(|| {
                Failure::new(Fault::Failed, format!("user: `expires` must be seconds since 1970, not {value}"))
            })?),
        };
        Ok(Self {
            call,
            name: call.text("name").unwrap_or_default(),
            groups: groups.map(|groups| names(groups)),
            expires,
        })
    }

    fn int(&self, name: &str) -> Option<i64> {
        self.call.args.get(name).and_then(Value::as_i64)
    }

    /// The groups that must exist, and the one that may have the account's name.
    pub(super) fn group_names(&self) -> Vec<&str> {
        let own = [self.name].into_iter().chain(self.call.text("group"));
        own.chain(self.groups.iter().flatten().map(String::as_str)).collect()
    }

    /// What looks wrong but is not refused.
    pub(super) fn doubts(&self) -> Option<&'static str> {
        let password = self.call.text("password").filter(|password| !password.is_empty())?;
        (!is_hash(password)).then_some(
            "The input password appears not to have been hashed; `password` must be the hash, as the filter `password_hash` makes it",
        )
    }

    fn check_group(&self, found: &Accounts, name: &str) -> Result<(), Failure> {
        match found.group(name) {
            Some(_) => Ok(()),
            None => Err(Failure::on(Fault::Failed, self.call.host, format!("Group {name} does not exist"))),
        }
    }

    /// The command that creates the account, without its password.
    pub(super) fn useradd(&self, found: &Accounts) -> Result<Vec<String>, Failure> {
        let call = self.call;
        let mut argv = Words::new("useradd");
        if let Some(uid) = self.int("uid") {
            argv.option("-u", uid);
            argv.flag("-o", call.flag("non_unique"));
        }
        if let Some(user) = call.text("seuser").filter(|_| found.selinux) {
            argv.option("-Z", user);
        }
        if let Some(group) = call.text("group") {
            self.check_group(found, group)?;
            argv.option("-g", group);
        } else {
            // useradd would fail to create a group of that name.
            argv.flag("-N", found.group(self.name).is_some());
        }
        let groups: BTreeSet<&str> = self.groups.iter().flatten().map(String::as_str).collect();
        groups.iter().try_for_each(|name| self.check_group(found, name))?;
        if !groups.is_empty() {
            argv.option("-G", groups.into_iter().collect::<Vec<_>>().join(","));
        }
        for (option, name) in [("-c", "comment"), ("-d", "home"), ("-s", "shell")] {
            if let Some(value) = call.text(name) {
                argv.option(option, value);
            }
        }
        if let Some(day) = self.expires {
            argv.option("-e", date(day));
        }
        if let Some(days) = self.int("password_expire_account_disable") {
            argv.option("-f", days);
        }
        if call.flag("create_home") {
            argv.flag("-m", true);
            if let Some(skeleton) = call.text("skeleton") {
                argv.option("-k", skeleton);
            }
            if let Some(umask) = call.text("umask") {
                argv.option("-K", format!("UMASK={umask}"));
            }
        } else {
            argv.flag("-M", true);
        }
        argv.flag("-r", call.flag("system"));
        for (key, name) in [("UID_MIN", "uid_min"), ("UID_MAX", "uid_max")] {
            if let Some(uid) = self.int(name) {
                argv.option("-K", format!("{key}={uid}"));
            }
        }
        Ok(argv.ending_with(self.name))
    }

    /// The command of libuser that creates the account, with what cannot be changed afterwards. The home is created later.
    pub(super) fn luseradd(&self, found: &Accounts) -> Result<Vec<String>, Failure> {
        let mut argv = Words::new("luseradd");
        if let Some(uid) = self.int("uid") {
            argv.option("-u", uid);
        }
        if let Some(group) = self.call.text("group") {
            self.check_group(found, group)?;
            argv.option("-g", group);
        }
        argv.flag("-r", self.call.flag("system"));
        argv.flag("-M", true);
        Ok(argv.ending_with(self.name))
    }

    /// The password of a new account.
    pub(super) fn first_password(&self) -> Option<String> {
        let password = self.call.text("password")?;
        Some(if self.call.flag("password_lock") { format!("!{password}") } else { password.to_owned() })
    }

    /// The password that an existing account is to get, if it has another one; locked or not does not count.
    pub(super) fn next_password(&self, found: &Accounts) -> Option<String> {
        let wanted = self.call.text("password").filter(|_| self.call.text("update_password") == Some("always"))?;
        let same = found.password().trim_start_matches('!') == wanted.trim_start_matches('!');
        self.first_password().filter(|_| !same)
    }

    /// The command that changes the account; only the program and the account's name if nothing is to be changed.
    pub(super) fn usermod(&self, found: &Accounts) -> Result<Vec<String>, Failure> {
        let call = self.call;
        let mut argv = Words::new("usermod");
        let Some(account) = &found.account else { return Ok(argv.ending_with(self.name)) };
        if let Some(uid) = self.int("uid").filter(|uid| *uid != account.uid) {
            argv.option("-u", uid);
            argv.flag("-o", call.flag("non_unique"));
        }
        if let Some(name) = call.text("group") {
            self.check_group(found, name)?;
            if let Some(group) = found.group(name).filter(|group| group.gid != account.gid) {
                argv.option("-g", group.gid);
            }
        }
        if let Some(names) = &self.groups {
            names.iter().try_for_each(|name| self.check_group(found, name))?;
            let wanted: BTreeSet<&str> =
                names.iter().filter_map(|name| found.group(name)).map(|group| group.name.as_str()).collect();
            let now: BTreeSet<&str> = found.member_of(self.name).map(|group| group.name.as_str()).collect();
            let append = call.flag("append");
            if if append { !wanted.is_subset(&now) } else { wanted != now } {
                argv.flag("-a", append);
                argv.option("-G", wanted.into_iter().collect::<Vec<_>>().join(","));
            }
        }
        if let Some(comment) = call.text("comment").filter(|comment| *comment != account.comment) {
            argv.option("-c", comment);
        }
        if let Some(home) = call.text("home").filter(|home| *home != account.home) {
            argv.option("-d", home);
            argv.flag("-m", call.flag("move_home"));
        }
        if let Some(shell) = call.text("shell").filter(|shell| *shell != account.shell) {
            argv.option("-s", shell);
        }
        let expires = found.shadow.as_ref().map_or(0, |shadow| shadow.expires);
        match self.expires {
            Some(day) if day < 0 && expires >= 0 => argv.option("-e", ""),
            Some(day) if day >= 0 && day != expires => argv.option("-e", date(day)),
            _ => {}
        }
        // As in Ansible: this is not compared, so it always counts as a change.
        if let Some(days) = self.int("password_expire_account_disable") {
            argv.option("-f", days);
        }
        // A new password comes locked or unlocked.
        if self.next_password(found).is_none() {
            let locked = found.password().starts_with('!');
            let wanted = call.args.get("password_lock").and_then(Value::as_bool);
            argv.flag("-L", wanted == Some(true) && !locked);
            argv.flag("-U", wanted == Some(false) && locked);
        }
        Ok(argv.ending_with(self.name))
    }

    /// The command that changes the limits of the password; only the program and the account's name if they are as requested.
    pub(super) fn chage(&self, found: &Accounts) -> Vec<String> {
        let mut argv = Words::new("chage");
        if let Some(shadow) = &found.shadow {
            let limits = [
                ("-m", "password_expire_min", shadow.min),
                ("-M", "password_expire_max", shadow.max),
                ("-W", "password_expire_warn", shadow.warn),
            ];
            for (option, name, now) in limits {
                if let Some(days) = self.int(name).filter(|days| *days != now) {
                    argv.option(option, days);
                }
            }
        }
        argv.ending_with(self.name)
    }
}

/// Returns the groups in a list. An item may be a number, or several names with commas between them.
fn names(groups: &[Value]) -> Vec<String> {
    let all = groups.iter().filter(|group| !group.is_null()).map(text_of).collect::<Vec<_>>().join(",");
    all.split(',').map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// A command line.
struct Words(Vec<String>);

impl Words {
    fn new(program: &str) -> Self {
        Self(vec![program.to_owned()])
    }

    fn option(&mut self, name: &str, value: impl ToString) {
        self.0.extend([name.to_owned(), value.to_string()]);
    }

    fn flag(&mut self, name: &str, wanted: bool) {
        self.0.extend(wanted.then(|| name.to_owned()));
    }

    fn ending_with(mut self, name: &str) -> Vec<String> {
        self.0.push(name.to_owned());
        self.0
    }
}

/// The day of a time in seconds, counted from 1970.
fn day(value: &Value) -> Option<i64> {
    let seconds = match value {
        Value::Number(number) => number.to_string(),
        Value::String(text) => text.trim().to_owned(),
        _ => return None,
    };
    seconds.parse::<f64>().ok().filter(|seconds| seconds.is_finite())?;
    let whole: i64 = seconds.split('.').next()?.parse().ok()?;
    Some(whole.div_euclid(DAY))
}

/// The day as useradd wants it; empty if the account never expires.
fn date(day: i64) -> String {
    let time = day.checked_mul(DAY).filter(|_| day >= 0).and_then(|seconds| jiff::Timestamp::from_second(seconds).ok());
    time.map(|time| time.strftime("%Y-%m-%d").to_string()).unwrap_or_default()
}

/// Whether the text looks like the hash of a password, or like the marks for none (crypt(5)).
fn is_hash(password: &str) -> bool {
    if matches!(password, "*" | "!" | "*************") {
        return true;
    }
    let fields: Vec<&str> = password.split('$').collect();
    let (Some(kind), Some(hash)) = (fields.get(1).filter(|_| fields.len() >= 3), fields.last()) else { return false };
    let length = match *kind {
        "1" => Some(22),
        "5" | "y" => Some(43),
        "6" => Some(86),
        _ => None,
    };
    !password.contains([':', '*', '!'])
        && hash.chars().all(|c| c.is_ascii_alphanumeric() || "./=".contains(c))
        && length.is_none_or(|length| hash.len() == length)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_may_be_a_number_or_one_of_several_in_an_item() {
        assert_eq!(names(&[Value::from(20), Value::from("a, b"), Value::from("")]), ["20", "a", "b"]);
    }

    #[test]
    fn hashes_and_days_are_recognized() {
        let hash = format!("$6$salt${}", "a".repeat(86));
        assert!(is_hash(&hash) && is_hash("*") && is_hash("$2b$12$abc"));
        for text in ["secret", "$6$salt$short", "$6$x", "!$1$a$b"] {
            assert!(!is_hash(text), "{text}");
        }
        assert_eq!(day(&Value::from(1_422_403_387.5)), Some(16463));
        assert_eq!(day(&Value::from("-1")), Some(-1));
        assert_eq!(day(&Value::from("soon")), None);
        assert_eq!((date(16463), date(-1)), ("2015-01-28".to_owned(), String::new()));
    }
}
