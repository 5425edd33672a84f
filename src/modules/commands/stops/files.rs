//! Files whose change stops a member, such as the manifest of a static pod.

use serde_json::{Map, Value};
use wildmatch::WildMatch;

use super::effects::file_name;

/// Returns the file or folder that a module with these arguments may write or remove.
#[doc(hidden)]
pub fn written_by(module: &str, args: &Map<String, Value>) -> Option<String> {
    let text = |name: &str| args.get(name).and_then(Value::as_str);
    let path = text("dest").or(text("path")).filter(|_| text("state") != Some("directory"))?;
    let path = path.trim_end_matches('/');
    // A file that is copied into a folder keeps its name, and leaves the others alone.
    match text("src")
        .or(text("url"))
        .map(file_name)
        .filter(|name| name.contains('.') && !matches!(module, "unarchive" | "synchronize"))
    {
        Some(name) if !file_name(path).contains('.') => Some(format!("{path}/{name}")),
        _ => Some(path.to_owned()),
    }
}

/// Whether a change of this path, which may be a folder, changes one of these files. In both, `*` matches any text.
#[doc(hidden)]
pub fn touches(path: &str, files: &[impl AsRef<str>]) -> bool {
    fn parts(path: &str) -> impl Iterator<Item = &str> {
        path.split('/').filter(|part| !matches!(*part, "" | "."))
    }
    let same = |(a, b): (&str, &str)| match (a.split_once('*'), b.split_once('*')) {
        (Some((a, _)), Some((b, _))) => a.starts_with(b) || b.starts_with(a),
        _ => WildMatch::new(a).matches(b) || WildMatch::new(b).matches(a),
    };
    // Much is unpacked into `/` and `/etc`, so only the two folders above a file count.
    let is_near = |file: &str| parts(file).count().checked_sub(parts(path).count()).is_some_and(|above| above <= 2);
    let mut files = files.iter().map(AsRef::as_ref);
    path.starts_with('/') && files.any(|file| is_near(file) && parts(path).zip(parts(file)).all(same))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_manifest_is_changed_by_its_name_or_with_its_folder() {
        let changes = |module: &str, args: Value| {
            let path = written_by(module, args.as_object().unwrap());
            path.is_some_and(|path| touches(&path, &["/etc/k/manifests/etcd.yaml"]))
        };
        assert!(changes("template", json!({"src": "pod.j2", "dest": "/etc/k//manifests/etcd.yaml"})));
        assert!(changes("copy", json!({"src": "files/etcd.yaml", "dest": "/etc/k/manifests/"})));
        assert!(changes("copy", json!({"src": "manifests", "dest": "/etc/k"})));
        assert!(changes("unarchive", json!({"src": "all.tar", "dest": "/etc/k/manifests"})));
        assert!(changes("file", json!({"path": "/etc/k/manifests/*.yaml", "state": "absent"})));
        assert!(!changes("copy", json!({"src": "vip.yaml", "dest": "/etc/k/manifests"})));
        assert!(!changes("file", json!({"path": "/etc/k/manifests", "state": "directory"})));
        assert!(!changes("unarchive", json!({"src": "all.tar", "dest": "/"})));
    }
}
