//! Sums of files that are recognised by their marks, with a `sha256sum` that counts its calls.

use std::fs::{self, OpenOptions};
use std::io::Write as _;

use crate::remote::{Attributes, Change, Permit, Probe, RemotePath};

use super::Bench;

/// Three bytes, and their SHA-256 (FIPS 180-2, appendix B.1).
const ABC: (&str, &str) = ("abc", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");

fn counted(bench: &Bench) -> Probe {
    let tally = bench.local("tally");
    bench.program("sha256sum", &format!("#!/bin/sh\necho x >>{}\nexec /usr/bin/sha256sum \"$@\"", tally.display()));
    bench.program("openssl", "#!/bin/sh\nexit 1");
    Probe::new(bench.with_programs())
}

fn times_read(bench: &Bench) -> usize {
    fs::read_to_string(bench.local("tally")).map_or(0, |text| text.lines().count())
}

/// A file that was read is considered unchanged only as long as the kernel reports that it was neither written nor replaced.
#[tokio::test]
async fn a_file_is_read_once_and_again_when_it_was_written_to_or_replaced() {
    let bench = Bench::new();
    let (probe, file) = (counted(&bench), bench.at("f"));
    fs::write(bench.local("f"), ABC.0).unwrap();
    for _ in 0..3 {
        assert_eq!(probe.sha256(&file).await.unwrap(), ABC.1);
    }
    assert_eq!(probe.standing(&file).await.unwrap(), ABC.1);
    assert_eq!(times_read(&bench), 1);

    // The same file gets the same number of bytes, and its time of the last write is restored.
    let before = fs::metadata(bench.local("f")).unwrap().modified().unwrap();
    let mut open = OpenOptions::new().write(true).open(bench.local("f")).unwrap();
    open.write_all(b"abd").unwrap();
    open.set_modified(before).unwrap();
    drop(open);
    let other = probe.sha256(&file).await.unwrap();
    assert_ne!(other, ABC.1);
    assert_eq!(times_read(&bench), 2);

    fs::write(bench.local("new"), ABC.0).unwrap();
    fs::rename(bench.local("new"), bench.local("f")).unwrap();
    assert_eq!(probe.sha256(&file).await.unwrap(), ABC.1);
    assert_eq!(times_read(&bench), 3);
}

#[tokio::test]
async fn the_program_of_a_process_is_identified_by_its_file() {
    let bench = Bench::new();
    let probe = counted(&bench);
    let own = std::env::current_exe().unwrap();
    let own = RemotePath::from_absolute(own.to_str().unwrap()).unwrap();
    let process = RemotePath::root().join(&format!("proc/{}/exe", std::process::id()));
    assert_eq!(probe.sha256(&own).await.unwrap(), probe.sha256(&process).await.unwrap());
    assert_eq!(times_read(&bench), 1);
}

/// OpenSSL hashes large files, if its sum of nothing is right and has the form of this one.
#[tokio::test]
async fn a_large_file_is_hashed_by_an_openssl_that_works() {
    for (openssl, others) in [
        ("exec /usr/bin/openssl \"$@\"", 0),
        ("exec /usr/bin/openssl dgst -sha256", 1),
        ("exec /usr/bin/openssl dgst -sha1 -r", 1),
        ("cat /dev/zero", 1),
    ] {
        let bench = Bench::new();
        let probe = counted(&bench);
        bench.program("openssl", &format!("#!/bin/sh\n{openssl} | head -c 1000"));
        fs::write(bench.local("f"), vec![b'a'; 1_000_000]).unwrap();
        // FIPS 180-2, appendix B.3.
        let sum = "cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0";
        assert_eq!(probe.sha256(&bench.at("f")).await.unwrap(), sum, "{openssl}");
        assert_eq!(times_read(&bench), others, "{openssl}");
    }
}

#[tokio::test]
async fn a_path_is_a_link_a_file_or_missing() {
    let bench = Bench::new();
    let probe = bench.probe();
    fs::write(bench.local("f"), ABC.0).unwrap();
    std::os::unix::fs::symlink("some where", bench.local("l")).unwrap();
    assert_eq!(probe.standing(&bench.at("f")).await.unwrap(), ABC.1);
    assert_eq!(probe.standing(&bench.at("l")).await.unwrap(), "link:some where");
    assert_eq!(probe.standing(&bench.at("none")).await.unwrap(), "none");
    assert!(probe.sha256(&bench.at("none")).await.is_err());
}

/// A copy need not be read for its sum, but only if the file was still the one whose sum is known.
#[tokio::test]
async fn a_copy_has_the_known_sum_of_its_file_and_replaces_nothing() {
    let bench = Bench::new();
    let probe = counted(&bench);
    let change = Change::new(probe.host().clone(), &Permit::of_a_real_run());
    fs::write(bench.local("f"), ABC.0).unwrap();
    assert_eq!(probe.sha256(&bench.at("f")).await.unwrap(), ABC.1);
    change.copy(&bench.at("f"), &bench.at("copy"), ABC.1).await.unwrap();
    assert_eq!(probe.sha256(&bench.at("copy")).await.unwrap(), ABC.1);
    assert_eq!((times_read(&bench), fs::read(bench.local("copy")).unwrap()), (1, ABC.0.into()));

    fs::write(bench.local("f"), "abd").unwrap();
    change.copy(&bench.at("f"), &bench.at("copy"), ABC.1).await.unwrap();
    assert_eq!(fs::read(bench.local("copy")).unwrap(), ABC.0.as_bytes());
    change.copy(&bench.at("f"), &bench.at("other"), ABC.1).await.unwrap();
    assert_ne!(probe.sha256(&bench.at("other")).await.unwrap(), ABC.1);
    assert!(change.copy(&bench.at("none"), &bench.at("third"), ABC.1).await.is_err());
    assert_eq!(fs::read_dir(bench.local("")).unwrap().filter(|f| f.as_ref().unwrap().path().is_file()).count(), 4);
}

#[tokio::test]
async fn an_uploaded_file_is_read_once() {
    let bench = Bench::new();
    let probe = counted(&bench);
    let change = Change::new(probe.host().clone(), &Permit::of_a_real_run());
    let (file, any) = (bench.at("f"), Attributes { mode: Some(0o750), ..Attributes::default() });
    for times in 1..3 {
        change.upload(&file, ABC.0.as_bytes(), 3, ABC.1, &any).await.unwrap();
        assert_eq!(probe.sha256(&file).await.unwrap(), ABC.1);
        assert_eq!(times_read(&bench), times);
    }
    fs::write(bench.local("f"), "abd").unwrap();
    assert_ne!(probe.sha256(&file).await.unwrap(), ABC.1);
}
