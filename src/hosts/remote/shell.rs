//! The only file that assembles shell text: quoting, the command line for a host, become, and the frame that separates a command's own output from
//! everything else.
//!
//! A command travels in two pieces. The command line for the login shell is always the same short loader (under sudo or su, or not) and contains only a
//! nonce. The real text arrives on standard input between two marked lines, followed by the command's input. So neither `ps`, nor sudo's log of commands, nor the
//! login shell's history sees arguments or environment before the program itself runs; a sudo that logs its input does, and quorate warns of it.
//! A text that did not arrive whole is not run at all. Any login
//! shell will do, since the loader is one line in plain single quotes.
//!
//! Most questions go to one resident loader per host. Its text is a loop that reads one command after another, each between two marked lines of its
//! own, and runs it in a subshell with an empty input. It prints `NONCE-start` before the command, and `NONCE-done` with the exit code after it, on
//! both outputs. A login shell, sudo and a channel for each command cost a busy host more than the commands do, so the host pays for them once.
//! The loop keeps quorate's own longer scripts, since a shell reads its input byte by byte: each is sent once, and then only named.
//! A short input travels in the text, and a builtin of the shell writes it into the command's pipe, so `ps` does not show it either. Commands that have a
//! long input, a stream for their output or a `PATH` of their own still run alone. An operator's command runs there as long as nothing of it is left
//! behind (`operator.sh`).
//!
//! The loader prints `NONCE-begin` on standard error when it starts, and `NONCE-start` on both outputs when the text has arrived. Everything before
//! that is noise from the login shell, from sudo or from the host.

use std::sync::LazyLock;
use std::time::Duration;

use rustix::rand::GetRandomFlags;

use super::{Become, BecomeCommand, BecomeMethod, Fence};
use crate::transport::{Prompt, RESIDENT_AGE};

/// The search path for quorate's own commands unless the task's environment sets one: root's default on Debian and Red Hat.
const SEARCH_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The folders that quorate's own commands also search if the task sets a `PATH`, as Ansible's modules do.
const SYSTEM_TOOLS: &str = "/usr/local/sbin:/usr/sbin:/sbin";

/// The variable in which one of quorate's own scripts finds the `PATH` of an operator's commands. Only scripts that name it get it.
const OPERATORS_PATH: &str = "QUORATE_PATH";

/// The loader. One line without single quotes or backslash-quote pairs, so that sh, csh and fish read it alike.
/// A shell begins with a space, a tab and a line feed in `IFS`, so the line feed costs no process.
/// `read` takes single bytes from a pipe, so the command's own input stays unread (POSIX, `read`: "shall not read ahead").
const LOADER: &str = concat!(
    r#"printf "%s\n" "$1-ready" "$1-begin" >&2; IFS= read -r l; [ "$l" = "$1-text" ] || exit 125; "#,
    r#"n=${IFS#??}; s=; while IFS= read -r l; do [ "$l" = "$1-end" ] && break; s="$s$l$n"; l=; done; "#,
    r#"[ "$l" = "$1-end" ] || exit 125; printf "%s\n" "$1-start" >&2; printf "%s\n" "$1-start"; unset l n; eval "$s"; exit"#
);

/// What a loader prints if sudo has replaced its input by a pipe, which sudo does only to log it (sudoers(5), `log_input`).
pub(super) const INPUT_IS_LOGGED: &str = "quorate: sudo logs the input";

/// One more argument for the loader: what the input is before sudo.
const THE_INPUT: &str = "$(readlink /proc/self/fd/0 2>/dev/null)";

/// How the question for a password ends in different languages.
const COLONS: [&str; 5] = [":", " :", "\u{a0}:", "\u{202f}:", "："];

/// Sets `$quorate_file` to the file of the program `$1`, and succeeds if that can be run.
const CAN_RUN: &str = concat!(
    "case $1 in */*) quorate_file=$1 ;; *) quorate_rest=$PATH:; while [ -n \"$quorate_rest\" ]; do quorate_file=${quorate_rest%%:*}; ",
    "quorate_file=${quorate_file:-.}/$1; quorate_rest=${quorate_rest#*:}; [ -f \"$quorate_file\" ] && [ -x \"$quorate_file\" ] && break; done ;; esac\n",
    "[ -f \"$quorate_file\" ] && [ -x \"$quorate_file\" ]"
);

/// The loop of a resident loader. A shell's message about a command that a signal ended ("Killed") is not the command's own output, so the loop's
/// standard error is discarded, and the commands write to a copy made before. Descriptor 9 keeps the time at which the loop began, since the kernel makes
/// such a file when it is opened. An operator's command may send a signal to its whole process group, and the loop has to see its end all the same.
const LOOP: &str = concat!(
    "exec 3>&2 2>/dev/null\n[ ! -r /proc/self/limits ] || exec 9</proc/self/limits\ntrap quorate_hit=+ HUP INT QUIT TERM\n",
    r#"n=${IFS#??}; while IFS= read -r m; do s=; l=; while IFS= read -r l; do [ "$l" = "$m-end" ] && break; s="$s$l$n"; l=; done; "#,
    r#"[ "$l" = "$m-end" ] || exit 125; case $m in quorate_*) eval "$m=\$s"; continue ;; +*) m=${m#+}; eval "$quorate_operator"; continue ;; esac; "#,
    r#"printf "%s\n" "$m-start" >&3; printf "%s\n" "$m-start"; "#,
    r#"(eval "unset l m n s$n$s") </dev/null 2>&3 3>&- 9<&-; l=$?; printf "%s-done %s\n" "$m" "$l" >&3; printf "%s-done %s\n" "$m" "$l"; done"#,
    "\n"
);

/// How a resident loader runs an operator's command. Comments and indents stay here, since the loader reads byte by byte.
static OPERATOR: LazyLock<String> = LazyLock::new(|| {
    let lines = include_str!("operator.sh").lines().map(str::trim_start);
    lines.filter(|line| !line.starts_with('#')).flat_map(|line| [line, "\n"]).collect()
});

/// The time in seconds after which the host ends a resident loader with everything in it, so that no command outlives a lost connection for ever: the age until
/// which a loader is used, and the longest time that an operator's command may take.
const LOADER_LIMIT_S: u64 = RESIDENT_AGE.as_secs() + 24 * 3600 + HOST_MARGIN_S;

/// The longest input in bytes that a resident loader takes: it reads byte by byte, so that much more takes longer than a channel of its own.
const LONGEST_INPUT: usize = 4096;

/// The shortest script in bytes that a resident loader keeps.
const SHORTEST_KEPT: usize = 256;

/// The host's deadline is this much longer than ours, so that ours is the one reported. Then the host sends TERM, and after the
/// second of these times KILL.
const HOST_MARGIN_S: u64 = 2;
const HOST_KILL_AFTER_S: u64 = 5;

/// A shell word that means exactly `text`.
pub(super) fn quote(text: &str) -> String {
    let mut word = String::with_capacity(text.len() + 2);
    word.push('\'');
    for c in text.chars() {
        match c {
            '\'' => word.push_str(r"'\''"),
            _ => word.push(c),
        }
    }
    word.push('\'');
    word
}

/// Lines of `name='value'` that sh reads back with `.`. The names are quorate's own.
pub(super) fn assignments(pairs: &[(&str, &str)]) -> String {
    pairs.iter().map(|(name, value)| format!("{name}={}\n", quote(value))).collect()
}

/// 128 random bits in hex, which no output of a host can contain beforehand. They come from the system: the TLS library takes 80 ms to begin.
pub(super) fn nonce() -> Option<String> {
    let mut bits = [0_u8; 16];
    let filled = rustix::rand::getrandom(&mut bits[..], GetRandomFlags::empty()).ok()?;
    (filled == bits.len()).then(|| super::sink::hex(&bits))
}

/// The user to become, and how.
#[derive(Clone, Copy)]
pub(super) struct Acting<'a> {
    pub(super) to: &'a Become,
    pub(super) by: &'a BecomeCommand,
}

/// The search paths of commands on this machine.
pub(super) struct Inherited {
    /// The `PATH` of quorate itself, for an operator's commands.
    own: String,
    /// That path and the system's folders that it lacks, for quorate's own commands.
    completed: String,
}

impl Inherited {
    /// Returns the paths; `None` if quorate has no `PATH`.
    pub(super) fn get() -> Option<&'static Self> {
        static PATHS: LazyLock<Option<Inherited>> = LazyLock::new(|| {
            let own = std::env::var("PATH").ok().filter(|path| !path.is_empty())?;
            Some(Inherited { completed: completed(&own, SEARCH_PATH), own })
        });
        PATHS.as_ref()
    }
}

/// Returns a search path, followed by those folders of another one that it lacks.
fn completed(path: &str, more: &str) -> String {
    let lacking = more.split(':').filter(|folder| !path.split(':').any(|known| known == *folder));
    std::iter::once(path).chain(lacking).collect::<Vec<_>>().join(":")
}

/// A program to run, with its environment, folder, deadline and fence.
pub(super) struct Program<'a> {
    /// Program and arguments.
    pub(super) argv: Vec<&'a str>,
    /// Variables set for the program; sudo is found by their `PATH`.
    pub(super) environment: &'a [(String, String)],
    /// The folder in which the program starts.
    pub(super) chdir: Option<&'a str>,
    /// The folder in which it starts otherwise, if the user may enter it.
    pub(super) folder: Option<&'a str>,
    /// The time after which the host itself ends the program, plus a margin.
    pub(super) deadline: Duration,
    /// A lock's file and a run: the program only runs while that run holds the lock.
    pub(super) fence: Option<(&'a str, &'a str)>,
    /// Whether it ends by itself, so that it needs no time limit on the host.
    pub(super) brief: bool,
    /// The script in `argv`, if it is one of quorate's own.
    pub(super) script: Option<&'static str>,
    /// The search paths, if it runs on this machine.
    pub(super) inherited: Option<&'a Inherited>,
    /// Whether it is an operator's command.
    pub(super) is_operators: bool,
    /// The text by which it is found, if it may have to be ended.
    pub(super) mark: Option<&'a str>,
}

/// The two pieces of a command.
pub(super) struct Framed {
    /// For the login shell.
    pub(super) command: String,
    /// Goes before the command's own input.
    pub(super) text: Vec<u8>,
    /// The password prompt to answer.
    pub(super) prompt: Option<Prompt>,
}

impl Program<'_> {
    /// Why a shell cannot run this program, if it cannot.
    pub(super) fn fault(&self, r#become: Option<Acting<'_>>) -> Option<String> {
        if let Some(fault) = r#become.and_then(Acting::fault) {
            return Some(fault);
        }
        if self.argv.first().is_none_or(|program| program.is_empty()) {
            return Some("no program given".to_owned());
        }
        let values = self.environment.iter().map(|(_, value)| value.as_str());
        if self.argv.iter().copied().chain(values).chain(self.chdir).any(|text| text.contains('\0')) {
            return Some("an argument, variable or folder contains a NUL byte".to_owned());
        }
        let bad = self.environment.iter().find(|(name, _)| !is_variable(name));
        bad.map(|(name, _)| format!("{name:?} is not a valid name for an environment variable"))
    }

    /// The command for the login shell and the text that follows on standard input.
    pub(super) fn framed(&self, r#become: Option<Acting<'_>>, nonce: &str) -> Framed {
        let needs_login = self.keeps_login_path() || self.asks_for_path();
        let search_path = self.given_path().or((!needs_login).then_some(SEARCH_PATH));
        framed(r#become, search_path, &self.text(nonce), nonce, Input::Unchecked)
    }

    /// The two pieces of an operator's command that runs alone. A shell prints its end as a resident loader does, since a child may keep the channel open.
    pub(super) fn framed_for_operator(&self, r#become: Option<Acting<'_>>, nonce: &str) -> Framed {
        let end = format!(r#"printf "%s-done %s+\n" {nonce} "$1""#);
        let watch = format!(
            r#"exec 3>&2 2>/dev/null; trap : HUP INT QUIT TERM; (exec "$@") 2>&3 3>&-; set -- $?; {end} >&3; {end}; exit "$1""#
        );
        let first = format!("{CAN_RUN} && set -- /bin/sh -c {} quorate \"$@\"\n", quote(&watch));
        framed(r#become, self.given_path(), &self.limited(nonce, &quoted(&self.argv), &first), nonce, Input::Checked)
    }

    /// The text for a resident loader, which has the program's input in it. `kept` are the scripts that the loader has already; a new one is added.
    pub(super) fn told(&self, nonce: &str, input: &[u8], kept: &mut Vec<&'static str>) -> Vec<u8> {
        let (first, script) = self.kept(kept).unwrap_or_default();
        let text = match self.argv.as_slice() {
            // The loader's own shell runs a short script without `timeout` and another shell, which cost the host more than the script does.
            ["/bin/sh", "-c", text, _, args @ ..] if self.brief => {
                let text = if script.is_empty() { (*text).to_owned() } else { format!("eval {script}") };
                format!("{}set -- {}\n{text}\n", self.surroundings(nonce), quoted(args))
            }
            ["/bin/sh", "-c", _, args @ ..] if !script.is_empty() => {
                self.limited(nonce, &format!("/bin/sh -c {script} {}", quoted(args)), "")
            }
            _ => self.text(nonce),
        };
        if input.is_empty() {
            return format!("{first}{nonce}\n{text}{nonce}-end\n").into_bytes();
        }
        let quoted = input.split(|byte| *byte == b'\'').collect::<Vec<_>>().join(&br"'\''"[..]);
        let (head, tail) = (format!("{first}{nonce}\nprintf %s '"), format!("' | {{\n{text}}}\n{nonce}-end\n"));
        [head.as_bytes(), &quoted, tail.as_bytes()].concat()
    }

    /// The text for a resident loader that runs an operator's command. The loader itself has a time limit, so the program needs none, unless it can't be started:
    /// then `timeout` says why, as for a program that runs alone.
    pub(super) fn told_for_operator(&self, nonce: &str, kept: &mut Vec<&'static str>) -> Vec<u8> {
        let mut first = String::new();
        let script = OPERATOR.as_str();
        if !kept.contains(&script) {
            kept.push(script);
            first = format!("quorate_operator\n{script}quorate_operator-end\n");
        }
        let text = self.limited(nonce, &quoted(&self.argv), &format!("{CAN_RUN} && exec \"$@\"\n"));
        format!("{first}+{nonce}\n{text}+{nonce}-end\n").into_bytes()
    }

    /// Returns the word that stands for the script in a resident loader, and the text that the loader needs before, if it does not have the script yet.
    fn kept(&self, kept: &mut Vec<&'static str>) -> Option<(String, String)> {
        let script = self.script.filter(|script| script.len() >= SHORTEST_KEPT)?;
        let known = kept.iter().position(|other| *other == script);
        let name = format!("quorate_{}", known.unwrap_or(kept.len()));
        let mut first = String::new();
        if known.is_none() {
            first = format!("{name}\n{script}\n{name}-end\n");
            kept.push(script);
        }
        Some((first, format!("\"${name}\"")))
    }

    /// Returns the `PATH` that the task sets.
    fn given_path(&self) -> Option<&str> {
        self.environment.iter().rev().find(|(name, _)| name == "PATH").map(|(_, value)| value.as_str())
    }

    /// Whether the program has the `PATH` of the login, or the one that sudo or su makes of it.
    fn keeps_login_path(&self) -> bool {
        self.is_operators && self.script.is_none()
    }

    fn asks_for_path(&self) -> bool {
        self.script.is_some_and(|script| script.contains(OPERATORS_PATH))
    }

    /// Returns the lines that set the locale and the search paths.
    fn paths(&self) -> String {
        let own = self.inherited.map(|paths| paths.own.as_str());
        if self.keeps_login_path() {
            return own.map_or_else(|| "LC_ALL=C; export LC_ALL\n".to_owned(), |path| exported("PATH", path));
        }
        let mut text = String::new();
        if self.asks_for_path() {
            let path = self.given_path().or(own).map_or_else(|| "$PATH".to_owned(), quote);
            text = format!("{OPERATORS_PATH}={path}; export {OPERATORS_PATH}\n");
        }
        let path = self.inherited.map_or(SEARCH_PATH, |paths| &paths.completed);
        format!("{text}LC_ALL=C; export LC_ALL; {}", exported("PATH", path))
    }

    /// What the program finds when it starts.
    fn surroundings(&self, nonce: &str) -> String {
        let mut text = self.paths() + &marked(self.mark);
        for (name, value) in self.environment {
            if name == "PATH" && !self.keeps_login_path() {
                text.push_str(&exported(name, &completed(value, SYSTEM_TOOLS)));
            } else {
                text.push_str(&exported(name, value));
            }
        }
        if let Some((lock, run)) = self.fence {
            let test = Fence::test(&quote(lock), &quote(run));
            text.push_str(&format!("{test} || {{ echo {nonce}-fenced >&2; exit 125; }}\n"));
        }
        if let Some(folder) = self.folder {
            text.push_str(&format!("cd -- {} 2>/dev/null || :\n", quote(folder)));
        }
        if let Some(folder) = self.chdir {
            text.push_str(&format!("cd -- {} || {{ echo {nonce}-chdir >&2; exit 125; }}\n", quote(folder)));
        }
        text
    }

    fn text(&self, nonce: &str) -> String {
        self.limited(nonce, &quoted(&self.argv), "")
    }

    /// The text that runs these words of a shell with a time limit, after `first`.
    fn limited(&self, nonce: &str, argv: &str, first: &str) -> String {
        let mut text = self.surroundings(nonce);
        let seconds = self.deadline.as_secs().saturating_add(1 + HOST_MARGIN_S);
        // Without a time limit, a command whose channel is lost would run for ever: sshd does not end it.
        text.push_str(&format!("set -- {argv}\n{first}if command -v timeout >/dev/null 2>&1; then\n"));
        text.push_str(&format!("exec timeout -k {HOST_KILL_AFTER_S} {seconds} \"$@\"\nelse\nexec \"$@\"\nfi\n"));
        text
    }
}

/// Returns the line that sets a variable for a command.
fn exported(name: &str, value: &str) -> String {
    format!("{name}={}; export {name}\n", quote(value))
}

/// Returns the line that gives the mark to a command, with the command's process ID.
fn marked(mark: Option<&str>) -> String {
    mark.map(|mark| format!("QUORATE_TASK={mark}:$$; export QUORATE_TASK\n")).unwrap_or_default()
}

/// Whether a resident loader can give a program this input: a shell's text holds every byte but NUL.
pub(super) fn is_short(input: &[u8]) -> bool {
    input.len() <= LONGEST_INPUT && !input.contains(&0)
}

fn quoted(words: &[&str]) -> String {
    words.iter().map(|word| quote(word)).collect::<Vec<_>>().join(" ")
}

/// A resident loader with its loop, for the login shell.
pub(super) fn resident(r#become: Option<Acting<'_>>, nonce: &str) -> Framed {
    let text = format!(
        "s={}\ncommand -v timeout >/dev/null 2>&1 && exec timeout -k {HOST_KILL_AFTER_S} {LOADER_LIMIT_S} /bin/sh -c \"quorate_limit=1; $s\" quorate\neval \"$s\"\n",
        quote(LOOP)
    );
    framed(r#become, None, &text, nonce, Input::Checked)
}

/// A Python to start.
pub(super) struct Interpreter<'a> {
    /// Its program, or a command line such as `/usr/bin/env python3`.
    pub(super) name: &'a str,
    /// The search paths, if it runs on this machine.
    pub(super) inherited: Option<&'a Inherited>,
    /// The text by which it is found, if it may have to be ended.
    pub(super) mark: Option<&'a str>,
}

/// A Python that runs this program, for the login shell. It sees the locale and the `PATH` of the login, as under Ansible.
pub(super) fn python(r#become: Option<Acting<'_>>, python: &Interpreter<'_>, program: &str, nonce: &str) -> Framed {
    let first = python.inherited.map_or_else(|| "unset LC_ALL\n".to_owned(), |paths| exported("PATH", &paths.own));
    // `timeout` gives it a process group of its own.
    let group = python.mark.map(|_| format!("timeout {LOADER_LIMIT_S} ")).unwrap_or_default();
    let text = format!(
        "{first}{}set -- {}\ncommand -v \"$1\" >/dev/null || set -- $1\nexec {group}\"$@\" -u -c {}\n",
        marked(python.mark),
        quote(python.name),
        quote(program)
    );
    framed(r#become, None, &text, nonce, Input::Checked)
}

/// Whether a loader under sudo looks whether its input is logged. That costs three processes, so quorate's own single commands do without.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Input {
    Checked,
    Unchecked,
}

/// Returns the two pieces of a command. Without a `search_path`, sudo and su get the `PATH` of the login.
fn framed(r#become: Option<Acting<'_>>, search_path: Option<&str>, text: &str, nonce: &str, input: Input) -> Framed {
    let script = match (r#become, input) {
        (Some(_), Input::Checked) => format!(
            r#"case $(readlink /proc/self/fd/0 2>/dev/null) in "$2"|"") ;; *) echo {INPUT_IS_LOGGED} >&2 ;; esac; {LOADER}"#
        ),
        _ => LOADER.to_owned(),
    };
    let command = match r#become {
        None => format!("exec {} {nonce}", loader(&script)),
        Some(acting) if !acting.by.is_usual() => acting.own_command(&script, search_path, nonce, input),
        Some(Acting { to, .. }) => {
            format!("exec {} {} {nonce}", sudo(to, search_path, nonce, input), loader(&script))
        }
    };
    let prompt = r#become.map(|acting| Prompt {
        ask: acting.questions(nonce),
        reply: acting.to.password.clone().unwrap_or_default(),
        ready: format!("{nonce}-ready\n"),
    });
    Framed { command, text: format!("{nonce}-text\n{text}{nonce}-end\n").into_bytes(), prompt }
}

/// Returns the command line of a loader, without its nonce.
fn loader(script: &str) -> String {
    format!("/bin/sh -c {} quorate", quote(script))
}

impl Acting<'_> {
    /// Returns why the user or the program cannot be given to a shell, if that is so.
    fn fault(self) -> Option<String> {
        let user = &self.to.user;
        if user.is_empty()
            || user.contains(['\0', '\n'])
            || (self.by.method == BecomeMethod::Su && user.starts_with('-'))
        {
            return Some(format!("{user:?} is not a valid user to become"));
        }
        let texts = [&self.by.exe, &self.by.flags].into_iter().flatten();
        let mut wrong = texts.filter(|text| text.contains('\0') || shlex::split(text).is_none());
        wrong.next().map(|text| format!("{text:?} in `become_exe` or `become_flags` is not valid text for a shell"))
    }

    /// Returns the command line for su, or for a sudo with the operator's own program or options.
    fn own_command(self, script: &str, search_path: Option<&str>, nonce: &str, input: Input) -> String {
        let Self { to, by } = self;
        let folder = by.folder.as_deref().map(|folder| format!("cd {} && ", quote(folder))).unwrap_or_default();
        let exe = by.exe.as_deref().unwrap_or(by.method.name()).replace('\n', " ");
        let before = if input == Input::Checked { THE_INPUT } else { "" };
        let (call, arguments) = match by.method {
            BecomeMethod::Su => {
                let flags = by.flags.as_deref().unwrap_or_default().replace('\n', " ");
                let call = format!(r#"{flags} "$1" -c "$2 $3 '{before}'""#);
                (call, format!("{} {}", quote(&to.user), quote(&loader(script))))
            }
            BecomeMethod::Sudo => {
                let ask = to.password.as_ref().map(|_| format!("-p {} ", quote(&question(nonce)))).unwrap_or_default();
                let call = format!(r#"{} "$@" "{before}""#, self.sudo_flags());
                (call, format!("{ask}-u {} {}", quote(&to.user), loader(&with_braces(script))))
            }
        };
        let locale = if by.prompts.is_empty() { "LC_ALL=C " } else { "" };
        let call = quote(&format!("{folder}{exe} {call}"));
        // The operator's program may be anywhere in the `PATH` of the login.
        let path = search_path.filter(|path| *path != SEARCH_PATH);
        let path = path.map(|path| format!("PATH={} ", quote(path))).unwrap_or_default();
        format!("exec /usr/bin/env {locale}{path}/bin/sh -c {call} quorate {arguments} {nonce}")
    }

    /// Returns the operator's options of sudo. There is no terminal, so sudo must read the password from its input, and must not ask if there is none.
    fn sudo_flags(self) -> String {
        let flags = self.by.flags.as_deref().unwrap_or("-H -S -n").replace('\n', " ");
        let words = shlex::split(&flags).unwrap_or_default();
        if self.to.password.is_none() {
            let is_said = words.iter().any(|word| matches!(word.as_str(), "-n" | "--non-interactive"));
            return if is_said { flags } else { format!("{flags} -n") };
        }
        let mut words: Vec<String> = words.into_iter().filter_map(interactive).collect();
        if !words.iter().any(|word| matches!(word.as_str(), "-S" | "--stdin")) {
            words.push("-S".to_owned());
        }
        words.iter().map(|word| quote(word)).collect::<Vec<_>>().join(" ")
    }

    /// Returns the questions for the password that the program may ask, one on each line.
    fn questions(self, nonce: &str) -> String {
        match self.by.method {
            BecomeMethod::Sudo => self.to.password.as_ref().map(|_| question(nonce)).unwrap_or_default(),
            BecomeMethod::Su if self.by.prompts.is_empty() => "Password:".to_owned(),
            BecomeMethod::Su => {
                let words = self.by.prompts.iter().flat_map(|word| [word.clone(), word.to_lowercase()]);
                let questions = words.flat_map(|word| COLONS.map(|colon| format!("{word}{colon}")));
                questions.collect::<Vec<_>>().join("\n")
            }
        }
    }
}

/// Returns an option of sudo without the part that forbids questions; `None` if nothing is left.
fn interactive(word: String) -> Option<String> {
    let letters = word.strip_prefix('-').filter(|letters| letters.chars().all(|letter| "AbBEHiknPsS".contains(letter)));
    let word = if letters.is_some() { word.replace('n', "") } else { word };
    (!matches!(word.as_str(), "-" | "--non-interactive")).then_some(word)
}

/// Writes the loader's variables with braces. `sudo -i` and `sudo -s` give the command to a shell, and escape braces but not `$` for it.
fn with_braces(script: &str) -> String {
    let names = ["1", "2", "l", "n", "s"];
    names.iter().fold(script.to_owned(), |script, name| script.replace(&format!("${name}"), &format!("${{{name}}}")))
}

/// `sudo -n` without a password. With one, `-k` makes sure that sudo asks for it.
fn sudo(r#become: &Become, search_path: Option<&str>, nonce: &str, input: Input) -> String {
    let options = if r#become.password.is_some() {
        format!("-k -S -H -p {}", quote(&question(nonce)))
    } else {
        "-n -H".to_owned()
    };
    let call = format!("sudo {options} -u {} --", quote(&r#become.user));
    let last = if input == Input::Checked { format!(r#" "{THE_INPUT}""#) } else { String::new() };
    let Some(path) = search_path else {
        // It is still the system's sudo that runs. `env` would look for it in the `PATH` that it passes on.
        let folders = SEARCH_PATH.replace(':', " ");
        let find = format!(r#"for d in {folders}; do [ -x "$d/sudo" ] && break; done; LC_ALL=C; export LC_ALL"#);
        return format!("/bin/sh -c {} quorate {call}", quote(&format!(r#"{find}; exec "$d/$@"{last}"#)));
    };
    let first = match input {
        Input::Checked => format!("/bin/sh -c {} quorate ", quote(&format!(r#"exec "$@"{last}"#))),
        Input::Unchecked => String::new(),
    };
    format!("{first}/usr/bin/env LC_ALL=C PATH={} {call}", quote(path))
}

/// sudo's question for the password, which cannot be predicted.
fn question(nonce: &str) -> String {
    format!("[quorate {nonce}] password: ")
}

/// POSIX: a name consists of letters, digits and underscores, and does not start with a digit.
pub(super) fn is_variable(name: &str) -> bool {
    let mut chars = name.chars();
    chars.next().is_some_and(|c| c.is_ascii_alphabetic() || c == '_')
        && chars.all(|c| c.is_ascii_alphanumeric() || c == '_')
}
