//! Answers the questions of a login: the password goes only to a question for it, and the operator answers all others.

use secrecy::SecretString;

use super::hop::Hop;
use super::key_file::{Ask, KeyRing};

/// A question for the password has one of these, in lower case: the words of PAM in some languages, and that of SSSD.
const PASSWORD: &[&str] = &[
    "password",
    "passwort",
    "mot de passe",
    "contraseña",
    "senha",
    "wachtwoord",
    "hasło",
    "пароль",
    "パスワード",
    "密码",
    "first factor",
];

/// A question with one of these words is for a one-time code, or belongs to a change of the password.
const OTHER: &[&str] = &[
    "code", "current", "new", "oath", "old", "one-time", "otp", "passcode", "pin", "time", "token", "totp", "yubikey",
];

/// The most characters of a question that are shown.
const SHOWN: usize = 200;

/// The questions of one login.
pub(super) struct Questions<'a> {
    hop: &'a Hop,
    ring: &'a KeyRing,
    ask: Option<&'a Ask>,
    /// Whether there is a password, or may be one from the operator, that was not sent yet.
    has_password: bool,
}

impl<'a> Questions<'a> {
    pub(super) fn new(hop: &'a Hop, ring: &'a KeyRing, ask: Option<&'a Ask>) -> Self {
        Self { hop, ring, ask, has_password: hop.password.is_some() || (hop.is_jump && ask.is_some()) }
    }

    /// Whether there is a password that was not sent yet.
    pub(super) const fn has_password(&self) -> bool {
        self.has_password
    }

    /// Returns the password, once.
    pub(super) async fn take_password(&mut self) -> Option<SecretString> {
        std::mem::take(&mut self.has_password).then_some(())?;
        if self.hop.is_jump {
            self.ring.password(self.ask, self.hop.endpoint()).await
        } else {
            self.hop.password.clone()
        }
    }

    /// Returns the answer to a question; `is_hidden` is whether the host wants it typed without an echo.
    ///
    /// # Errors
    /// Why there is no answer.
    pub(super) async fn answer(&mut self, question: &str, is_hidden: bool) -> Result<SecretString, String> {
        let words: Vec<&str> = question.split(|c: char| c.is_whitespace() || c.is_control()).collect();
        let shown: String = words.join(" ").trim().chars().take(SHOWN).collect();
        if is_hidden && (self.hop.password.is_some() || self.hop.is_jump) && is_for_password(question, self.hop) {
            return self
                .take_password()
                .await
                .ok_or_else(|| format!("the host asks `{shown}`, and no password is left to send"));
        }
        let typed = self.ring.ask(self.ask, format!("{}@{} asks: {shown} ", self.hop.user, self.hop.label)).await;
        typed.ok_or_else(|| {
            let hint = if self.has_password && !self.hop.is_jump {
                "; if it means the password, set ansible_sshpass_prompt"
            } else {
                ""
            };
            format!("the host asks `{shown}`, and there is no terminal to ask you on{hint}")
        })
    }
}

fn is_for_password(question: &str, hop: &Hop) -> bool {
    hop.password_prompt.as_deref().map_or_else(|| is_usual(question, &hop.user), |part| question.contains(part))
}

/// Whether this is a usual question for the password of the user.
fn is_usual(question: &str, user: &str) -> bool {
    let (question, user) = (question.to_lowercase(), user.to_lowercase());
    let words = question.split_whitespace().map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()));
    let words: Vec<&str> = words.filter(|word| !word.contains('@') && word.trim_end_matches("'s") != user).collect();
    let is_other = words.iter().flat_map(|word| word.split(['+', '/', '&'])).any(|word| OTHER.contains(&word));
    let text = words.join(" ");
    !is_other && PASSWORD.iter().any(|word| text.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_question_for_the_password_gets_it() {
        for question in [
            "Password: ",
            "(code@new.example) Password:",
            "Password for code@EXAMPLE.ORG: ",
            "code's Password: ",
            "Passwort: ",
            "First Factor: ",
        ] {
            assert!(is_usual(question, "code"), "{question}");
        }
        for question in [
            "Verification code: ",
            "One-time password (OATH) for `ops': ",
            "Password & verification code: ",
            "Password+OTP:",
            "Second Factor: ",
            "(current) UNIX password: ",
            "New password: ",
            "(ops@passwords.example) Token:",
            "",
        ] {
            assert!(!is_usual(question, "ops"), "{question}");
        }
    }
}
