//! What a login needs besides the host and the user.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// Options of ssh(1), as they are written in one variable or setting.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SshArgumentText {
    /// The name of the variable or setting, for messages.
    pub origin: String,
    /// The options, with the quotes of a shell.
    pub text: String,
}

/// The settings of a connection that a [`Target`](super::Target) has no field for.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct LoginOptions {
    /// The options of ssh(1) in their order. They come before ssh_config, and a jump host in them before the target's.
    pub ssh_arguments: Vec<SshArgumentText>,
    /// `ansible_sshpass_prompt`: a part of the question to which the password is the answer.
    pub password_prompt: Option<String>,
    /// Whether a login that was refused is tried again, since the host may have got the key in the meantime.
    pub tries_again: bool,
}

impl LoginOptions {
    /// Returns a number that is equal for options that can share a connection.
    #[must_use]
    pub fn fingerprint(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.ssh_arguments.hash(&mut hasher);
        hasher.finish()
    }
}
