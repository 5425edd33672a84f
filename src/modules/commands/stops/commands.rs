//! Splits a script into its simple commands. This is not a shell's parser: it takes any text, also that of another language, and never fails.

/// The word that marks the next one as the target of a redirection.
pub(super) const INTO: &str = ">";

#[derive(Default)]
struct Commands {
    all: Vec<Vec<String>>,
    words: Vec<String>,
    word: String,
}

impl Commands {
    fn end_word(&mut self) {
        if !self.word.is_empty() {
            self.words.push(std::mem::take(&mut self.word));
        }
    }

    fn end_command(&mut self) {
        self.end_word();
        if !self.words.is_empty() {
            self.all.push(std::mem::take(&mut self.words));
        }
    }
}

/// Returns the words of each command, without quotes and comments. Quotes count only within a line, so that an apostrophe in a here-document hides
/// nothing.
pub(super) fn split(text: &str) -> Vec<Vec<String>> {
    let mut found = Commands::default();
    for line in text.replace("\\\n", " ").lines() {
        let mut rest = line.chars();
        while let Some(c) = rest.next() {
            match c {
                '#' if found.word.is_empty() => break,
                '\\' => found.word.extend(rest.next()),
                '\'' | '"' => match rest.as_str().split_once(c) {
                    Some((quoted, after)) => {
                        found.word.push_str(quoted);
                        rest = after.chars();
                    }
                    None => found.end_command(),
                },
                '>' | '<' => {
                    if found.word.chars().all(|c| c.is_ascii_digit()) {
                        found.word.clear();
                    }
                    found.end_word();
                    rest = rest.as_str().trim_start_matches(['>', '<', '&']).chars();
                    found.words.extend((c == '>').then(|| INTO.to_owned()));
                }
                ';' | '&' | '|' | '(' | ')' | '`' => found.end_command(),
                // A list of Python, too.
                c if c.is_whitespace() || c == ',' || (c == '[' && rest.as_str().starts_with(['"', '\''])) => {
                    found.end_word();
                }
                ']' if !found.word.contains('[') => found.end_word(),
                c => found.word.push(c),
            }
        }
        found.end_command();
    }
    found.all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_found_between_operators_and_outside_of_comments() {
        let of = |text: &str| split(text).iter().map(|words| words.join("_")).collect::<Vec<_>>();
        assert_eq!(of("(sleep 3; reboot -f) 2>&1 >>/log & # kill"), ["sleep_3", "reboot_-f", ">_1_>_/log"]);
        assert_eq!(of("echo 'a; b' \\\n c\r\nit's\nhalt"), ["echo_a; b_c", "it", "s", "halt"]);
        assert_eq!(of("run(['pkill', \"etcd\"])"), ["run", "pkill_etcd"]);
    }
}
