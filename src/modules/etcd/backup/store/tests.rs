//! Tests with a real server on the loopback.

use std::path::{Path as File, PathBuf};
use std::time::Duration;

use quorate_lab::Store;

use crate::etcd::release::{digest, hex};
use crate::events::Fault;

use super::super::folders::outdated;
use super::super::{MANIFEST, Manifest};
use super::client::{Client, Content, Patience};
use super::deposit::{Deposit, going};
use super::fetch::fetch_into;
use super::{Address, Environment, KEYS};

/// A store with its objects in a temporary folder.
struct Here {
    folder: tempfile::TempDir,
    store: Store,
}

impl Here {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::start(&folder.path().join("store")).unwrap();
        Self { folder, store }
    }

    fn client(&self, prefix: &str, secret_key: &str) -> Client {
        let environment = self.store.environment(secret_key).map(|(name, value)| (name.to_owned(), value)).to_vec();
        let address = Address::parse(&self.store.url(prefix)).unwrap();
        Client::new(&address, &Environment(environment), Patience::Short).unwrap()
    }

    /// Writes a backup to the local disk and returns its folder and manifest.
    fn backup(&self) -> (PathBuf, Manifest) {
        let local = self.folder.path().join("h1");
        std::fs::create_dir(&local).unwrap();
        std::fs::write(local.join("copy.tar"), "the data").unwrap();
        let (size, sum) = digest(&local.join("copy.tar")).unwrap();
        let manifest = Manifest { size, sha256: hex(&sum), ..Manifest::sample() };
        std::fs::write(local.join(MANIFEST), serde_json::to_vec(&manifest).unwrap()).unwrap();
        (local, manifest)
    }

    fn deposit(&self, run: &str) -> Deposit {
        Deposit::new(self.client("etcd", Store::SECRET_KEY), "c1", run, "h1", self.folder.path().to_owned()).unwrap()
    }

    async fn send(&self, run: &str) {
        let (local, manifest) = self.backup();
        self.deposit(run).finish("h1", &local, &manifest).await.unwrap();
        assert!(!local.exists(), "the local copy is gone");
    }

    /// Returns the objects below the folder, with their paths in it.
    fn objects(&self) -> Vec<String> {
        let top = self.store.objects("etcd/c1");
        let mut found: Vec<String> =
            files(&top).iter().map(|path| path.strip_prefix(&top).unwrap().display().to_string()).collect();
        found.sort();
        found
    }
}

fn files(folder: &File) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

#[tokio::test]
async fn a_large_file_is_sent_and_read_in_parts() {
    let here = Here::new();
    let (client, file) = (here.client("", Store::SECRET_KEY), here.folder.path().join("large"));
    // Two parts and a bit, none of which is like another.
    let content: Vec<u8> = (0..9_000_000u32).flat_map(u32::to_le_bytes).collect();
    std::fs::write(&file, &content).unwrap();
    let path = client.at(["a b", "large@3.5.35"]).unwrap();
    client.send(&file, &path).await.unwrap();
    let mut found = Vec::new();
    let read = client.read(&path, &mut found).await.unwrap();
    let (size, sum) = digest(&file).unwrap();
    assert_eq!(read, Content { size, sha256: hex(&sum) });
    assert!(found == content);
}

#[tokio::test]
async fn a_wrong_key_is_refused_and_not_shown() {
    let here = Here::new();
    let client = here.client("etcd", "another-secret");
    let why = client.list(&client.root().unwrap()).await.unwrap_err();
    assert!(
        why.starts_with("s3://backups/etcd at http://127.0.0.1:") && why.contains(": SignatureDoesNotMatch: "),
        "{why}"
    );
    assert!(!why.contains("another-secret") && !why.contains(Store::KEY_ID), "{why}");
}

/// Without keys, the client of a store would ask the address of a cloud's metadata. Here that is a socket of the test.
#[tokio::test]
async fn no_other_place_is_asked_for_keys() {
    let here = Here::new();
    let metadata = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    metadata.set_nonblocking(true).unwrap();
    let url = format!("http://{}", metadata.local_addr().unwrap());
    let store = here.store.environment("").into_iter().filter(|(name, _)| !KEYS.contains(name));
    let mut environment: Vec<_> = store.map(|(name, value)| (name.to_owned(), value)).collect();
    environment.extend(
        ["AWS_METADATA_ENDPOINT", "AWS_CONTAINER_CREDENTIALS_FULL_URI"].map(|name| (name.to_owned(), url.clone())),
    );
    environment.push(("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE".to_owned(), "/dev/null".to_owned()));
    let address = Address::parse(&here.store.url("etcd")).unwrap();
    let client = Client::new(&address, &Environment(environment), Patience::Short).unwrap();
    client.list(&client.root().unwrap()).await.unwrap_err();
    assert_eq!(metadata.accept().unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
}

#[tokio::test]
async fn a_backup_arrives_complete_or_leaves_nothing() {
    let here = Here::new();
    here.send("01A").await;
    assert_eq!(here.objects(), ["01A/h1/copy.tar", "01A/h1/manifest.json"]);

    // The copy was changed after it was verified.
    let (local, manifest) = here.backup();
    std::fs::write(local.join("copy.tar"), "no data!").unwrap();
    let failure = here.deposit("01B").finish("h1", &local, &manifest).await.unwrap_err();
    assert!(
        failure.fault == Fault::Failed && failure.msg.contains("01B/h1/copy.tar is not what was sent"),
        "{}",
        failure.msg
    );
    assert!(!local.exists() && here.objects().len() == 2, "{:?}", here.objects());

    let (local, manifest) = here.backup();
    let deposit = here.deposit("01C");
    drop(here.store);
    let failure = deposit.finish("h1", &local, &manifest).await.unwrap_err();
    let says = ["h1: the backup is not in the store: s3://backups/etcd/c1/01C/h1/copy.tar at ", "Connection refused"];
    assert!(says.iter().all(|words| failure.msg.contains(words)), "{}", failure.msg);
    assert!(!local.exists());
}

#[tokio::test]
async fn retention_in_a_store_is_that_of_a_folder() {
    let here = Here::new();
    for run in ["01A", "01B", "01C"] {
        here.send(run).await;
    }
    let client = here.client("etcd", Store::SECRET_KEY);
    for other in ["01A/h10", "01A/h1@3.5.35", "01B0/h1", "01D/h1"] {
        let [run, name] = other.split('/').collect::<Vec<_>>().try_into().unwrap();
        client.put(&client.at(["c1", run, name, "copy.tar"]).unwrap(), b"x".to_vec()).await.unwrap();
    }
    here.deposit("01C").retain("h1", 2, None).await.unwrap();
    let left = here.objects();
    assert!(!left.iter().any(|path| path.starts_with("01A/h1/") || path.starts_with("01A/h1@")), "{left:?}");
    // Another host's backup, and an unfinished one that another run may still be sending.
    assert!(left.contains(&"01A/h10/copy.tar".to_owned()) && left.contains(&"01B0/h1/copy.tar".to_owned()), "{left:?}");

    let cluster = client.at(["c1"]).unwrap();
    let mut objects = client.list(&cluster).await.unwrap();
    let gone = |objects: &[_], resumed| {
        let gone = going(&cluster, objects, "h1", 2, resumed);
        gone.into_iter().map(|object| object.location.to_string()).collect::<Vec<_>>()
    };
    assert!(gone(&objects, None).is_empty());
    assert_eq!(gone(&objects, Some("01B0")), ["etcd/c1/01B0/h1/copy.tar"]);
    for object in objects.iter_mut().filter(|object| !object.location.as_ref().contains("01C")) {
        object.last_modified -= Duration::from_secs(25 * 3600);
    }
    assert_eq!(gone(&objects, None), ["etcd/c1/01B0/h1/copy.tar"], "a newer run may still be running");

    here.deposit("01C").retain("h1", 0, None).await.unwrap();
    assert!(here.objects().contains(&"01C/h1/manifest.json".to_owned()) && outdated(&["01C"], 0).is_empty());
}

#[tokio::test]
async fn a_backup_is_fetched_by_its_folder_or_file() {
    let here = Here::new();
    here.send("01A").await;
    let into = here.folder.path().join("fetched");
    std::fs::create_dir(&into).unwrap();
    let folder = fetch_into(&here.client("etcd/c1/01A/h1", Store::SECRET_KEY), &into).await.unwrap();
    assert_eq!(std::fs::read_to_string(folder.join("copy.tar")).unwrap(), "the data");
    assert!(folder.join(MANIFEST).is_file());

    let client = here.client("nightly.db", Store::SECRET_KEY);
    client.put(&client.root().unwrap(), b"a snapshot".to_vec()).await.unwrap();
    let file = fetch_into(&client, &into).await.unwrap();
    assert_eq!((std::fs::read_to_string(&file).unwrap().as_str(), file), ("a snapshot", into.join("nightly.db")));

    for (nothing, fault) in [("etcd/c1/01A", Fault::Input), ("none", Fault::Input), ("", Fault::Input)] {
        let failure = fetch_into(&here.client(nothing, Store::SECRET_KEY), &into).await.unwrap_err();
        assert!(failure.fault == fault && failure.msg.contains("there is no backup"), "{nothing}: {}", failure.msg);
    }
}
