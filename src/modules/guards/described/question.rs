//! Puts the description's question to a member: a command, or a request for a page.

use secrecy::SecretString;
use serde_json::{Value, json};

use crate::Failure;
use crate::commands::web::{Surroundings, Target, basic};
use crate::inventory::{Node, Problem};
use crate::remote::{HttpErrorKind, Probe, RemoteError, RemotePath, RunOptions, Scheme, Tls};
use crate::transport::ExecError;

use super::description::{Page, Question};
use super::member::Member;

/// A shell's exit code for a command that does not exist.
const NOT_FOUND: i32 = 127;
/// The longest answer that is read: status pages and lists of variables have some kilobytes.
const CAP: usize = 1024 * 1024;

/// What was sent to a member and must be in no message. A server may repeat it in its answer.
#[derive(Default)]
pub(super) struct Secrets(pub(super) Vec<String>);

impl Secrets {
    pub(super) fn hide(&self, text: &str) -> String {
        // Shorter ones would match everywhere.
        let mut secrets: Vec<&String> = self.0.iter().filter(|secret| secret.len() > 2).collect();
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        secrets.into_iter().fold(text.to_owned(), |text, secret| text.replace(secret, "********"))
    }
}

/// A member's answer, or why there is none.
type Answer = Result<Value, String>;

/// Adds `json` to an answer whose text is JSON.
fn with_json(mut answer: Value, text: &str) -> Value {
    if let (Some(fields), Ok(json)) = (answer.as_object_mut(), serde_json::from_str(text)) {
        fields.insert("json".to_owned(), json);
    }
    answer
}

impl Member<'_> {
    /// Asks the member.
    ///
    /// # Errors
    /// If the description does not fit the host.
    pub(super) async fn ask(&self, probe: &Probe, secrets: &mut Secrets) -> Result<Answer, Failure> {
        match &self.of.question {
            Question::Command(node) => self.run(probe, node).await,
            Question::Url(page) => self.fetch(probe, page, secrets).await,
        }
    }

    fn late_message(&self, who: &str) -> String {
        format!("{who} has not answered within {} s (`ask_timeout`)", self.of.ask_timeout.as_secs())
    }

    async fn run(&self, probe: &Probe, node: &Node) -> Result<Answer, Failure> {
        let line = self.command(node, &Value::Null)?;
        let options = RunOptions { deadline: Some(self.of.ask_timeout), cap: Some(CAP), ..RunOptions::default() };
        let ran = match probe.run_with(&["/bin/sh", "-c", &line], options).await {
            Ok(ran) => ran,
            Err(RemoteError::Exec(ExecError::Deadline { .. }) | RemoteError::Late { .. }) => {
                return Ok(Err(self.late_message("the command of `ask`")));
            }
            Err(error) => return Ok(Err(error.to_string())),
        };
        if ran.rc == NOT_FOUND {
            let text = format!("a command of `ask` is missing on this host: {}", ran.words());
            return Err(self.wrong(&Problem::new(&node.place, text)));
        }
        if ran.cut && !self.of.may_stop.is_empty() {
            // What speaks against a stop may be in the rest.
            return Ok(Err("the answer has more than 1 MiB; let `ask` print only the lines that matter".to_owned()));
        }
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end_matches('\n').to_owned();
        let stdout = text(&ran.stdout);
        let stderr = text(&ran.stderr);
        let lines: Vec<&str> = stdout.lines().collect();
        Ok(Ok(with_json(json!({ "rc": ran.rc, "stdout": stdout, "stdout_lines": lines, "stderr": stderr }), &stdout)))
    }

    async fn fetch(&self, probe: &Probe, page: &Page, secrets: &mut Secrets) -> Result<Answer, Failure> {
        let text = |node: &Node| self.text(node, &Value::Null);
        let url = text(&page.url)?;
        let target = Target::from_url(&url).map_err(|why| {
            if !url.contains("://") {
                return self.wrong(&Problem::new(&page.url.place, "`url` must start with http:// or https://"));
            }
            let hidden = "`url` is not valid; put a login with special characters into `user` and `password`";
            self.wrong(&Problem::new(&page.url.place, if url.contains('@') { hidden } else { &why }))
        })?;
        let mut request = target.request();
        (request.deadline, request.cap) = (self.of.ask_timeout, CAP);
        for (name, value) in &page.headers {
            request.headers.push((name.clone(), text(value)?.trim().to_owned()));
        }
        let login = match &page.user {
            Some(user) => Some((text(user)?, page.password.as_ref().map(text).transpose()?.unwrap_or_default())),
            None => target.login.clone(),
        };
        if let Some((user, password)) = login {
            if !request.headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("authorization")) {
                request.headers.push(("Authorization".to_owned(), basic(&user, &password)));
            }
            secrets.0.push(password);
        }
        for (_, value) in request.headers.iter().filter(|(name, _)| !name.eq_ignore_ascii_case("host")) {
            // A token follows a word such as `Bearer`.
            secrets.0.extend([value.clone(), value.rsplit(' ').next().unwrap_or_default().to_owned()]);
        }
        if request.scheme == Scheme::Https {
            match self.tls(probe, page).await {
                Ok(tls) => request.tls = Some(tls),
                // The run may be about to install the file.
                Err(failure) if failure.fault != crate::events::Fault::Input => return Ok(Err(failure.msg)),
                Err(failure) => return Err(failure),
            }
        }
        let url = target.shown.split('?').next().unwrap_or_default();
        Ok(match probe.http(request).await {
            Ok(response) => {
                let content = String::from_utf8_lossy(&response.body);
                Ok(with_json(json!({ "status": response.status, "content": content }), &content))
            }
            Err(error) => Err(match error.kind {
                HttpErrorKind::Refused => format!("nothing answers at {url}"),
                HttpErrorKind::Timeout => self.late_message(url),
                HttpErrorKind::Tls => {
                    format!("{url}: {}; check the name in `url`, `ca_file` and `cert_file`", error.text)
                }
                _ => format!("{url}: {}", error.text),
            }),
        })
    }

    async fn tls(&self, probe: &Probe, page: &Page) -> Result<Tls, Failure> {
        // A certificate that has signed itself is its own authority.
        let known_pem = self.file(probe, page.ca_file.as_ref()).await?;
        let ca_pem = match &known_pem {
            Some(pem) => pem.clone(),
            None => Surroundings::ask(probe, true).await?.authorities,
        };
        let cert_pem = self.file(probe, page.cert_file.as_ref()).await?;
        let key_pem = self.file(probe, page.key_file.as_ref()).await?.or_else(|| cert_pem.clone());
        let key_pem = key_pem.map(|key| SecretString::from(String::from_utf8_lossy(&key).into_owned()));
        Ok(Tls { ca_pem: Some(ca_pem), known_pem, cert_pem, key_pem, server_names: Vec::new() })
    }

    async fn file(&self, probe: &Probe, node: Option<&Node>) -> Result<Option<Vec<u8>>, Failure> {
        let Some(node) = node else { return Ok(None) };
        let path = RemotePath::from_absolute(self.text(node, &Value::Null)?.trim());
        let wrong =
            || self.wrong(&Problem::new(&node.place, "expected the absolute path of a file on the member's host"));
        Ok(Some(probe.read(&path.ok_or_else(wrong)?, CAP).await?))
    }
}
