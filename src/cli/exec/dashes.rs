//! `quorate exec all uptime`: finds the command on a line without `--`.

use std::ffi::OsString;

use clap::{Command, CommandFactory as _};

use crate::cli::arguments::Cli;
use crate::cli::words::OptionWord;

/// The options that cannot be used together with a command, so that `uname -a` and `free -m` have only one meaning.
const NOT_WITH_A_COMMAND: [&str; 2] = ["module", "arguments"];

/// The options that are quorate's only before the command, so that `ls -l` and `ps -o pid` need no `--`.
const ONLY_BEFORE_A_COMMAND: [&str; 17] = [
    "background",
    "become_method",
    "connection",
    "diff",
    "flush_cache",
    "limit",
    "list_hosts",
    "module_path",
    "one_line",
    "playbook_dir",
    "poll",
    "scp_extra_args",
    "sftp_extra_args",
    "ssh_common_args",
    "ssh_extra_args",
    "task_timeout",
    "tree",
];

/// The number of words in `quorate exec`.
const START: usize = 2;

/// Returns the command line with `--` before the command of `exec`. Any other line stays as it is.
///
/// # Errors
/// When a word after the start of the command may also be meant for quorate.
pub(in crate::cli) fn inserted(mut line: Vec<OsString>) -> Result<Vec<OsString>, String> {
    if line.get(1).is_none_or(|word| word != "exec") {
        return Ok(line);
    }
    let Some(mut exec) = Cli::command().find_subcommand("exec").cloned() else { return Ok(line) };
    exec.build();
    let words: Vec<String> = line.iter().skip(START).map(|word| word.to_string_lossy().into_owned()).collect();
    let Some(start) = start_of_command(&exec, &words) else { return Ok(line) };
    let (own, command) = words.split_at(start);
    let anywhere = exec.get_arguments().filter(|option| !ONLY_BEFORE_A_COMMAND.contains(&option.get_id().as_str()));
    let exec = Command::new("exec").args(anywhere.cloned());
    match command.iter().find(|word| is_ambiguous(&exec, word)) {
        Some(word) => Err(ambiguity(&exec, own, command, word)),
        None => {
            line.insert(START + start, "--".into());
            Ok(line)
        }
    }
}

/// Returns the position of the first word after the pattern that is neither an option nor an option's value. `None` if `--` or an unknown option
/// comes first.
fn start_of_command(exec: &Command, words: &[String]) -> Option<usize> {
    let mut has_pattern = false;
    let mut words = words.iter().enumerate();
    while let Some((at, word)) = words.next() {
        if word.starts_with('-') {
            if OptionWord::of(exec, word)?.takes_next() {
                words.next();
            }
        } else if std::mem::replace(&mut has_pattern, true) {
            return Some(at);
        }
    }
    None
}

fn is_ambiguous(exec: &Command, word: &str) -> bool {
    // A command must not run on more hosts than the operator meant.
    word == "--" || word.split('=').next() == Some("--limit") || own_option(exec, word).is_some()
}

fn own_option<'a>(exec: &'a Command, word: &'a str) -> Option<OptionWord<'a>> {
    OptionWord::of(exec, word).filter(|word| !NOT_WITH_A_COMMAND.contains(&word.option.get_id().as_str()))
}

/// Returns the message about an ambiguous word, with a line for each of its meanings.
fn ambiguity(exec: &Command, own: &[String], command: &[String], word: &str) -> String {
    let program = command.first().map(String::as_str).unwrap_or_default();
    let for_quorate = match (own_option(exec, word), word) {
        (Some(_), _) => with_options_first(exec, own, command),
        (None, "--") => "write the hosts as one pattern, such as `web,db`, and the whole command after `--`".to_owned(),
        (None, _) => "put `--limit` before the command".to_owned(),
    };
    format!(
        "`{word}` may be meant for quorate or for `{program}`; nothing was run\n  \
         for {program}: {}\n  for quorate: {for_quorate}",
        shown(own, command)
    )
}

/// Returns the line with all of quorate's options moved before the command.
fn with_options_first(exec: &Command, own: &[String], command: &[String]) -> String {
    let (mut own, mut rest) = (own.to_vec(), Vec::new());
    let mut words = command.iter();
    while let Some(word) = words.next() {
        match own_option(exec, word) {
            Some(option) => {
                own.push(word.clone());
                own.extend(option.takes_next().then(|| words.next().map_or("VALUE", String::as_str).to_owned()));
            }
            None => rest.push(word.clone()),
        }
    }
    shown(&own, &rest)
}

/// Returns a command line as it is typed in a shell.
fn shown(own: &[String], command: &[String]) -> String {
    let words = own.iter().map(String::as_str).chain(["--"]).chain(command.iter().map(String::as_str));
    format!("quorate exec {}", shlex::try_join(words).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(line: &str) -> Result<String, String> {
        let words = inserted(format!("quorate {line}").split(' ').map(OsString::from).collect())?;
        Ok(words[1..].join(" ".as_ref()).into_string().unwrap())
    }

    #[test]
    fn the_command_starts_at_the_first_word_after_the_pattern() {
        for wanted in [
            "exec all -- uptime",
            "exec all -- uname -r",
            "exec all -- uname -a",
            "exec all -- free -m",
            "exec all -- ls -la /tmp",
            "exec all -l n1 -o -- ps -o pid -c",
            "exec all -- systemctl status etcd --no-pager",
            "exec all -i inv -- uptime",
            "exec -bi inv all -vv -- uptime -p",
            "exec -iinv --timeout 5 --user=ops all --shell -- uptime",
        ] {
            assert_eq!(read(&wanted.replace(" -- ", " ")).as_deref(), Ok(wanted));
        }
    }

    #[test]
    fn other_lines_stay_as_they_are() {
        for line in [
            "exec all -i inv -- df -h -- x",
            "exec all -m ping -i inv",
            "exec all -a uptime",
            "exec all --unknown x uptime",
            "exec all",
            "run exec a.yml b.yml",
        ] {
            assert_eq!(read(line).as_deref(), Ok(line));
        }
    }

    #[test]
    fn a_word_with_two_meanings_is_refused() {
        for words in ["-h", "--help", "-C", "--check", "-bv", "-ef", "--timeout=5", "--limit n1", "-- uptime"] {
            assert!(read(&format!("exec all reboot {words}")).is_err(), "{words}");
        }
        let wanted = "`-i` may be meant for quorate or for `uname`; nothing was run\n  \
            for uname: quorate exec all -- uname -i inv -r -b\n  for quorate: quorate exec all -i inv -b -- uname -r";
        assert_eq!(read("exec all uname -i inv -r -b").unwrap_err(), wanted);
    }
}
