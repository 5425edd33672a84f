//! Filters for paths and URLs as text, with Python's rules (`posixpath`, `urllib.parse`).

use minijinja::value::{Value, ValueKind};
use minijinja::{Environment, Error};

use super::super::data::map;
use super::text::text;
use super::wrong;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("basename", |path: &Value| {
        let path = text(path)?;
        Ok::<_, Error>(path.rsplit('/').next().unwrap_or_default().to_owned())
    });
    env.add_filter("dirname", |path: &Value| Ok::<_, Error>(dirname(&text(path)?).to_owned()));
    env.add_filter("splitext", |path: &Value| Ok::<_, Error>(splitext(&text(path)?)));
    env.add_filter("path_join", |parts: &Value| path_join(parts));
    env.add_filter("normpath", |path: &Value| Ok::<_, Error>(normal(&text(path)?)));
    env.add_filter("relpath", |path: &Value, start: Option<Value>| {
        let start = start.map_or_else(|| Ok(".".to_owned()), |start| text(&start))?;
        relative(&text(path)?, &start)
    });
    env.add_filter("expanduser", |path: &Value| Ok::<_, Error>(expanded(&text(path)?)));
    env.add_filter("expandvars", |path: &Value| Ok::<_, Error>(with_variables(&text(path)?)));
    env.add_filter("realpath", |path: &Value| Ok::<_, Error>(real(&text(path)?)));
    env.add_filter("commonpath", common);
    env.add_filter("fileglob", |pattern: &Value| {
        let pattern = text(pattern)?;
        let how = glob::MatchOptions { require_literal_leading_dot: true, ..glob::MatchOptions::new() };
        let paths = glob::glob_with(&pattern, how).map_err(|error| wrong(format!("fileglob: `{pattern}`: {error}")))?;
        let files = paths.flatten().filter(|path| path.is_file());
        Ok::<_, Error>(files.map(|path| path.to_string_lossy().into_owned()).collect::<Vec<_>>())
    });
    for (name, part) in [("win_basename", 2), ("win_dirname", 1)] {
        env.add_filter(name, move |path: &Value| {
            let path = text(path)?;
            let (drive, folder, name) = of_windows(&path);
            Ok::<_, Error>(if part == 2 { name.to_owned() } else { format!("{drive}{folder}") })
        });
    }
    env.add_filter("win_splitdrive", |path: &Value| {
        let path = text(path)?;
        let drive = of_windows(&path).0;
        Ok::<_, Error>(vec![drive.to_owned(), path.strip_prefix(drive).unwrap_or_default().to_owned()])
    });
    env.add_filter("urlsplit", urlsplit);
}

fn dirname(path: &str) -> &str {
    let head = path.rfind('/').and_then(|at| path.get(..=at)).unwrap_or_default();
    let bare = head.trim_end_matches('/');
    if bare.is_empty() { head } else { bare }
}

/// Splits off the extension, which begins at the last dot, unless there are only dots before it.
fn splitext(path: &str) -> Vec<String> {
    let name_at = path.rfind('/').map_or(0, |at| at + 1);
    let name = path.get(name_at..).unwrap_or_default();
    let dots = name.len() - name.trim_start_matches('.').len();
    let split = name.rfind('.').filter(|at| *at >= dots.max(1)).map_or(path.len(), |at| name_at + at);
    let (root, extension) = path.split_at(split);
    vec![root.to_owned(), extension.to_owned()]
}

/// Joins the parts of a path; an absolute part discards everything before it.
fn path_join(parts: &Value) -> Result<String, Error> {
    if parts.kind() == ValueKind::String {
        return text(parts);
    }
    let mut path = String::new();
    for part in parts.try_iter()? {
        let part = part.as_str().ok_or_else(|| wrong("path_join takes a list of strings"))?.to_owned();
        if part.starts_with('/') || path.is_empty() {
            path = part;
        } else {
            if !path.ends_with('/') {
                path.push('/');
            }
            path.push_str(&part);
        }
    }
    Ok(path)
}

/// Removes `.`, `..` and double slashes, as far as possible from the text alone.
fn normal(path: &str) -> String {
    let root = if path.starts_with('/') { "/" } else { "" };
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/').filter(|part| !part.is_empty() && *part != ".") {
        match (part, parts.last()) {
            ("..", Some(last)) if *last != ".." => drop(parts.pop()),
            ("..", None) if !root.is_empty() => {}
            _ => parts.push(part),
        }
    }
    let made = format!("{root}{}", parts.join("/"));
    if made.is_empty() { ".".to_owned() } else { made }
}

/// Returns the relative path from `start` to `path`; if only one is relative, it begins in the current folder.
fn relative(path: &str, start: &str) -> Result<String, Error> {
    let here = std::env::current_dir().unwrap_or_default();
    let mixed = path.starts_with('/') != start.starts_with('/');
    let whole = |path: &str| if mixed { here.join(path).to_string_lossy().into_owned() } else { path.to_owned() };
    let (path, start) = (normal(&whole(path)), normal(&whole(start)));
    let cut = |path: &str| path.split('/').filter(|part| !part.is_empty() && *part != ".").map(str::to_owned).collect();
    let (to, from): (Vec<String>, Vec<String>) = (cut(&path), cut(&start));
    let same = to.iter().zip(&from).take_while(|(a, b)| a == b).count();
    let up = from.iter().skip(same).map(|_| "..".to_owned());
    let way: Vec<String> = up.chain(to.into_iter().skip(same)).collect();
    Ok(if way.is_empty() { ".".to_owned() } else { way.join("/") })
}

/// Replaces a leading `~` with the home folder of the user who runs quorate.
pub(in crate::playbook::template) fn expanded(path: &str) -> String {
    let home = std::env::var("HOME").unwrap_or_default();
    match path.strip_prefix('~') {
        Some(rest) if !home.is_empty() && (rest.is_empty() || rest.starts_with('/')) => {
            format!("{}{rest}", home.trim_end_matches('/'))
        }
        _ => path.to_owned(),
    }
}

/// Replaces `$NAME` and `${NAME}` with variables of the environment; those that are not set stay as they are.
pub(in crate::playbook::template) fn with_variables(path: &str) -> String {
    let mut made = String::with_capacity(path.len());
    let mut rest = path;
    while let Some(at) = rest.find('$') {
        made.push_str(rest.get(..at).unwrap_or_default());
        let behind = rest.get(at + 1..).unwrap_or_default();
        let (name, size) = match behind.strip_prefix('{').and_then(|inner| inner.split_once('}')) {
            Some((name, _)) => (name, name.len() + 2),
            None => {
                let end = behind.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(behind.len());
                (behind.get(..end).unwrap_or_default(), end)
            }
        };
        match std::env::var(name) {
            Ok(value) if !name.is_empty() => made.push_str(&value),
            _ => made.push_str(rest.get(at..=at + size).unwrap_or_default()),
        }
        rest = behind.get(size..).unwrap_or_default();
    }
    made + rest
}

/// Resolves links, as far as the path exists, and makes it absolute.
fn real(path: &str) -> String {
    let here = std::env::current_dir().unwrap_or_default().join(path);
    let mut rest = Vec::new();
    let mut known = here.as_path();
    loop {
        if let Ok(found) = known.canonicalize() {
            let whole = rest.iter().rev().fold(found, |path, name| path.join(name));
            return normal(&whole.to_string_lossy());
        }
        match (known.parent(), known.components().next_back()) {
            (Some(parent), Some(name)) => {
                rest.push(name.as_os_str().to_owned());
                known = parent;
            }
            _ => return normal(&here.to_string_lossy()),
        }
    }
}

/// Returns the longest path that all paths begin with.
fn common(paths: &Value) -> Result<String, Error> {
    let paths: Vec<String> = paths.try_iter()?.map(|path| text(&path)).collect::<Result<_, _>>()?;
    let absolute = paths.iter().filter(|path| path.starts_with('/')).count();
    if paths.is_empty() || (absolute != 0 && absolute != paths.len()) {
        return Err(wrong("commonpath takes paths that are all absolute or all relative"));
    }
    let mut cut =
        paths.iter().map(|path| path.split('/').filter(|part| !part.is_empty() && *part != ".").collect::<Vec<_>>());
    let first = cut.next().unwrap_or_default();
    let shared = |known: Vec<&str>, other: Vec<&str>| known.iter().zip(&other).take_while(|(a, b)| a == b).count();
    let size = cut.fold(first.len(), |size, other| size.min(shared(first.clone(), other)));
    let root = if absolute > 0 { "/" } else { "" };
    Ok(format!("{root}{}", first.get(..size).unwrap_or_default().join("/")))
}

/// Splits a path of Windows into the drive, the folder and the name.
fn of_windows(path: &str) -> (&str, &str, &str) {
    let is_slash = |c: char| c == '\\' || c == '/';
    let drive = if path.get(1..2) == Some(":") {
        2
    } else if path.starts_with("\\\\") || path.starts_with("//") {
        // A share: \\server\share
        let mut slashes = path.match_indices(is_slash).map(|(at, _)| at).filter(|at| *at > 1);
        slashes.next().map_or(path.len(), |_| slashes.next().unwrap_or(path.len()))
    } else {
        0
    };
    let (drive, rest) = path.split_at(drive);
    let at = rest.rfind(is_slash).map_or(0, |at| at + 1);
    let (folder, name) = rest.split_at(at);
    let bare = folder.trim_end_matches(is_slash);
    (drive, if bare.is_empty() { folder } else { bare }, name)
}

/// Returns all parts of a URL, or the requested one.
fn urlsplit(url: &Value, part: Option<&str>) -> Result<Value, Error> {
    let url = text(url)?;
    let (rest, fragment) = url.split_once('#').unwrap_or((&url, ""));
    let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (scheme, rest) = match rest.split_once(':') {
        Some((scheme, tail)) if scheme.starts_with(|c: char| c.is_ascii_alphabetic()) => (scheme, tail),
        _ => ("", rest),
    };
    let (netloc, path) = match rest.strip_prefix("//") {
        Some(tail) => tail.split_at(tail.find('/').unwrap_or(tail.len())),
        None => ("", rest),
    };
    let (user, host) = netloc.rsplit_once('@').map_or((None, netloc), |(user, host)| (Some(user), host));
    let (username, password) =
        user.map_or((None, None), |u| u.split_once(':').map_or((Some(u), None), |(u, p)| (Some(u), Some(p))));
    let (hostname, port) = match host.strip_prefix('[').and_then(|v6| v6.split_once(']')) {
        Some((v6, tail)) => (v6, tail.strip_prefix(':')),
        None => host.rsplit_once(':').map_or((host, None), |(h, p)| (h, Some(p))),
    };
    let port = port.and_then(|p| p.parse::<u16>().ok());
    let optional = |text: Option<&str>| text.map_or_else(|| Value::from(()), Value::from);
    let parts = [
        ("fragment", Value::from(fragment)),
        ("hostname", optional(Some(hostname.to_lowercase().as_str()).filter(|h| !h.is_empty()))),
        ("netloc", Value::from(netloc)),
        ("password", optional(password)),
        ("path", Value::from(path)),
        ("port", port.map_or_else(|| Value::from(()), Value::from)),
        ("query", Value::from(query)),
        ("scheme", Value::from(scheme.to_lowercase())),
        ("username", optional(username)),
    ];
    match part {
        None => Ok(map(parts.into_iter().map(|(name, value)| (Value::from(name), value)))),
        Some(part) => {
            let found = parts.into_iter().find(|(name, _)| *name == part);
            found.map(|(_, value)| value).ok_or_else(|| wrong(format!("urlsplit: there is no part `{part}`")))
        }
    }
}
