//! Answers in sections: one question reads many things, and nothing that a host prints can look like the beginning of a section.

use super::Probe;
use crate::remote::host::job::Job;
use crate::remote::{RemoteError, RunOptions, shell};

/// One section of an answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Section {
    /// Its name, as the question gave it.
    pub name: String,
    /// The bytes in it, which are the host's data.
    pub body: Vec<u8>,
}

impl Probe {
    /// Runs a POSIX sh text from quorate's own source that prints sections. Each begins with a line feed, the random mark in `$1`, and the section's name
    /// up to the end of the line. `args` follow the mark as `$2`, `$3`, … The text itself limits the time of commands that may never end.
    ///
    /// # Errors
    /// As for [`Probe::run`], and when the text fails or prints more than the cap.
    pub async fn sections(
        &self,
        name: &str,
        text: &'static str,
        args: &[&str],
        options: RunOptions,
    ) -> Result<Vec<Section>, RemoteError> {
        let Some(mark) = shell::nonce() else { return Err(self.host.refused(name, "no random numbers available")) };
        let args: Vec<&str> = std::iter::once(mark.as_str()).chain(args.iter().copied()).collect();
        let ran = self.host.perform(Job::script(name, text, &args).with(&options).brief()).await?;
        if !ran.success() {
            return Err(self.host.failed(name, ran.words()));
        }
        if ran.cut {
            return Err(self.host.answer(name, "too much output"));
        }
        Ok(split(&ran.stdout, &mark))
    }
}

fn split(mut bytes: &[u8], mark: &str) -> Vec<Section> {
    let mark = format!("\n{mark}");
    let mut sections: Vec<Section> = Vec::new();
    loop {
        let next = memchr::memmem::find(bytes, mark.as_bytes());
        let body = bytes.get(..next.unwrap_or(bytes.len())).unwrap_or_default();
        if let Some(section) = sections.last_mut() {
            section.body = body.to_vec();
        }
        let Some(at) = next else { return sections };
        bytes = bytes.get(at + mark.len()..).unwrap_or_default();
        let end = memchr::memchr(b'\n', bytes).unwrap_or(bytes.len());
        let name = String::from_utf8_lossy(bytes.get(..end).unwrap_or_default()).into_owned();
        sections.push(Section { name, body: Vec::new() });
        bytes = bytes.get(end + 1..).unwrap_or_default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn section(name: &str, body: &[u8]) -> Section {
        Section { name: name.to_owned(), body: body.to_vec() }
    }

    #[test]
    fn a_section_keeps_every_byte_up_to_the_next_mark() {
        let text = b"noise\nabc1 one\n\0\xff\n\n\nabc2\n\nabc3\nlast\n";
        let expected = [section("1 one", b"\0\xff\n\n"), section("2", b""), section("3", b"last\n")];
        assert_eq!(split(text, "abc"), expected);
        assert_eq!(split(b"", "abc"), []);
        assert_eq!(split(b"\nabcx", "abc"), [section("x", b"")]);
    }
}
