//! The program by which commands act as another user, and how it is called.

/// A method of `become`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum BecomeMethod {
    /// sudo, or a program that takes its options.
    #[default]
    Sudo,
    /// su, or a program that takes its options.
    Su,
}

impl BecomeMethod {
    /// Returns the method with this name, which may include its collection.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        match name.strip_prefix("ansible.builtin.").or_else(|| name.strip_prefix("ansible.legacy.")).unwrap_or(name) {
            "sudo" => Some(Self::Sudo),
            "su" => Some(Self::Su),
            _ => None,
        }
    }

    /// Returns the name of the method, which is also that of its usual program.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sudo => "sudo",
            Self::Su => "su",
        }
    }
}

/// How to become another user. The default is sudo with its usual options.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct BecomeCommand {
    /// `become_method`.
    pub method: BecomeMethod,
    /// `become_exe`: the program, as text for a shell, such as `sudo su -`.
    pub exe: Option<String>,
    /// `become_flags`: the program's options, as text for a shell.
    pub flags: Option<String>,
    /// The folder in which the program starts.
    pub folder: Option<String>,
    /// The words by which su asks for the password, without the colon. If there are none, su is made to ask in English.
    pub prompts: Vec<String>,
}

impl BecomeCommand {
    /// Whether this is sudo with its usual options.
    #[must_use]
    pub fn is_usual(&self) -> bool {
        self.method == BecomeMethod::Sudo
            && self.exe.as_deref().is_none_or(|exe| exe == "sudo")
            && self.flags.as_deref().is_none_or(|flags| matches!(flags, "-H -S -n" | "-H -S"))
            && self.folder.is_none()
    }
}
