//! Answers of a member to a client that is not logged in or lacks the rights.

use super::strict_json;

/// What a member demands before it handles a request; the request has had no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Asks {
    /// A login: the request had no token, or one that is unknown or older than the latest change to the users.
    Who,
    /// A user with more rights; holds the member's message.
    Rights(String),
    /// A certificate without a common name.
    OtherCertificate,
}

/// Errors for a missing or invalid token (etcd v3.5.35 api/v3rpc/rpctypes/error.go; 3.0 to 3.7 seen in the lab 2026-11-27). A simple token
/// is kept in each member's memory: it is lost when the member restarts, and expires 300 s after its last use.
const WHO: [&str; 3] = ["user name is empty", "invalid auth token", "revision of auth store is old"];
/// The error for a token whose user lacks the rights. 3.0 also gives it to requests without a token (3.0.17 seen in the lab 2026-11-27).
const DENIED: &str = "permission denied";
/// The error of 3.4 and later for a client certificate with a common name while auth is on: other
/// requests take their user from that name, and requests through the gateway do not (etcd v3.4.13 and v3.7.1 embed/serve.go; 3.4 to 3.7
/// seen in the lab 2026-11-27; 3.0 to 3.3 accept such certificates).
const COMMON_NAME: &str = "CommonName of client";
/// The error for a wrong name or password (etcd v3.5.35 api/v3rpc/rpctypes/error.go; 3.0 to 3.7 seen in the lab 2026-11-27).
const WRONG: &str = "authentication failed";

/// Returns the message of a gateway error: in `Error` with 3.0, `error` up to 3.5, `message` from 3.6 on.
fn words(body: &[u8]) -> Option<String> {
    let value = strict_json::parse(body).ok()?;
    let said = ["Error", "error", "message"].iter().find_map(|name| value.get(name)?.as_str())?;
    Some(said.chars().filter(|c| !c.is_control()).take(120).collect())
}

/// Returns what an answer of the gateway demands; `named` says whether the request had a token.
#[must_use]
pub fn asks(status: u16, body: &[u8], named: bool) -> Option<Asks> {
    if status < 400 {
        return None;
    }
    if String::from_utf8_lossy(body).trim_start().starts_with(COMMON_NAME) {
        return Some(Asks::OtherCertificate);
    }
    let said = words(body)?;
    // Without a token, gRPC takes the common name of the certificate as the user, who need not exist.
    if WHO.iter().any(|who| said.contains(who)) || (!named && said.contains("user name not found")) {
        return Some(Asks::Who);
    }
    let asks = if named { Asks::Rights(said.clone()) } else { Asks::Who };
    said.contains(DENIED).then_some(asks)
}

/// Whether an answer of the v2 API demands a login or more rights: it has the same status for a missing user, an unknown one, and one that
/// lacks the rights (2.1.1 and 2.3.8 seen in the lab 2026-11-27: 401 with "Insufficient credentials").
#[must_use]
pub fn v2_asks(status: u16) -> bool {
    status == 401
}

/// Whether the answer about a user shows one that exists and has the role `root`, to which etcd gives all rights.
#[must_use]
pub fn has_root(status: u16, body: &[u8]) -> bool {
    let roles = || strict_json::parse(body).ok()?.get("roles")?.as_array().cloned();
    status == 200 && roles().is_some_and(|roles| roles.iter().any(|role| role == "root"))
}

/// The outcome of a login at the gateway.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Login {
    /// The token.
    Token(String),
    /// The name or password is wrong.
    Wrong,
    /// The member first demands a certificate without a common name.
    OtherCertificate,
    /// Neither accepted nor refused; holds the answer.
    Unknown(String),
}

/// Parses the answer to `auth/authenticate`.
#[must_use]
pub fn login(status: u16, body: &[u8]) -> Login {
    let token = || strict_json::parse(body).ok()?.get("token")?.as_str().map(str::to_owned);
    if status == 200
        && let Some(token) = token().filter(|token| !token.is_empty() && !token.contains(char::is_control))
    {
        return Login::Token(token);
    }
    match asks(status, body, false) {
        Some(Asks::OtherCertificate) => Login::OtherCertificate,
        _ if words(body).is_some_and(|said| said.contains(WRONG)) => Login::Wrong,
        // The body of a 200 may hold a token, so it is not shown.
        _ if status == 200 => Login::Unknown("status 200 without a token".to_owned()),
        _ => Login::Unknown(format!("status {status}, `{}`", words(body).unwrap_or_default())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_login_is_needed_if_the_member_does_not_know_the_user_or_token() {
        for text in [
            r#"{"error":"etcdserver: user name is empty","message":"etcdserver: user name is empty","code":3}"#,
            r#"{"error":"etcdserver: invalid auth token","code":16}"#,
            r#"{"code":3,"message":"etcdserver: revision of auth store is old","details":[]}"#,
        ] {
            assert_eq!(asks(400, text.as_bytes(), true), Some(Asks::Who), "{text}");
        }
        assert_eq!(asks(200, br#"{"error":"etcdserver: user name is empty"}"#, true), None);
        assert_eq!(asks(503, br#"{"error":"etcdserver: no leader","code":14}"#, false), None);
    }

    #[test]
    fn permission_denied_needs_a_login_only_without_a_user() {
        let denied = br#"{"Error":"etcdserver: permission denied","Code":9}"#;
        assert_eq!(asks(412, denied, false), Some(Asks::Who));
        assert!(matches!(asks(412, denied, true), Some(Asks::Rights(said)) if said.contains("denied")));
    }

    #[test]
    fn a_common_name_that_blocks_the_gateway_is_detected() {
        let body = b"CommonName of client sending a request against gateway will be ignored and not used as expected\n";
        assert_eq!(asks(400, body, false), Some(Asks::OtherCertificate));
        assert_eq!(login(400, body), Login::OtherCertificate);
    }

    #[test]
    fn only_users_with_the_role_root_have_it() {
        assert!(has_root(200, br#"{"header":{},"roles":["readers","root"]}"#));
        for body in [&br#"{"header":{},"roles":["roots"]}"#[..], br#"{"header":{}}"#, br#"{"roles":"root"}"#, b"root"] {
            assert!(!has_root(200, body), "{body:?}");
        }
        assert!(!has_root(400, br#"{"error":"etcdserver: user name not found","code":9,"roles":["root"]}"#));
    }

    #[test]
    fn a_login_answer_is_a_token_a_refusal_or_an_error() {
        assert_eq!(login(200, br#"{"header":{},"token":"abc.17"}"#), Login::Token("abc.17".to_owned()));
        let wrong = br#"{"error":"etcdserver: authentication failed, invalid user ID or password","code":3}"#;
        assert_eq!(login(400, wrong), Login::Wrong);
        assert!(
            matches!(login(503, br#"{"error":"etcdserver: no leader"}"#), Login::Unknown(said) if said.contains("no leader"))
        );
        for odd in [&br#"{"token":"a\nb"}"#[..], br#"{"token":""}"#, b"{}", b"abc.17"] {
            assert!(matches!(login(200, odd), Login::Unknown(said) if !said.contains("abc")), "{odd:?}");
        }
    }
}
