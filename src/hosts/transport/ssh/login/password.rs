//! Login with the password, which is sent to the host at most once, and with answers to the host's questions.

use russh::client::{AuthResult, KeyboardInteractiveAuthResponse as Response, Prompt};
use secrecy::ExposeSecret as _;

use super::{Login, Said};
use crate::transport::session::ConnectError;

/// The maximum number of keyboard-interactive rounds: PAM asks for the password and a code, and some messages come without a question.
const ROUNDS: usize = 8;

/// The maximum number of questions in one round.
const QUESTIONS: usize = 4;

impl Login<'_, '_> {
    /// Sends the password with the `password` method.
    pub(super) async fn password(&mut self) -> Result<Said, ConnectError> {
        let Some(password) = self.questions.take_password().await else { return Ok(Said::No) };
        let result = self.handle.authenticate_password(self.hop.user.clone(), password.expose_secret()).await;
        let result = result.map_err(|e| self.unreachable(&e))?;
        Ok(self.tell(&result, "password"))
    }

    /// Answers the host's questions, if there is a password to send or the host requires a second factor.
    pub(super) async fn keyboard(&mut self) -> Result<Said, ConnectError> {
        if !self.questions.has_password() && !self.is_halfway {
            return Ok(Said::No);
        }
        let mut response = self.handle.authenticate_keyboard_interactive_start(self.hop.user.clone(), None).await;
        for _ in 0..ROUNDS {
            let prompts = match response.map_err(|e| self.unreachable(&e))? {
                Response::Success => return Ok(Said::In),
                Response::Failure { remaining_methods, partial_success } => {
                    let result = AuthResult::Failure { remaining_methods, partial_success };
                    return Ok(self.tell(&result, "keyboard-interactive"));
                }
                Response::InfoRequest { prompts, .. } => prompts,
            };
            match self.answers(&prompts).await {
                Ok(answers) => response = self.handle.authenticate_keyboard_interactive_respond(answers).await,
                Err(why) => return Ok(self.give_up(&why)),
            }
        }
        Ok(self.give_up(&format!("not finished after {ROUNDS} rounds")))
    }

    async fn answers(&mut self, prompts: &[Prompt]) -> Result<Vec<String>, String> {
        if prompts.len() > QUESTIONS {
            return Err(format!("the host asks {} questions at once", prompts.len()));
        }
        let mut answers = Vec::new();
        for prompt in prompts {
            answers.push(self.questions.answer(&prompt.prompt, !prompt.echo).await?.expose_secret().to_owned());
        }
        Ok(answers)
    }

    /// Leaves a question unanswered: a wrong answer could lock the account.
    fn give_up(&mut self, why: &str) -> Said {
        self.is_stuck = true;
        self.skip(format!("keyboard-interactive: {why}"))
    }
}
