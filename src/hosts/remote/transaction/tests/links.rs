//! Programs that are reached through a link: after an upgrade and back, the link is as it was.

use std::os::unix::fs::symlink;
use std::path::Path;

use super::*;

fn sum(text: &str) -> String {
    crate::remote::sink::hex(&<sha2::Sha256 as sha2::Digest>::digest(text))
}

/// Both programs of a release, each reached through a link with a text in which `@` is the folder and `N` its name.
fn host(text: &str) -> tempfile::TempDir {
    let host = tempfile::TempDir::new().unwrap();
    let at = |name: &str| host.path().join(name);
    for folder in ["bin", "opt", "alternatives"] {
        std::fs::create_dir(at(folder)).unwrap();
    }
    for name in ["etcd", "etcdctl"] {
        std::fs::write(at(&format!("opt/{name}-2.0.5")), "old").unwrap();
        std::fs::write(at(&format!("bin/{name}.2.1.1")), "new").unwrap();
        symlink(at(&format!("opt/{name}-2.0.5")), at(&format!("alternatives/{name}"))).unwrap();
        symlink(format!("../opt/{name}-2.0.5"), at(&format!("bin/{name}-next"))).unwrap();
        symlink(said(host.path(), text, name), at(&format!("bin/{name}"))).unwrap();
    }
    host
}

fn said(host: &Path, text: &str, name: &str) -> String {
    text.replace('N', name).replace('@', host.to_str().unwrap())
}

/// The present texts of both links.
fn links(host: &Path) -> [String; 2] {
    ["etcd", "etcdctl"]
        .map(|name| std::fs::read_link(host.join("bin").join(name)).unwrap().to_str().unwrap().to_owned())
}

fn transaction_of(swap: impl Fn(&str) -> Swap, judged: Vec<Judged>) -> Transaction {
    let swaps = ["etcd", "etcdctl"].map(swap).into();
    Transaction { swaps, judged, identity: None, take_back: TakeBack::Open, ..transaction() }
}

/// The transaction to the new programs; its assessment is based on the old one as the unit reaches it.
fn there(host: &Path, text: &str) -> Transaction {
    let at = |name: &str| path(host.join("bin").join(name).to_str().unwrap());
    let swap = |name: &str| Swap {
        target: at(name),
        staged: at(&format!("{name}.2.1.1")),
        kept: at(&format!("{name}.2.0.5")),
        want: sum("new"),
        before: format!("link:{}", said(host, text, name)),
        link: None,
        beside: false,
    };
    transaction_of(swap, vec![Judged { path: at("etcd"), holds: sum("old") }])
}

/// The transaction back to the old programs.
fn back(host: &Path, text: &str) -> Transaction {
    let at = |name: &str| path(host.join("bin").join(name).to_str().unwrap());
    let swap = |name: &str| {
        let said = said(host, text, name);
        let from = if said.starts_with('/') { RemotePath::root() } else { at(name).parent() };
        let new = at(&format!("{name}.2.1.1"));
        Swap {
            target: at(name),
            staged: from.join(&said),
            kept: new.clone(),
            want: sum("old"),
            before: format!("link:{new}"),
            link: Some(said),
            beside: false,
        }
    };
    transaction_of(swap, Vec::new())
}

const FAILS: &str = "is failed failed 0 f10 4 1 203";

/// Absolute, relative, with several hops, and both.
const TEXTS: [&str; 5] = ["@/opt/N-2.0.5", "../opt/N-2.0.5", "@/alternatives/N", "N-next", "@/bin/../opt/N-2.0.5"];

/// If the old program comes back, a link to it gets its old text again, whether it is relative or one of several.
#[test]
fn links_of_any_kind_lead_to_the_new_program_and_are_restored_by_a_rollback() {
    for text in TEXTS {
        let host = host(text);
        let before = links(host.path());
        let (end, detail, _) = this_on_a_host(there(host.path(), text), "", FAILS);
        assert_eq!((end, links(host.path())), (TransactionEnd::RolledBack, before), "{text}: {detail}");
        let (end, detail, _) = this_on_a_host(there(host.path(), text), "", SERVES);
        let new = ["etcd", "etcdctl"].map(|name| said(host.path(), "@/bin/N.2.1.1", name));
        assert_eq!((end, links(host.path())), (TransactionEnd::Done, new), "{text}: {detail}");
    }
}

#[test]
fn a_second_transaction_puts_back_the_link_that_was_there_before_the_first() {
    for text in TEXTS {
        let host = host(text);
        let before = links(host.path());
        assert_eq!(this_on_a_host(there(host.path(), text), "", SERVES).0, TransactionEnd::Done);
        let new = links(host.path());
        let (end, detail, _) = this_on_a_host(back(host.path(), text), "", FAILS);
        assert_eq!((end, links(host.path())), (TransactionEnd::RolledBack, new), "{text}: {detail}");
        let (end, detail, _) = this_on_a_host(back(host.path(), text), "", SERVES);
        assert_eq!((end, links(host.path())), (TransactionEnd::Done, before), "{text}: {detail}");
    }
}

#[test]
fn a_link_changed_by_someone_else_is_left_alone() {
    let host = host("../opt/N-2.0.5");
    std::fs::remove_file(host.path().join("bin/etcd")).unwrap();
    symlink("../opt/other", host.path().join("bin/etcd")).unwrap();
    let (end, detail, _) = this_on_a_host(there(host.path(), "../opt/N-2.0.5"), "", SERVES);
    assert_eq!((end, links(host.path())[0].as_str()), (TransactionEnd::Refused, "../opt/other"), "{detail}");
}
