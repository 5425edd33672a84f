//! Local files that are encrypted with Ansible Vault: `copy` and `template` put them on hosts decrypted.

use std::fs::File;
use std::io::Read as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use crate::Failure;
use crate::events::Fault;
use crate::inventory::{Node, Problem, Vault, VaultError, is_encrypted, looks};
use crate::writing::deliver::Content;
use crate::writing::local;

/// The number of bytes that show whether a file is encrypted.
const MARK: u64 = 15;

/// Returns the decrypted contents of a local file, which are never shown in a diff; `None` if the file is not encrypted.
pub(crate) async fn content(path: &Path, vault: &Vault) -> Result<Option<Content>, Failure> {
    let owned = path.to_path_buf();
    let vault = vault.clone();
    // Making the keys takes milliseconds of processor time.
    let decrypted = tokio::task::spawn_blocking(move || decrypted(&owned, &vault)).await;
    let failed = |fault, why: String| Failure::new(fault, format!("{}: {why}", path.display()));
    let decrypted = decrypted.map_err(|error| failed(Fault::Bug, error.to_string()))?;
    decrypted.map_err(|error| failed(Fault::Failed, told(error)))
}

/// Finds a source that no password opens, if the task names it literally. The source is searched for in `folder` first.
pub(crate) fn locked(args: &Node, folder: &str, dir: &Path, vault: &Vault) -> Option<Problem> {
    let path = local::written(args, "src", folder, dir, false)?.ok()?;
    if !looks::at(&path, may_be_locked) {
        return None;
    }
    let error = decrypted(&path, vault).err()?;
    let problem = Problem::new(&args.get("src")?.place, format!("{}: {error}", path.display()));
    Some(Problem { help: error.help, ..problem })
}

/// Whether a file is encrypted, or can't be read.
fn may_be_locked(path: &Path) -> bool {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(MARK).read_to_end(&mut bytes));
    read.is_err() || is_encrypted(&bytes)
}

fn decrypted(path: &Path, vault: &Vault) -> Result<Option<Content>, VaultError> {
    let mut bytes = Vec::new();
    let mut read = || -> std::io::Result<Option<u32>> {
        let mut file = File::open(path)?;
        let about = file.metadata()?;
        if !about.is_file() {
            return Ok(None);
        }
        (&mut file).take(MARK).read_to_end(&mut bytes)?;
        if !is_encrypted(&bytes) {
            return Ok(None);
        }
        file.read_to_end(&mut bytes)?;
        Ok(Some(about.permissions().mode() & 0o7777))
    };
    let mode = read().map_err(|error| VaultError { message: error.to_string(), help: None })?;
    if mode.is_none() {
        return Ok(None);
    }
    Ok(Some(Content::Decrypted { bytes: vault.decrypt(&bytes)?, mode }))
}

/// Returns the message of an error with its help.
fn told(error: VaultError) -> String {
    let help = error.help.map(|help| format!("\n{help}")).unwrap_or_default();
    format!("{}{help}", error.message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::{copy, template};
    use crate::inventory::{DEFAULT_ID, Source, VaultKey, VaultKeys, from_yaml};
    use crate::locked_source;
    use crate::tests::Bench;

    /// Creates a bench with an encrypted file and an encrypted template, and the password or not.
    fn bench(with_password: bool) -> Bench {
        let key = || VaultKey::new(DEFAULT_ID, b"hunter2".to_vec()).unwrap();
        let mut bench = Bench::new();
        bench.vars.insert("port".to_owned(), 2379.into());
        bench.file("files/tree/key", key().encrypt(b"secret\0\xff", DEFAULT_ID).unwrap());
        bench.file("templates/t.j2", key().encrypt(b"port={{ port }}\n", DEFAULT_ID).unwrap());
        if with_password {
            bench.vault = Vault::new(move || VaultKeys { keys: vec![key()], ..VaultKeys::default() });
        }
        bench
    }

    #[tokio::test]
    async fn an_encrypted_source_arrives_decrypted_and_is_in_no_diff() {
        let mut bench = bench(true);
        let done = bench.converges(&copy::ROW, "{src: tree/key, dest: $D/key, mode: preserve}").await;
        assert_eq!((std::fs::read(bench.path("key")).unwrap(), done.diff), (b"secret\0\xff".to_vec(), vec![]));
        assert_eq!(bench.mode("key"), bench.mode("files/tree/key"));
        bench.converges(&copy::ROW, "{src: tree, dest: $D/out/}").await;
        assert_eq!(std::fs::read(bench.path("out/tree/key")).unwrap(), b"secret\0\xff");
        let done = bench.converges(&template::ROW, "{src: t.j2, dest: $D/t}").await;
        assert_eq!((bench.read("t").as_str(), done.diff), ("port=2379\n", vec![]));
        bench.converges(&copy::ROW, "{src: tree/key, dest: $D/sealed, decrypt: no}").await;
        assert_eq!(bench.read("sealed"), bench.read("files/tree/key"));
    }

    #[tokio::test]
    async fn a_source_that_no_password_opens_is_refused_before_the_run() {
        let bench = bench(false);
        for (row, args, refused) in [
            (&copy::ROW, "{src: tree/key, dest: /x}", true),
            (&copy::ROW, "{src: tree/key, dest: /x, decrypt: no}", false),
            (&copy::ROW, "{src: tree/key, dest: /x, remote_src: yes}", false),
            (&copy::ROW, "{src: tree, dest: /x}", false),
            (&template::ROW, "{src: t.j2, dest: /x}", true),
        ] {
            let written = from_yaml(&Source::new("pb.yml", args)).unwrap();
            let problem = locked_source(row, &written, &bench.path(""), &Vault::default());
            assert_eq!(problem.is_some(), refused, "{args}");
            if let Some(problem) = problem {
                let text = problem.to_string();
                assert!(text.starts_with("pb.yml:1:7: ") && text.contains("no password was given"), "{text}");
            }
        }
        let failure = bench.fails(&copy::ROW, "{src: tree/, dest: $D/out}").await;
        assert!(failure.msg.contains("key: encrypted with Ansible Vault"), "{}", failure.msg);
        let failure = bench.fails(&template::ROW, "{src: t.j2, dest: $D/t}").await;
        assert!(failure.msg.contains("t.j2:1:1: encrypted with Ansible Vault"), "{}", failure.msg);
    }
}
