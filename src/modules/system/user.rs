//! `user`: creates, changes and removes accounts.
//!
//! Differs from Ansible: a password hash is given to `chpasswd -e` on its standard input, so that it is in no list of processes; `local: yes` needs libuser
//! only to create an account that a directory has too; a new SSH key replaces an old one only when it is complete. Only for Linux with the tools of shadow (`useradd`).

mod key;
mod tools;

use std::time::Duration;

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::Fault;
use crate::remote::{Change, RunOptions};
use crate::system::accounts::Accounts;
use crate::transport::BoxFuture;
use crate::writing::results::Warnings;
use crate::{Call, Failure, Module, Outcome, PathKind};

/// How long a tool may take: a home may be large.
const LONGEST: Duration = Duration::from_secs(3600);
/// Homes of accounts that are to have none.
const NO_HOMES: [&str; 3] = ["/nonexistent", "/dev/null", "/var/empty"];
/// Creates the home `$1` from the skeleton `$2` if it is missing, with the mode of login.defs, and gives it to `$3`.
const MAKE_HOME: &str = r#"
home=$1 skeleton=${2:-/etc/skel} owner=$3
if [ ! -e "$home" ]; then
    mkdir -p -- "${home%/*}/" || exit 1
    if [ -d "$skeleton" ]; then cp -RPp -- "$skeleton" "$home"; else mkdir -- "$home"; fi || exit 1
    if [ -f /etc/login.defs ]; then
        mode=755
        while read -r key value _; do
            case $key in
            HOME_MODE) mode=$value; break ;;
            UMASK) mode=$(printf %o $((0777 & ~0$value))) ;;
            esac
        done </etc/login.defs
        chmod -- "$mode" "$home" || exit 1
    fi
fi
[ -z "$owner" ] || chown -hR -- "$owner" "$home"
"#;

/// The table row of `user`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Text, "the account's name").aliases(&["user"]).required(),
        Argument::new("state", Shape::Text, "whether the account exists")
            .choices(&["absent", "present"])
            .default("present"),
        Argument::new("uid", Shape::Int, "the account's UID"),
        Argument::new("non_unique", Shape::Bool, "allow a UID that another account has").default("no"),
        Argument::new("group", Shape::Text, "the primary group's name or GID"),
        Argument::new("groups", Shape::List, "the other groups; an empty list removes the account from all of them"),
        Argument::new("append", Shape::Bool, "keep the groups that are not in `groups`").default("no"),
        Argument::new("comment", Shape::Text, "the description (GECOS)"),
        Argument::new("home", Shape::Path, "the home folder"),
        Argument::new("create_home", Shape::Bool, "create the home if it is missing")
            .aliases(&["createhome"])
            .default("yes"),
        Argument::new("move_home", Shape::Bool, "move the old home to `home`").default("no"),
        Argument::new("skeleton", Shape::Text, "the folder from which a new home is copied; by default /etc/skel"),
        Argument::new("shell", Shape::Path, "the login shell"),
        Argument::new("password", Shape::Text, "the password's hash, as in /etc/shadow; `!` or `*` for none").secret(),
        Argument::new("update_password", Shape::Text, "whether an existing account gets the password too")
            .choices(&["always", "on_create"])
            .default("always"),
        Argument::new("password_lock", Shape::Bool, "lock the password, or unlock it"),
        Argument::new("password_expire_max", Shape::Int, "after how many days the password must be changed"),
        Argument::new("password_expire_min", Shape::Int, "after how many days the password can be changed"),
        Argument::new("password_expire_warn", Shape::Int, "how many days before a password expires its user is warned"),
        Argument::new(
            "password_expire_account_disable",
            Shape::Int,
            "how many days after its password has expired an account is disabled",
        ),
        Argument::new("expires", Shape::Any, "when the account expires, in seconds since 1970; never if negative"),
        Argument::new("system", Shape::Bool, "create a system account").default("no"),
        Argument::new("force", Shape::Bool, "remove an account that is in use; replace an SSH key").default("no"),
        Argument::new("remove", Shape::Bool, "with the account, remove its home and mail").default("no"),
        Argument::new("umask", Shape::Text, "the umask for a new home"),
        Argument::new("uid_min", Shape::Int, "the lowest UID that is chosen for a new account"),
        Argument::new("uid_max", Shape::Int, "the highest UID that is chosen for a new account"),
        Argument::new("seuser", Shape::Text, "the SELinux user of a new account"),
        Argument::new("generate_ssh_key", Shape::Bool, "create an SSH key for the account").default("no"),
        Argument::new("ssh_key_bits", Shape::Int, "the key's size in bits; 0 for the default of ssh-keygen")
            .default("0"),
        Argument::new("ssh_key_type", Shape::Text, "the key's type").default("rsa"),
        Argument::new("ssh_key_file", Shape::Path, "the key's file; by default .ssh/id_TYPE in the home"),
        Argument::new("ssh_key_comment", Shape::Text, "the key's comment"),
        Argument::new("ssh_key_passphrase", Shape::Text, "the key's passphrase").secret(),
        Argument::new(
            "local",
            Shape::Bool,
            "manage the account in the host's own files, whatever a directory such as LDAP has",
        )
        .default("no"),
        Argument::new("hidden", Shape::Bool, "has no effect on Linux"),
        Argument::new("login_class", Shape::Text, "has no effect on Linux"),
        Argument::new("profile", Shape::Text, "has no effect on Linux"),
        Argument::new("authorization", Shape::Text, "has no effect on Linux"),
        Argument::new("role", Shape::Text, "has no effect on Linux"),
    ],
    returns: &[
        ("name", "the account's name"),
        ("state", "the requested state"),
        ("uid", "the account's UID"),
        ("group", "the GID of the primary group"),
        ("groups", "the other groups, separated by commas"),
        ("comment", "the description"),
        ("home", "the home folder"),
        ("shell", "the login shell"),
        ("append", "`append`, if the account existed"),
        ("move_home", "`move_home`, if the account existed"),
        ("create_home", "`create_home`, if the account is new"),
        ("system", "`system`, if the account is new"),
        ("force", "`force`, if the account was removed"),
        ("remove", "`remove`, if the account was removed"),
        ("password", "`NOT_LOGGING_PASSWORD`, if a password was given"),
        ("ssh_fingerprint", "the SSH key's fingerprint"),
        ("ssh_key_file", "the SSH key's file"),
        ("ssh_public_key", "the public SSH key"),
        ("stdout", "what the tools printed"),
        ("stderr", "the warnings of the tools"),
    ],
    begins_anew: Retry::Always,
    module: Some(&User),
    ..Row::new("user", "creates, changes and removes accounts")
};

struct User;

impl Module for User {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let name = call.text("name").unwrap_or_default();
            if call.flag("append") && !call.args.contains_key("groups") {
                return Err(Failure::new(Fault::Failed, "user: append is True but groups is missing"));
            }
            let desired = tools::DesiredAccount::of(&call)?;
            let mut work = Work::new(&call, name);
            if let Some(text) = desired.doubts() {
                work.warnings.add(&call, text.to_owned())?;
            }
            let found = Accounts::of(&call, name, call.text("home"), &desired.group_names()).await?;
            if call.text("seuser").is_some() && !found.selinux {
                work.warnings.add(&call, "`seuser` has no effect, since the host does not use SELinux".to_owned())?;
            }
            let absent = call.text("state") == Some("absent");
            // As in Ansible: a check run says no more about an account that would be created or removed.
            if call.change.is_none() && found.account.is_some() == absent {
                return work.warnings.attach(Ok(Outcome { changed: true, ..Outcome::default() }));
            }
            if absent {
                work.remove(&found).await?;
            } else {
                work.establish(&found, &desired).await?;
            }
            std::mem::take(&mut work.warnings).attach(Ok(work.outcome()))
        })
    }

    /// The home and the shell go into the account's entry, and the key's file starts in the home.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        matches!(argument, "home" | "shell" | "ssh_key_file").then_some(PathKind::MayStayRelative)
    }
}

/// What was done so far, and what the tools said.
struct Work<'a> {
    call: &'a Call<'a>,
    name: &'a str,
    changed: bool,
    stdout: String,
    stderr: String,
    result: Map<String, Value>,
    warnings: Warnings,
}

impl<'a> Work<'a> {
    fn new(call: &'a Call<'a>, name: &'a str) -> Self {
        let mut result = Map::new();
        result.insert("name".to_owned(), Value::from(name));
        result.insert("state".to_owned(), Value::from(call.text("state")));
        Self {
            call,
            name,
            changed: false,
            stdout: String::new(),
            stderr: String::new(),
            result,
            warnings: Warnings::default(),
        }
    }

    fn note(&mut self, key: &str, value: impl Into<Value>) {
        self.result.insert(key.to_owned(), value.into());
    }

    fn outcome(mut self) -> Outcome {
        for (key, text) in [("stdout", std::mem::take(&mut self.stdout)), ("stderr", std::mem::take(&mut self.stderr))]
        {
            if !text.is_empty() {
                self.note(key, text);
            }
        }
        Outcome { changed: self.changed, result: self.result, ..Outcome::default() }
    }

    /// Runs one of the tools, which must succeed; in a check run, only notes the change.
    async fn tool(&mut self, argv: &[String], stdin: Option<Vec<u8>>) -> Result<(), Failure> {
        self.changed = true;
        let Some(change) = &self.call.change else { return Ok(()) };
        let options = RunOptions { stdin, deadline: Some(LONGEST), ..RunOptions::default() };
        let ran = change.run(argv, options).await?;
        if !ran.success() {
            let program = argv.first().map_or("", String::as_str);
            return Err(self.failure(ran.rc, &format!("{program}: {}", ran.words())));
        }
        self.stdout.push_str(&String::from_utf8_lossy(&ran.stdout));
        self.stderr.push_str(&String::from_utf8_lossy(&ran.stderr));
        Ok(())
    }

    fn failure(&self, rc: i32, what: &str) -> Failure {
        let mut result = Map::new();
        result.insert("name".to_owned(), Value::from(self.name));
        result.insert("rc".to_owned(), Value::from(rc));
        Failure::on(Fault::Failed, self.call.host, format!("{}: {what}", self.name)).with(result)
    }

    async fn remove(&mut self, found: &Accounts) -> Result<(), Failure> {
        if found.account.is_none() {
            return Ok(());
        }
        let mut argv = vec!["userdel".to_owned()];
        argv.extend(self.call.flag("force").then(|| "-f".to_owned()));
        argv.extend(self.call.flag("remove").then(|| "-r".to_owned()));
        argv.push(self.name.to_owned());
        self.tool(&argv, None).await?;
        self.note("force", self.call.flag("force"));
        self.note("remove", self.call.flag("remove"));
        Ok(())
    }

    async fn establish(&mut self, found: &Accounts, desired: &tools::DesiredAccount<'_>) -> Result<(), Failure> {
        let call = self.call;
        if found.account.is_none() && found.is_known {
            self.create_beside_directory(found, desired).await?;
        } else if found.account.is_none() {
            let argv = desired.useradd(found)?;
            let parents = call.text("home").filter(|_| call.flag("create_home") && !found.has_parent);
            if let (Some(home), Some(change)) = (parents, &call.change) {
                self.make_home(change, home, "").await?;
            }
            self.tool(&argv, None).await?;
            if let Some(password) = desired.first_password() {
                self.set_password(&password).await?;
            }
            if let (Some(home), Some(change)) = (parents, &call.change) {
                let new = Accounts::of(call, self.name, None, &[]).await?;
                self.make_home(change, home, &owner(&new)).await?;
            }
            self.note("system", call.flag("system"));
            self.note("create_home", call.flag("create_home"));
        } else {
            let argv = desired.usermod(found)?;
            // Only the program and the account: nothing is to be changed.
            if argv.len() > 2 {
                self.tool(&argv, None).await?;
            }
            if let Some(password) = desired.next_password(found) {
                self.set_password(&password).await?;
            }
            self.note("append", call.flag("append"));
            self.note("move_home", call.flag("move_home"));
        }
        if call.text("password").is_some() {
            self.note("password", "NOT_LOGGING_PASSWORD");
        }
        let now = if self.changed && call.change.is_some() {
            Accounts::of(call, self.name, call.text("home"), &[]).await?
        } else {
            found.clone()
        };
        self.settle(&now, desired).await
    }

    /// Creates a local account whose name a directory has too. useradd refuses that, so libuser creates it, and the usual tools complete it.
    async fn create_beside_directory(
        &mut self,
        found: &Accounts,
        desired: &tools::DesiredAccount<'_>,
    ) -> Result<(), Failure> {
        self.tool(&desired.luseradd(found)?, None).await?;
        let new = Accounts::of(self.call, self.name, None, &desired.group_names()).await?;
        let argv = desired.usermod(&new)?;
        if argv.len() > 2 {
            self.tool(&argv, None).await?;
        }
        if let Some(password) = desired.first_password() {
            self.set_password(&password).await?;
        }
        self.note("system", self.call.flag("system"));
        self.note("create_home", self.call.flag("create_home"));
        Ok(())
    }

    async fn set_password(&mut self, hash: &str) -> Result<(), Failure> {
        if hash.contains([':', '\n']) {
            return Err(self.failure(3, "a password's hash must not contain a colon or a line break"));
        }
        let line = format!("{}:{hash}\n", self.name).into_bytes();
        self.tool(&["chpasswd".to_owned(), "-e".to_owned()], Some(line)).await
    }

    /// Does what is the same for new and old accounts: home, SSH key and limits of the password.
    async fn settle(&mut self, now: &Accounts, desired: &tools::DesiredAccount<'_>) -> Result<(), Failure> {
        let call = self.call;
        let Some(account) = &now.account else {
            return Err(self.failure(1, "the account was created, but the host does not list it"));
        };
        self.note("uid", account.uid);
        self.note("group", account.gid);
        self.note("comment", account.comment.as_str());
        self.note("home", account.home.as_str());
        self.note("shell", account.shell.as_str());
        let others = now.member_of(self.name).filter(|group| group.gid != account.gid);
        self.note("groups", others.map(|group| group.name.as_str()).collect::<Vec<_>>().join(","));
        let home = call.text("home").unwrap_or(&account.home);
        if !now.has_home && !NO_HOMES.contains(&home) && call.flag("create_home") {
            if let Some(change) = &call.change {
                self.make_home(change, home, &owner(now)).await?;
            }
            self.changed = true;
        }
        if call.flag("generate_ssh_key") {
            key::establish(self, account).await?;
        }
        let argv = desired.chage(now);
        if argv.len() > 2 {
            self.tool(&argv, None).await?;
        }
        Ok(())
    }

    async fn make_home(&self, change: &Change, home: &str, owner: &str) -> Result<(), Failure> {
        let args = [home, self.call.text("skeleton").unwrap_or_default(), owner];
        let options = RunOptions { deadline: Some(LONGEST), ..RunOptions::default() };
        let ran = change.script_with(&format!("create {home}"), MAKE_HOME, &args, options).await?;
        if ran.success() { Ok(()) } else { Err(self.failure(ran.rc, &format!("create {home}: {}", ran.words()))) }
    }
}

/// The account's owner and group in chown's notation.
fn owner(found: &Accounts) -> String {
    found.account.as_ref().map(|account| format!("{}:{}", account.uid, account.gid)).unwrap_or_default()
}
