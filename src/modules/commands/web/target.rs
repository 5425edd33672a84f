//! The parts of a URL.

use crate::remote::{HttpRequest, Scheme};

/// The parts of a URL.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(super) scheme: Scheme,
    pub(super) address: String,
    pub(super) port: u16,
    pub(super) path: String,
    /// The user and the password, if the URL has them.
    pub(crate) login: Option<(String, String)>,
    /// The URL without user and password.
    pub(crate) shown: String,
}

impl Target {
    /// Parses a URL; a fragment is dropped, since it is not sent.
    pub(crate) fn from_url(text: &str) -> Result<Self, String> {
        let text = text.trim().split('#').next().unwrap_or_default();
        let parsed: hyper::Uri = text.parse().map_err(|error| format!("url {text:?}: {error}"))?;
        let (scheme, usual) = match parsed.scheme_str() {
            Some("http") => (Scheme::Http, 80),
            Some("https") => (Scheme::Https, 443),
            _ => return Err(format!("url {text:?} is neither http:// nor https://")),
        };
        let authority = parsed.authority().map(ToString::to_string).unwrap_or_default();
        let (login, place) = match authority.rsplit_once('@') {
            Some((login, place)) => {
                let (user, password) = login.split_once(':').unwrap_or((login, ""));
                (Some((unescaped(user), unescaped(password))), place.to_owned())
            }
            None => (None, authority),
        };
        let address = parsed.host().unwrap_or_default().trim_start_matches('[').trim_end_matches(']').to_owned();
        if address.is_empty() {
            return Err(format!("url {text:?} has no host"));
        }
        let behind = place.rsplit(']').next().unwrap_or_default();
        if behind.contains(':') && parsed.port_u16().is_none() {
            return Err(format!("url {text:?}: the port is not a number up to 65535"));
        }
        let path = parsed.path_and_query().map_or("/", |path| path.as_str());
        let path = if path.starts_with('/') { path.to_owned() } else { format!("/{path}") };
        let word = if scheme == Scheme::Http { "http" } else { "https" };
        let shown = format!("{word}://{place}{path}");
        Ok(Self { scheme, address, port: parsed.port_u16().unwrap_or(usual), path, login, shown })
    }

    /// Returns a request for the page.
    pub(crate) fn request(&self) -> HttpRequest {
        HttpRequest::get(self.scheme, &self.address, self.port, &self.path)
    }

    /// Returns the server and the port, as in the URL.
    pub(super) fn place(&self) -> &str {
        let (_, rest) = self.shown.split_once("://").unwrap_or_default();
        rest.split('/').next().unwrap_or_default()
    }

    /// Returns the target of a redirect, which may be relative to this one.
    pub(crate) fn redirected(&self, to: &str) -> Result<Self, String> {
        let to = to.trim().replace(' ', "%20");
        let scheme = if self.scheme == Scheme::Http { "http" } else { "https" };
        let place = self.place();
        let folder =
            self.path.split('?').next().and_then(|path| path.rsplit_once('/')).map_or("", |(folder, _)| folder);
        Self::from_url(&match to.as_str() {
            whole if whole.contains("://") => whole.to_owned(),
            other if other.starts_with("//") => format!("{scheme}:{other}"),
            path if path.starts_with('/') => format!("{scheme}://{place}{path}"),
            name => format!("{scheme}://{place}{folder}/{name}"),
        })
    }

    /// Whether a password for the other target may be sent to this one: not to another server, and not without TLS if the other has it.
    pub(super) fn may_know_secrets_of(&self, other: &Self) -> bool {
        self.address == other.address && (self.scheme == Scheme::Https || other.scheme == Scheme::Http)
    }

    /// Returns the last part of the path, which names the file; `index.html` if there is none.
    pub(crate) fn file_name(&self) -> String {
        file_name(&self.path)
    }
}

/// Returns the name of the file that a URL or its path leads to.
pub(crate) fn file_name(url: &str) -> String {
    let path = url.split(['?', '#']).next().unwrap_or_default();
    let name = path.rsplit('/').next().unwrap_or_default();
    if name.is_empty() { "index.html".to_owned() } else { name.to_owned() }
}

/// Decodes percent escapes: `%41` is `A`.
fn unescaped(text: &str) -> String {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.as_bytes();
    while let Some((first, after)) = rest.split_first() {
        let hex = after.get(..2).filter(|_| *first == b'%').and_then(|hex| std::str::from_utf8(hex).ok());
        match hex.and_then(|hex| u8::from_str_radix(hex, 16).ok()) {
            Some(byte) => {
                bytes.push(byte);
                rest = after.get(2..).unwrap_or_default();
            }
            None => {
                bytes.push(*first);
                rest = after;
            }
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_stay_with_their_server_and_with_tls() {
        let may = |from: &str, to: &str| {
            let from = Target::from_url(from).unwrap();
            from.redirected(to).unwrap().may_know_secrets_of(&from)
        };
        assert!(may("http://a/x", "/y") && may("http://a/", "https://a/"));
        assert!(!may("https://a/", "http://a/") && !may("https://a/", "https://b/"));
    }
}
