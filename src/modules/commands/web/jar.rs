//! The cookies of one task: a server may set them with a redirect, and expect them with the next request.

use cookie::Cookie;
use cookie::time::OffsetDateTime;

use crate::remote::Scheme;

use super::target::Target;

/// The cookies that servers have set.
#[derive(Debug, Default)]
pub(super) struct Jar(Vec<Held>);

/// A cookie, and where it is sent.
#[derive(Debug)]
struct Held {
    name: String,
    value: String,
    domain: String,
    /// Whether it is sent to servers below the domain too.
    below: bool,
    path: String,
    secure: bool,
}

impl Jar {
    /// Takes the cookies out of an answer's head (RFC 6265, section 5.3).
    pub(super) fn take(&mut self, headers: &[(String, String)], from: &Target) {
        for (_, text) in headers.iter().filter(|(name, _)| name == "set-cookie") {
            let Ok(cookie) = Cookie::parse(text.as_str()) else { continue };
            let domain = cookie.domain().map(|domain| domain.trim_start_matches('.').to_lowercase());
            let domain = domain.filter(|domain| !domain.is_empty());
            let held = Held {
                name: cookie.name().to_owned(),
                value: cookie.value().to_owned(),
                below: domain.is_some(),
                domain: domain.unwrap_or_else(|| from.address.to_lowercase()),
                path: cookie
                    .path()
                    .filter(|path| path.starts_with('/'))
                    .unwrap_or_else(|| folder(&from.path))
                    .to_owned(),
                secure: cookie.secure() == Some(true),
            };
            if !held.is_for(from) {
                continue;
            }
            let same = |old: &Held| (&old.name, &old.domain, &old.path) == (&held.name, &held.domain, &held.path);
            let now = OffsetDateTime::now_utc();
            let over = match cookie.max_age() {
                Some(age) => !age.is_positive(),
                None => cookie.expires_datetime().is_some_and(|end| end <= now),
            };
            match self.0.iter_mut().find(|old| same(old)) {
                _ if over => self.0.retain(|old| !same(old)),
                Some(old) => *old = held,
                None => self.0.push(held),
            }
        }
    }

    /// Returns the `Cookie` header for a request, if it needs one.
    pub(super) fn header(&self, to: &Target) -> Option<String> {
        let path = to.path.split('?').next().unwrap_or_default();
        let is_in = |folder: &str| {
            let rest = path.strip_prefix(folder);
            rest.is_some_and(|rest| rest.is_empty() || folder.ends_with('/') || rest.starts_with('/'))
        };
        let sent = self
            .0
            .iter()
            .filter(|held| held.is_for(to) && is_in(&held.path) && (!held.secure || to.scheme == Scheme::Https));
        let sent: Vec<String> = sent.map(|held| format!("{}={}", held.name, held.value)).collect();
        (!sent.is_empty()).then(|| sent.join("; "))
    }

    /// Returns all names and values. As in Python, those for the same servers and folder are together.
    pub(super) fn all(&self) -> Vec<(String, String)> {
        let place = |held: &Held| self.0.iter().position(|one| (&one.domain, &one.path) == (&held.domain, &held.path));
        let mut all: Vec<&Held> = self.0.iter().collect();
        all.sort_by_key(|held| place(held));
        all.into_iter().map(|held| (held.name.clone(), held.value.clone())).collect()
    }
}

impl Held {
    /// Whether the cookie belongs to the server.
    fn is_for(&self, target: &Target) -> bool {
        let address = target.address.to_lowercase();
        let is_name = address.parse::<std::net::IpAddr>().is_err();
        address == self.domain
            || (self.below && is_name && address.strip_suffix(&self.domain).is_some_and(|rest| rest.ends_with('.')))
    }
}

/// Returns the folder of a path, for which a cookie without a path is.
fn folder(path: &str) -> &str {
    let path = path.split('?').next().unwrap_or_default();
    path.rsplit_once('/').map(|(folder, _)| folder).filter(|folder| !folder.is_empty()).unwrap_or("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_goes_back_to_its_server_and_folder() {
        let target = |url: &str| Target::from_url(url).unwrap();
        let mut jar = Jar::default();
        let set = |jar: &mut Jar, text: &str| {
            jar.take(&[("set-cookie".to_owned(), text.to_owned())], &target("https://a.b.c/x/y?z"))
        };
        set(&mut jar, "one=1");
        set(&mut jar, "two=2; Path=/; Domain=.b.c");
        set(&mut jar, "three=3; Path=/; Secure");
        set(&mut jar, "other=4; Domain=d.c");
        set(&mut jar, "gone=5");
        set(&mut jar, "gone=; Max-Age=0");
        let sent = |url: &str| jar.header(&target(url)).unwrap_or_default();
        assert_eq!(sent("https://a.b.c/x"), "one=1; two=2; three=3");
        assert_eq!(sent("http://a.b.c/x/"), "one=1; two=2");
        assert_eq!(
            (sent("https://e.b.c/x"), sent("https://d.c/"), sent("https://ab.c/")),
            ("two=2".into(), String::new(), String::new())
        );
        set(&mut jar, "four=4");
        let names: Vec<String> = jar.all().into_iter().map(|(name, _)| name).collect();
        assert_eq!(names, ["one", "four", "two", "three"]);
    }
}
