//! The files that list the repositories of apt (sources.list(5)), line by line.

/// A file with its lines.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct File {
    pub(super) path: String,
    /// The file that `path` leads to, if it is a link.
    pub(super) target: Option<String>,
    pub(super) text: String,
}

/// What a line says.
#[derive(Debug, PartialEq, Eq)]
struct Line<'a> {
    enabled: bool,
    source: &'a str,
    comment: &'a str,
}

impl<'a> Line<'a> {
    fn parse(line: &'a str) -> Self {
        let line = line.trim();
        let (enabled, line) = line.strip_prefix('#').map_or((true, line), |rest| (false, rest));
        let (source, comment) = line.split_once('#').filter(|(source, _)| !source.is_empty()).unwrap_or((line, ""));
        Self { enabled, source: source.trim(), comment: comment.trim() }
    }
}

/// Returns the source that a task names, without a comment.
///
/// # Errors
/// If it is not a source as apt reads it.
pub(super) fn wanted(repo: &str) -> Result<&str, String> {
    let line = Line::parse(repo);
    if line.enabled && is_source(line.source) {
        return Ok(line.source);
    }
    Err(format!("Invalid repository string: {repo}"))
}

/// Whether the text has a type, a URL, a suite, and components unless the suite is a path.
fn is_source(text: &str) -> bool {
    let mut words = text.split_whitespace();
    if !matches!(words.next(), Some("deb" | "deb-src")) {
        return false;
    }
    let mut words = words.peekable();
    if words.peek().is_some_and(|word| word.starts_with('[')) && !words.by_ref().any(|word| word.ends_with(']')) {
        return false;
    }
    match (words.next(), words.next(), words.next()) {
        (Some(_), Some(suite), components) => suite.ends_with('/') != components.is_some(),
        _ => false,
    }
}

/// Returns the name of the file for a new source, after its URL.
pub(super) fn file_name(source: &str) -> String {
    let mut text = source.to_owned();
    while let Some((before, rest)) = text.split_once('[') {
        let Some((_, after)) = rest.split_once(']') else { break };
        text = format!("{before}{after}");
    }
    let mut words = text.split_whitespace().filter(|word| !matches!(*word, "deb" | "deb-src"));
    let place = words.next().unwrap_or_default();
    let place = place.split_once("://").map_or(place, |(_, rest)| rest);
    let place = place.split_once('@').map_or(place, |(_, rest)| rest);
    let parts: Vec<&str> = place.split(|c: char| !c.is_ascii_alphanumeric()).filter(|part| !part.is_empty()).collect();
    format!("{}.list", parts.join("_"))
}

/// Returns the files with the source enabled: where it is switched off, else at the end of `path`.
pub(super) fn with(files: &[File], source: &str, path: &str) -> Vec<File> {
    let mut files = files.to_vec();
    let mut found = false;
    for file in &mut files {
        let mut text = String::new();
        for whole in file.text.split_inclusive('\n') {
            let line = Line::parse(whole);
            let same = line.source == source;
            found |= same;
            if !same || line.enabled {
                text.push_str(whole);
                continue;
            }
            text.push_str(source);
            if !line.comment.is_empty() {
                text.push_str(&format!(" # {}", line.comment));
            }
            text.push('\n');
        }
        file.text = text;
    }
    if found {
        return files;
    }
    match files.iter_mut().find(|file| file.path == path) {
        Some(file) => {
            if !file.text.is_empty() && !file.text.ends_with('\n') {
                file.text.push('\n');
            }
            file.text.push_str(&format!("{source}\n"));
        }
        None => files.push(File { path: path.to_owned(), target: None, text: format!("{source}\n") }),
    }
    files
}

/// Returns the files without the source; a file with no other line becomes empty.
pub(super) fn without(files: &[File], source: &str) -> Vec<File> {
    let is_other = |whole: &&str| {
        let line = Line::parse(whole);
        !line.enabled || line.source != source
    };
    let left = |file: &File| File { text: file.text.split_inclusive('\n').filter(is_other).collect(), ..file.clone() };
    files.iter().map(left).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sources_are_read_as_apt_reads_them() {
        for good in [
            "deb http://x/y stable main",
            "deb-src [arch=amd64 signed-by=/k] http://x stable main contrib",
            "deb file:/repo ./",
        ] {
            assert_eq!(wanted(good), Ok(good));
        }
        assert_eq!(wanted(" deb http://x/ stable main # new"), Ok("deb http://x/ stable main"));
        for wrong in [
            "",
            "http://x stable main",
            "deb http://x",
            "deb http://x stable",
            "deb http://x ./ main",
            "deb [a http://x s m",
            "# deb http://x s m",
        ] {
            assert!(wanted(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_file_is_named_after_the_url() {
        assert_eq!(
            file_name("deb [arch=amd64] https://me:pw@apt.example.com/linux/x stable main"),
            "apt_example_com_linux_x.list"
        );
        assert_eq!(file_name("ppa:nginx/stable_jammy"), "ppa_nginx_stable_jammy.list");
    }

    #[test]
    fn a_source_that_is_switched_off_is_switched_on() {
        let file = |text: &str| File { path: "/a.list".to_owned(), target: None, text: text.to_owned() };
        let source = "deb http://x s m";
        let before = [file("# mine\n# deb http://x s m # old\n")];
        assert_eq!(with(&before, source, "/b.list"), [file("# mine\ndeb http://x s m # old\n")]);
        assert_eq!(without(&before, source), before);
        assert_eq!(with(&[file("x")], source, "/a.list"), [file("x\ndeb http://x s m\n")]);
        assert_eq!(without(&[file("deb http://x s m\n")], source), [file("")]);
    }
}
