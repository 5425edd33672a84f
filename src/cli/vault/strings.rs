//! `quorate vault encrypt_string`: texts become `!vault` values for a variables file.

use std::io::{IsTerminal as _, Read as _, Write as _, stderr, stdin};

use zeroize::Zeroizing;

use crate::cli::arguments::EncryptString;
use crate::cli::console;
use crate::inventory::VaultKey;

/// The indentation of the lines of an encrypted value.
const INDENT: &str = "          ";

/// A text to encrypt.
pub(super) struct Plain {
    text: Zeroizing<String>,
    /// The name of its variable.
    name: Option<String>,
    /// Where it came from, for the comment that tells several texts apart.
    origin: &'static str,
}

/// Returns the texts that the arguments name: typed, from standard input, and from the arguments themselves.
pub(super) fn texts(arguments: &EncryptString) -> Result<Vec<Plain>, String> {
    let given: Vec<&String> = arguments.texts.iter().filter(|text| *text != "-").collect();
    let asked_for = given.len() < arguments.texts.len() || arguments.stdin_name.is_some();
    let from_stdin = asked_for || (given.is_empty() && !arguments.prompt);
    if arguments.prompt && from_stdin {
        return Err("--prompt can't be used together with standard input".to_owned());
    }
    if arguments.name.len() > given.len().max(1) {
        return Err(format!("there are more names ({}) than texts", arguments.name.len()));
    }
    let mut all = Vec::new();
    // The names are those of the texts in the arguments; without any, the only text gets the only name.
    let name = arguments.name.first().filter(|_| given.is_empty()).cloned();
    if arguments.prompt {
        all.push(typed(name.clone(), arguments.show_input)?);
    }
    if from_stdin {
        if stdin().is_terminal() {
            console::say("Type the text; end it with Ctrl-D, twice if it does not end with a line feed.");
        }
        let mut text = Zeroizing::new(String::new());
        stdin().lock().read_to_string(&mut text).map_err(|error| format!("standard input: {error}"))?;
        all.push(Plain { text, name: arguments.stdin_name.clone().or(name), origin: "standard input" });
    }
    if !given.is_empty() {
        console::say("[WARNING]: other users of this machine can read arguments; use --prompt or standard input");
    }
    let mut names = arguments.name.iter();
    all.extend(given.into_iter().map(|text| Plain {
        text: Zeroizing::new(text.clone()),
        name: names.next().cloned(),
        origin: "the arguments",
    }));
    match all.iter().find(|plain| plain.text.is_empty()) {
        Some(empty) => Err(format!("the text from {} is empty", empty.origin)),
        None => Ok(all),
    }
}

/// Asks for a text, and for the name of its variable if there is none.
fn typed(name: Option<String>, shown: bool) -> Result<Plain, String> {
    let failed = |error: std::io::Error| format!("cannot ask for the text: {error}");
    let line = |prompt: &str| {
        stderr().write_all(prompt.as_bytes()).and_then(|()| stderr().flush())?;
        let mut line = String::new();
        stdin().read_line(&mut line).map(|_| Zeroizing::new(line.trim_end_matches(['\r', '\n']).to_owned()))
    };
    let name = match name {
        Some(name) => name,
        None => line("Variable name (enter for no name): ").map_err(failed)?.to_string(),
    };
    let text = if shown {
        line("String to encrypt: ")
    } else {
        rpassword::prompt_password("String to encrypt (hidden): ").map(Zeroizing::new)
    };
    let name = Some(name).filter(|name| !name.is_empty());
    Ok(Plain { text: text.map_err(failed)?, name, origin: "the terminal" })
}

/// Encrypts the texts; several are told apart by comments on standard error, so that standard output is YAML.
pub(super) fn encrypted(texts: &[Plain], key: &VaultKey) -> std::io::Result<String> {
    let mut yaml = String::new();
    for (at, plain) in texts.iter().enumerate() {
        let sealed = key.encrypt(plain.text.as_bytes(), key.id())?;
        if texts.len() > 1 {
            let name = plain.name.as_ref().map(|name| format!("{name}, ")).unwrap_or_default();
            console::say(&format!("# {name}text {} of {}, from {}", at + 1, texts.len(), plain.origin));
        }
        let name = plain.name.as_ref().map(|name| format!("{name}: ")).unwrap_or_default();
        yaml.push_str(&format!("{name}!vault |\n"));
        sealed.lines().for_each(|line| yaml.extend([INDENT, line, "\n"]));
    }
    Ok(yaml)
}
