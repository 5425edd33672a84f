//! The lines of an authorized_keys file (sshd(8)).

/// The types of keys that OpenSSH knows.
const TYPES: [&str; 23] = [
    "ecdsa-sha2-nistp256",
    "ecdsa-sha2-nistp256-cert-v01@openssh.com",
    "ecdsa-sha2-nistp384",
    "ecdsa-sha2-nistp384-cert-v01@openssh.com",
    "ecdsa-sha2-nistp521",
    "ecdsa-sha2-nistp521-cert-v01@openssh.com",
    "rsa-sha2-256",
    "rsa-sha2-256-cert-v01@openssh.com",
    "rsa-sha2-512",
    "rsa-sha2-512-cert-v01@openssh.com",
    "sk-ecdsa-sha2-nistp256@openssh.com",
    "sk-ecdsa-sha2-nistp256-cert-v01@openssh.com",
    "sk-ssh-ed25519@openssh.com",
    "sk-ssh-ed25519-cert-v01@openssh.com",
    "ssh-dss",
    "ssh-dss-cert-v01@openssh.com",
    "ssh-ed25519",
    "ssh-ed25519-cert-v01@openssh.com",
    "ssh-rsa",
    "ssh-rsa-cert-v01@openssh.com",
    "ssh-xmss@openssh.com",
    "ssh-xmss-cert-v01@openssh.com",
    "webauthn-sk-ecdsa-sha2-nistp256@openssh.com",
];

/// A key with its options and comment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Key {
    /// The key itself, in Base64.
    key: String,
    kind: String,
    pub(super) options: Vec<String>,
    pub(super) comment: String,
}

impl Key {
    /// Reads a line; none if it has no key.
    pub(super) fn read(line: &str) -> Option<Self> {
        let line = line.replace(r"\#", "#");
        let words: Vec<&str> = line.split_whitespace().collect();
        let at = words.iter().position(|word| TYPES.contains(word)).filter(|_| words.first() != Some(&"#"))?;
        let (before, rest) = words.split_at_checked(at)?;
        let [kind, key, comment @ ..] = rest else { return None };
        Some(Self {
            key: (*key).to_owned(),
            kind: (*kind).to_owned(),
            options: options(&before.join(" ")),
            comment: comment.join(" "),
        })
    }

    /// Whether both lines say the same; the order of the options does not count.
    fn agrees(&self, other: &Self) -> bool {
        let sorted = |key: &Self| {
            let mut options = key.options.clone();
            options.sort();
            options
        };
        self.kind == other.kind && self.comment == other.comment && sorted(self) == sorted(other)
    }
}

/// Splits options at the commas outside quotes.
pub(super) fn options(text: &str) -> Vec<String> {
    let mut all = vec![String::new()];
    let mut quote = None;
    for c in text.chars() {
        match quote {
            None if c == ',' => {
                all.push(String::new());
                continue;
            }
            None if matches!(c, '"' | '\'') => quote = Some(c),
            Some(open) if open == c => quote = None,
            _ => {}
        }
        if let Some(last) = all.last_mut() {
            last.push(c);
        }
    }
    all.retain(|option| !option.is_empty());
    all
}

/// A line of the file, with its place in it.
#[derive(Debug)]
enum Line {
    Key(Key),
    /// A comment, an empty line, or something unknown, which stays as it is.
    Other(String),
}

/// A whole file. As in Ansible, a key or another line that is there twice counts once, and stays at its last place.
#[derive(Debug)]
pub(super) struct Keys {
    lines: Vec<Line>,
}

impl Keys {
    pub(super) fn read(text: &str) -> Self {
        let mut keys = Self { lines: Vec::new() };
        for line in text.split_inclusive('\n') {
            match Key::read(line) {
                Some(key) => {
                    keys.take(&key.key);
                    keys.lines.push(Line::Key(key));
                }
                None => {
                    keys.lines.retain(|other| !matches!(other, Line::Other(text) if text == line));
                    keys.lines.push(Line::Other(line.to_owned()));
                }
            }
        }
        keys
    }

    /// Removes the key, and returns it if it was there.
    fn take(&mut self, key: &str) -> Option<Key> {
        let at = self.lines.iter().position(|line| matches!(line, Line::Key(there) if there.key == key))?;
        match self.lines.remove(at) {
            Line::Key(key) => Some(key),
            Line::Other(_) => None,
        }
    }

    fn find(&self, key: &str) -> Option<&Key> {
        self.lines.iter().find_map(|line| match line {
            Line::Key(there) if there.key == key => Some(there),
            _ => None,
        })
    }

    /// Adds or removes these keys, and with `exclusive` removes everything else. Returns whether anything is different now.
    pub(super) fn apply(&mut self, wanted: Vec<Key>, present: bool, exclusive: bool) -> bool {
        let mut changed = false;
        let names: Vec<String> = wanted.iter().map(|key| key.key.clone()).collect();
        for key in wanted {
            if !present {
                changed |= self.take(&key.key).is_some();
            } else if !self.find(&key.key).is_some_and(|there| there.agrees(&key)) {
                self.take(&key.key);
                self.lines.push(Line::Key(key));
                changed = true;
            }
        }
        if exclusive {
            let before = self.lines.len();
            self.lines.retain(|line| matches!(line, Line::Key(key) if names.contains(&key.key)));
            changed |= self.lines.len() != before;
        }
        changed
    }

    pub(super) fn to_text(&self) -> String {
        let mut text = String::new();
        for line in &self.lines {
            match line {
                Line::Other(line) => text.push_str(line),
                Line::Key(key) => {
                    if !key.options.is_empty() {
                        text.push_str(&format!("{} ", key.options.join(",")));
                    }
                    text.push_str(&format!("{} {} {}\n", key.kind, key.key, key.comment));
                }
            }
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_with_commas_and_spaces_stay_whole() {
        let key = Key::read(r#"from="10.0.0.1,10.0.0.2",no-pty,command="a b" ssh-rsa AAAA of ann"#).unwrap();
        assert_eq!(key.options, [r#"from="10.0.0.1,10.0.0.2""#, "no-pty", r#"command="a b""#]);
        assert_eq!((key.kind.as_str(), key.key.as_str(), key.comment.as_str()), ("ssh-rsa", "AAAA", "of ann"));
        assert_eq!(Key::read("# ssh-rsa AAAA"), None);
        assert_eq!(Key::read("ssh-rsa"), None);
    }
}
