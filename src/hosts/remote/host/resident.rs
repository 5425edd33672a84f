//! Runs a command through the resident loader of a host, if there is one for the user we act as.

use secrecy::ExposeSecret as _;
use sha2::{Digest as _, Sha256};

use crate::remote::RemoteHost;
use crate::remote::shell::{self, Program};
use crate::remote::sink::hex;
use crate::transport::{ExecError, Marks, Output, Resident, Turn, Unanswered};

impl RemoteHost {
    /// Runs the program through the resident loader, and starts a loader where one is allowed. `None` means that the program must run alone; nothing
    /// was done then. An operator's command, which has no `input`, may leave something behind.
    ///
    /// # Errors
    /// When the program's end was not seen.
    pub(super) async fn ask_resident(
        &self,
        program: &Program<'_>,
        input: Option<&[u8]>,
        nonce: &str,
        caps: [usize; 2],
    ) -> Option<Result<Output, ExecError>> {
        let residents = self.session.residents()?;
        if input.is_none() && !residents.take_operators() {
            return None;
        }
        if self.stays && !self.answers_su() {
            residents.allow_start(&self.acts_as());
        }
        let (turn, resident) = residents.turn_soon(&self.acts_as()).await?;
        let (mut resident, first) = match resident {
            Some(resident) => (resident, Vec::new()),
            None => self.begin_resident()?,
        };
        let marks = Marks { begin: format!("{nonce}-start\n"), end: format!("{nonce}-done ") };
        let text = match input {
            Some(input) => program.told(nonce, input, &mut resident.kept),
            None => {
                turn.takes_long();
                program.told_for_operator(nonce, &mut resident.kept)
            }
        };
        let is_new = !first.is_empty();
        let answer = resident.ask(&[first, text].concat(), &marks, caps, program.deadline).await;
        self.warn_if_logged(|mark| is_new && resident.began_with(mark));
        if input.is_none() && matches!(answer, Err(Unanswered::NotBegun)) {
            turn.declined();
            return None;
        }
        self.answered(answer, turn, resident)
    }

    fn begin_resident(&self) -> Option<(Resident, Vec<u8>)> {
        let framed = shell::resident(self.acting(), &shell::nonce()?);
        let session = std::sync::Arc::clone(&self.session);
        Some((Resident::begin(session, framed.command, framed.prompt), framed.text))
    }

    fn answered(
        &self,
        answer: Result<Output, Unanswered>,
        turn: Turn,
        resident: Resident,
    ) -> Option<Result<Output, ExecError>> {
        match answer {
            Ok(output) if resident.has_ended() => {
                self.linger(resident.into_lingering());
                Some(Ok(output))
            }
            Ok(output) => {
                turn.give_back(resident);
                Some(Ok(output))
            }
            // sudo or the login shell does not allow a resident loader, or it was killed: from now on each command runs alone, and reports what is
            // wrong.
            Err(Unanswered::NotBegun) => {
                turn.never_again();
                None
            }
            Err(Unanswered::Lost(error)) => Some(Err(error)),
        }
    }

    /// Notes that a command has run alone: the next one may start a resident loader.
    pub(super) fn note_run_alone(&self) {
        if let Some(residents) = self.session.residents() {
            residents.allow_start(&self.acts_as());
        }
    }

    /// A name for the user, the password and the program (as a hash): with another of them, the host is asked again.
    pub(in crate::remote) fn acts_as(&self) -> String {
        let Some(b) = &self.r#become else { return String::new() };
        let password = b.password.as_ref().map_or("", |secret| secret.expose_secret());
        let command = format!("{:?}", self.become_command);
        format!("{} {}", b.user, hex(&Sha256::new().chain_update(command).chain_update(password).finalize()))
    }
}
