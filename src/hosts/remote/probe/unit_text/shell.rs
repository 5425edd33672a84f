//! Reads the command inside `sh -c "…"`, if the shell does no more than start it. The unit of RHEL's package has this form.

use super::super::expansion::pieces;
use super::{ServiceText, WordPlace};
use crate::remote::shell::is_variable;

impl ServiceText {
    /// Whether a shell passes this word on as it is, with or without quotes.
    #[doc(hidden)]
    pub fn is_literal(word: &str) -> bool {
        !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_=./:,@+".contains(c))
    }

    /// Returns the words before the program, and the service as if it started the program directly. The text of the shell must consist of assignments,
    /// an optional `exec`, and a program with literal words, in which systemd may expand `${NAME}`.
    #[doc(hidden)]
    pub fn inside_shell(&self) -> Option<(Vec<String>, Self)> {
        let ([shell, option, text], [.., place]) = (self.command().ok()?, self.command_places()) else { return None };
        if !matches!(shell.rsplit('/').next()?, "sh" | "bash" | "dash")
            || option != "-c"
            || text.contains([';', '&', '|'])
        {
            return None;
        }
        let all = pieces(text).certain().ok()?;
        let is_prefix = |word: &str| word == "exec" || word.split_once('=').is_some_and(|(name, _)| is_variable(name));
        let (before, command) = all.split_at(all.iter().position(|piece| !is_prefix(&piece.text))?);
        let (mut words, mut places) = (Vec::new(), Vec::new());
        for piece in command {
            let bytes = place.bytes.get(piece.at.clone())?;
            let word = bytes.first()?.start..bytes.last()?.end;
            // Quotes of the unit's file that open or close inside a word would be lost with the word.
            let is_whole = bytes.iter().zip(bytes.iter().skip(1)).all(|(one, next)| next.start <= one.end);
            if !is_whole || !Self::is_literal(&piece.text.replace("${", "").replace('}', "")) {
                return None;
            }
            places.push(WordPlace { word, bytes: Vec::new(), ..place.clone() });
            words.push(piece.text.clone());
        }
        let before = std::iter::once(shell).chain(before.iter().map(|piece| &piece.text)).cloned().collect();
        Some((
            before,
            Self { starts: vec![(words, places)], shell_places: Some(self.command_places().to_vec()), ..self.clone() },
        ))
    }
}
