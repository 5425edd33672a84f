//! The login for a cluster with authentication: a name and a password, and the tokens that its members issued for them.
//!
//! A member gets credentials only if it requires them. All of them stay in memory: passwords and tokens are never written to a disk, an argument or
//! an event. But members of 3.0 to 3.2 write the password of every login to their own log, for quorate as for any client (3.0.17, 3.1.20 and 3.2.32
//! seen in the lab 2026-11-27; 3.3.27 and later do not).

use std::collections::HashMap;
use std::future::Future;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::{Mutex, MutexGuard};
use secrecy::{ExposeSecret, SecretString};
use serde_json::{Value, json};

use crate::events::Fault;
use crate::remote::HttpResponse;
use crate::{Failure, Fleet, etcd_rules};

use super::ClientError;

/// The variables that set the user and the password.
const USER: &str = "etcd_user";
const PASSWORD: &str = "etcd_password";
/// The user who has all permissions in every version: the name is built into etcd.
const ROOT: &str = "root";

/// Why a member rejects our login.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Stranger {
    /// No password is set.
    #[error(
        "the cluster requires a user name and a password, but none is set\n\
         set etcd_user (default: root) and etcd_password in the inventory or a file for -e @FILE, or use \
         --etcd-password-file"
    )]
    NoPassword,
    /// The password is wrong.
    #[error(
        "the cluster rejects the user `{user}` with the given password; quorate does not retry it in this run\n\
         check etcd_user, and etcd_password or --etcd-password-file"
    )]
    Wrong {
        /// The user.
        user: String,
    },
    /// The password is right, but the user lacks permissions.
    #[error(
        "the user `{user}` lacks permission: {said}\nquorate needs a user with the role root in etcd: set etcd_user \
         and etcd_password"
    )]
    Rights {
        /// The user.
        user: String,
        /// What the member said.
        said: String,
    },
    /// The member does not answer clients that show such a certificate.
    #[error(
        "with auth on, etcd 3.4 and later do not answer clients whose certificate has a common name\n\
         provide a certificate without one (etcd_client_cert and etcd_client_key), or give the members a listener \
         without TLS: --listen-client-http-urls (with `client-crl-file` only from 3.5.32 and 3.6.13 on: earlier \
         releases then accept revoked certificates)"
    )]
    CommonName,
}

/// What all logins of a run share.
#[derive(Default)]
struct Known {
    /// Tokens, by the address of the member.
    tokens: Mutex<HashMap<String, SecretString>>,
    /// Members that require name and password with each request of the v2 API.
    asking: Mutex<Vec<String>>,
    /// Wrong names and passwords, by cluster.
    wrong: Mutex<Vec<(u64, String, SecretString)>>,
    /// Allows one login at a time, so that a wrong password is tried only once, and five simultaneous requests share one token.
    turn: tokio::sync::Mutex<()>,
}

fn locked<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock()
}

/// The login for one cluster.
#[derive(Clone)]
pub(crate) struct Login {
    user: String,
    password: Option<SecretString>,
    cluster: u64,
    known: Arc<Known>,
}

impl Login {
    /// Reads the login from a host's variables, or from the operator's options. A password that is wrong for a cluster is not tried there again.
    pub(crate) fn of(fleet: &dyn Fleet, host: &str, cluster: u64) -> Result<Self, Failure> {
        let user = match fleet.var(host, USER) {
            None | Some(Value::Null) => ROOT.to_owned(),
            // In basic authentication the name ends at the first colon (RFC 7617), and the same applies to etcdctl.
            Some(Value::String(user)) if !user.is_empty() && !user.contains(':') => user,
            Some(_) => {
                let what = format!("{USER}: expected the name of a user without a colon");
                return Err(Failure::on(Fault::Input, host, what));
            }
        };
        let password = fleet.secret(host, PASSWORD).filter(|password| !password.expose_secret().is_empty());
        Ok(Self { user, password, cluster, known: fleet.kept().of::<Known>() })
    }

    /// Whether this member has required a login.
    pub(crate) fn asked(&self, member: &str) -> bool {
        locked(&self.known.tokens).contains_key(member)
            || locked(&self.known.asking).iter().any(|known| known == member)
    }

    /// Returns name and password in the form that etcdctl reads from `ETCDCTL_USER`; `None` without a password.
    pub(crate) fn for_etcdctl(&self) -> Option<SecretString> {
        let password = self.password.as_ref()?;
        Some(SecretString::from(format!("{}:{}", self.user, password.expose_secret())))
    }

    /// Returns the member's token, if it has issued one.
    pub(crate) fn token(&self, member: &str) -> Option<SecretString> {
        locked(&self.known.tokens).get(member).cloned()
    }

    /// Returns the header for the v2 API, if the member requires it.
    pub(crate) fn basic(&self, member: &str) -> Option<SecretString> {
        if !locked(&self.known.asking).iter().any(|known| known == member) {
            return None;
        }
        let pair = format!("{}:{}", self.user, self.may_try().ok()?.expose_secret());
        Some(SecretString::from(format!("Basic {}", STANDARD.encode(pair))))
    }

    /// Records that the member requires name and password. Until the returned guard is dropped, no other request tries them.
    pub(crate) async fn introduce(&self, member: &str) -> Result<tokio::sync::MutexGuard<'_, ()>, Stranger> {
        let turn = self.known.turn.lock().await;
        self.may_try()?;
        locked(&self.known.asking).push(member.to_owned());
        Ok(turn)
    }

    /// Records that the member rejected name and password: the v2 API does not say whether they are wrong or lack permission.
    pub(crate) fn was_wrong(&self) -> Stranger {
        if let Some(password) = &self.password {
            locked(&self.known.wrong).push((self.cluster, self.user.clone(), password.clone()));
        }
        Stranger::Wrong { user: self.user.clone() }
    }

    /// Returns the error for a user without permission.
    pub(crate) fn lacks(&self, said: String) -> Stranger {
        Stranger::Rights { user: self.user.clone(), said }
    }

    fn may_try(&self) -> Result<&SecretString, Stranger> {
        let password = self.password.as_ref().ok_or(Stranger::NoPassword)?;
        let is_this = |(cluster, user, tried): &(u64, String, SecretString)| {
            (*cluster, user) == (self.cluster, &self.user) && tried.expose_secret() == password.expose_secret()
        };
        if locked(&self.known.wrong).iter().any(is_this) {
            return Err(Stranger::Wrong { user: self.user.clone() });
        }
        Ok(password)
    }

    /// Gets a new token in place of the one that the member rejected; `authenticate` sends the given request body.
    pub(crate) async fn renew<Sent>(
        &self,
        member: &str,
        asked_with: Option<&SecretString>,
        authenticate: impl FnOnce(Vec<u8>) -> Sent,
    ) -> Result<SecretString, ClientError>
    where
        Sent: Future<Output = Result<HttpResponse, ClientError>>,
    {
        let _turn = self.known.turn.lock().await;
        // Another request to the same member has already renewed the token.
        if let Some(token) = self.token(member)
            && asked_with.is_none_or(|old| old.expose_secret() != token.expose_secret())
        {
            return Ok(token);
        }
        let password = self.may_try()?;
        let body = json!({ "name": self.user, "password": password.expose_secret() });
        let answer = authenticate(body.to_string().into_bytes()).await?;
        match etcd_rules::login(answer.status, &answer.body) {
            etcd_rules::Login::Token(token) => {
                let token = SecretString::from(token);
                locked(&self.known.tokens).insert(member.to_owned(), token.clone());
                Ok(token)
            }
            etcd_rules::Login::Wrong => Err(self.was_wrong().into()),
            etcd_rules::Login::OtherCertificate => Err(Stranger::CommonName.into()),
            etcd_rules::Login::Unknown(said) => Err(ClientError::NoToken(said)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn login(password: Option<&str>, known: &Arc<Known>) -> Login {
        let password = password.map(SecretString::from);
        Login { user: ROOT.to_owned(), password, cluster: 7, known: Arc::clone(known) }
    }

    fn answer(status: u16, body: &str) -> Result<HttpResponse, ClientError> {
        Ok(HttpResponse { status, headers: Vec::new(), body: body.as_bytes().to_vec() })
    }

    const WRONG: &str = r#"{"error":"etcdserver: authentication failed, invalid user ID or password","code":3}"#;

    #[tokio::test]
    async fn a_wrong_password_is_tried_once_in_a_cluster() {
        let known = Arc::default();
        let of = login(Some("wrong"), &known);
        let first = of.renew("h1", None, |_| async { answer(400, WRONG) }).await;
        assert!(matches!(first, Err(ClientError::Stranger(Stranger::Wrong { .. }))));
        let again = |_: Vec<u8>| async { unreachable!("it was tried") };
        let second = login(Some("wrong"), &known).renew("h2", None, again).await;
        assert!(matches!(second, Err(ClientError::Stranger(Stranger::Wrong { .. }))));
        // A different password may be tried, and so may a different cluster.
        let given = |_: Vec<u8>| async { answer(200, r#"{"token":"t.1"}"#) };
        assert!(login(Some("right"), &known).renew("h2", None, given).await.is_ok());
        assert!(Login { cluster: 8, ..of }.renew("h3", None, given).await.is_ok());
    }

    #[tokio::test]
    async fn a_token_is_renewed_once_for_all_waiting_requests() {
        let known = Arc::default();
        let of = login(Some("right"), &known);
        let first = of.renew("h1", None, |_| async { answer(200, r#"{"token":"t.1"}"#) }).await.unwrap();
        // This request was rejected without a token, before the first token was issued.
        let same = of.renew("h1", None, |_| async { unreachable!("there is one") }).await.unwrap();
        assert_eq!(same.expose_secret(), "t.1");
        let next = of.renew("h1", Some(&first), |_| async { answer(200, r#"{"token":"t.2"}"#) }).await.unwrap();
        assert_eq!(next.expose_secret(), "t.2");
        assert!(of.token("h2").is_none(), "a member has its own");
    }

    #[tokio::test]
    async fn without_a_password_nothing_is_sent() {
        let known = Arc::default();
        let none = login(None, &known).renew("h1", None, |_| async { unreachable!("nothing to send") }).await;
        let Err(error) = none else { panic!("a token") };
        assert!(error.to_string().contains("etcd_password") && error.to_string().contains("--etcd-password-file"));
        assert!(matches!(login(None, &known).introduce("h1").await, Err(Stranger::NoPassword)));
    }

    #[tokio::test]
    async fn name_and_password_are_sent_only_on_request() {
        let known = Arc::default();
        let of = login(Some("pass word"), &known);
        assert!(of.basic("h1").is_none() && !of.asked("h1"));
        drop(of.introduce("h1").await.unwrap());
        assert_eq!(of.basic("h1").unwrap().expose_secret(), "Basic cm9vdDpwYXNzIHdvcmQ=");
        assert!(of.basic("h2").is_none() && of.asked("h1"));
        of.was_wrong();
        assert!(of.basic("h1").is_none() && of.introduce("h2").await.is_err());
    }
}
