//! The syntax of a jump host, in an inventory, on the command line and in ssh_config.

/// A jump host as written: `[user@]host[:port]` or `ssh://[user@]host[:port]`, with an IPv6 address in brackets.
///
/// The caller checks the parts: an inventory allows fewer names and ports than ssh_config does.
#[doc(hidden)]
pub struct JumpText<'a> {
    /// The login name, if one is given.
    pub user: Option<&'a str>,
    /// The host with its brackets and its port.
    pub address: &'a str,
}

impl<'a> JumpText<'a> {
    /// Splits a jump host into its user and its address.
    pub fn parse(written: &'a str) -> Self {
        let rest = written.strip_prefix("ssh://").map_or(written, |rest| rest.trim_end_matches('/'));
        match rest.rsplit_once('@') {
            Some((user, address)) => Self { user: Some(user), address },
            None => Self { user: None, address: rest },
        }
    }

    /// Splits the address into the host and the port.
    ///
    /// # Errors
    /// What is wrong with the brackets.
    pub fn host_and_port(&self) -> Result<(&'a str, Option<&'a str>), &'static str> {
        let Some(inner) = self.address.strip_prefix('[') else {
            return Ok(match self.address.split_once(':') {
                Some((host, port)) if !port.contains(':') => (host, Some(port)),
                _ => (self.address, None),
            });
        };
        let (host, after) = inner.split_once(']').ok_or("'[' without ']'")?;
        match after.strip_prefix(':') {
            Some(port) => Ok((host, Some(port))),
            None if after.is_empty() => Ok((host, None)),
            None => Err("expected ':' after ']'"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_every_form_of_a_jump_host() {
        for (written, user, address) in [
            ("b", None, Ok(("b", None))),
            ("ops@b:2222", Some("ops"), Ok(("b", Some("2222")))),
            ("ops@realm@b", Some("ops@realm"), Ok(("b", None))),
            ("ssh://ops@b:22/", Some("ops"), Ok(("b", Some("22")))),
            ("2001:db8::1", None, Ok(("2001:db8::1", None))),
            ("[::1]", None, Ok(("::1", None))),
            ("[fe80::1%eth0]:022", None, Ok(("fe80::1%eth0", Some("022")))),
            ("[::1", None, Err("'[' without ']'")),
            ("[::1]22", None, Err("expected ':' after ']'")),
        ] {
            let jump = JumpText::parse(written);
            assert_eq!((jump.user, jump.host_and_port()), (user, address), "{written}");
        }
    }
}
