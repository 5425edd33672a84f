//! The lines of /etc/fstab.

/// What a line says about a mount point, as it is written in the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) src: String,
    pub(super) name: String,
    pub(super) fstype: String,
    pub(super) opts: String,
    pub(super) dump: String,
    pub(super) passno: String,
}

impl Entry {
    /// Reads a line; none for comments, and for lines that mount could not read either. The last two fields may be missing, and are then empty.
    fn read(line: &str) -> Option<Self> {
        let fields: Vec<&str> = line.split('#').next().unwrap_or_default().split_whitespace().collect();
        let [src, name, fstype, opts, rest @ ..] = fields.as_slice() else { return None };
        let more = |at: usize| rest.get(at).copied().unwrap_or_default().to_owned();
        let text = |field: &&str| (**field).to_owned();
        let entry = Self {
            src: text(src),
            name: text(name),
            fstype: text(fstype),
            opts: text(opts),
            dump: more(0),
            passno: more(1),
        };
        (rest.len() <= 2).then_some(entry)
    }

    fn line(&self) -> String {
        [&self.src, &self.name, &self.fstype, &self.opts, &self.dump, &self.passno].map(String::as_str).join(" ") + "\n"
    }
}

/// Writes a value as a field: spaces and the like have their codes.
pub(super) fn field(value: &str) -> String {
    let mut text = String::new();
    for c in value.chars() {
        match c {
            '\\' => text.push_str("\\134"),
            ' ' => text.push_str("\\040"),
            '&' => text.push_str("\\046"),
            '\t' => text.push_str("\\011"),
            _ => text.push(c),
        }
    }
    text
}

/// Reads a field with codes, as it is also in /proc/self/mountinfo.
pub(super) fn value(field: &str) -> String {
    let mut bytes = Vec::new();
    let mut rest = field.as_bytes();
    while let [first, tail @ ..] = rest {
        let code = tail.get(..3).and_then(|digits| std::str::from_utf8(digits).ok());
        let code = code.filter(|_| *first == b'\\').and_then(|digits| u8::from_str_radix(digits, 8).ok());
        bytes.push(code.unwrap_or(*first));
        rest = if code.is_some() { tail.get(3..).unwrap_or_default() } else { tail };
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Whether a line is for this mount point. All swap has the name `none`, and is told apart by its source, if that is given.
fn is_for(entry: &Entry, name: &str, src: Option<&str>) -> bool {
    let is_swap = entry.name == "none" && entry.fstype == "swap";
    entry.name == name && !(is_swap && src.is_some_and(|src| entry.src != src))
}

/// Returns the file with this entry. A line that says the same stays as it is.
pub(super) fn with(text: &str, entry: &Entry) -> String {
    let mut new = String::new();
    let mut exists = false;
    for line in text.lines() {
        match Entry::read(line).filter(|old| is_for(old, &entry.name, Some(&entry.src))) {
            Some(old) => {
                exists = true;
                new.push_str(&if old == *entry { format!("{line}\n") } else { entry.line() });
            }
            None => new.extend([line, "\n"]),
        }
    }
    if !exists {
        new.push_str(&entry.line());
    }
    // A missing line end alone is no reason to write the file.
    if new.strip_suffix('\n') == Some(text) { text.to_owned() } else { new }
}

/// Returns the file without the mount point.
pub(super) fn without(text: &str, name: &str, src: Option<&str>) -> String {
    let goes = |line: &str| Entry::read(line).is_some_and(|entry| is_for(&entry, name, src));
    text.split_inclusive('\n').filter(|line| !goes(line)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(src: &str, name: &str, fstype: &str) -> Entry {
        let text = ToOwned::to_owned;
        let (opts, dump, passno) = (text("defaults"), text("0"), text("0"));
        Entry { src: text(src), name: text(name), fstype: text(fstype), opts, dump, passno }
    }

    #[test]
    fn entries_are_added_changed_and_removed() {
        let text =
            "# own\n/dev/a / ext4 defaults 0 1\n/dev/b  /b  xfs  defaults  0  0  # kept\n/dev/c /c ext4 ro\nodd\n";
        assert_eq!(with(text, &entry("/dev/b", "/b", "xfs")), text);
        let changed = with(text, &entry("/dev/c", "/c", "ext4"));
        assert_eq!(changed, text.replace("/dev/c /c ext4 ro\n", "/dev/c /c ext4 defaults 0 0\n"));
        assert_eq!(with("/dev/a / ext4 ro", &entry("x", "/x", "tmpfs")), "/dev/a / ext4 ro\nx /x tmpfs defaults 0 0\n");
        assert_eq!(without(text, "/c", None), text.replace("/dev/c /c ext4 ro\n", ""));
        assert_eq!(without(text, "/d", None), text);
    }

    #[test]
    fn swap_is_known_by_its_source() {
        let text = "/dev/s none swap sw 0 0\n";
        assert_eq!(with(text, &entry("/dev/t", "none", "swap")), format!("{text}/dev/t none swap defaults 0 0\n"));
        assert_eq!(without(text, "none", Some("/dev/t")), text);
        assert_eq!(without(text, "none", Some("/dev/s")), "");
    }

    #[test]
    fn fields_have_codes_for_spaces() {
        assert_eq!(field("/a b\\c"), "/a\\040b\\134c");
        assert_eq!(value("/a\\040b\\134c\\"), "/a b\\c\\");
        assert_eq!(value("/\\303\\244"), "/ä");
    }
}
