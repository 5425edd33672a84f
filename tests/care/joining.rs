//! New members of clusters with passwords, with a member down, and with rules for the names in certificates.

use quorate_lab::runs::{Ran, said};
use quorate_lab::{HEALTHY, Lab};

use crate::certificates::{authority, issue};
use crate::members::{leader, wipe};
use crate::{TURNS, all_said, run};

fn with_releases(lab: &Lab, playbook: &str, arguments: &[&str]) -> Ran {
    run(lab, playbook, &[&["-e", &format!("etcd_releases={}", lab.releases().display())], arguments].concat())
}

/// A follower of 3.4 passes the promotion on without the login.
#[test]
#[ignore = "scripts/test --all"]
fn a_new_member_gets_its_vote_with_passwords_when_the_first_host_follows() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.4.23").auth(true).start().unwrap();
    let file = lab.etcd_password_file().unwrap();
    let login = format!("etcdctl --user 'root:{}'", std::fs::read_to_string(&file).unwrap().trim());
    said(&lab, &leader(&lab), &format!("{login} move-leader $({login} member list | grep etcd2 | cut -d, -f1)"));
    wipe(&lab, "etcd3");
    let replace = ["-e", "member=etcd3", "-e", "host=etcd3", "--etcd-password-file", file.to_str().unwrap()];
    with_releases(&lab, "etcd-replace.yml", &replace).ended(0);
    lab.wait_healthy(HEALTHY).unwrap();
    assert_eq!(leader(&lab), "etcd2");
}

#[test]
#[ignore = "scripts/test --all"]
fn a_member_is_added_while_one_of_five_is_down() {
    let _turn = TURNS.five();
    let lab = Lab::builder().etcd("3.5.35").members(6).start().unwrap();
    run(&lab, "etcd-remove.yml", &["-e", "member=etcd6"]).ended(0);
    wipe(&lab, "etcd6");
    said(&lab, "etcd1", "systemctl stop etcd");
    with_releases(&lab, "etcd-add.yml", &["-e", "host=etcd6"]).ended(0).says(&["etcd1 does not serve"]);
    assert_eq!(said(&lab, "etcd6", "etcdctl member list | grep -c 'false$'").trim(), "6");
    said(&lab, "etcd1", "systemctl start etcd");
    run(&lab, "etcd-health.yml", &[]).ended(0);
}

#[test]
#[ignore = "scripts/test --all"]
fn certificates_need_the_name_that_peers_allow() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.5.35").start().unwrap();
    lab.members().iter().for_each(|host| wipe(&lab, &host.name));
    let (own, foreign) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    authority(own.path(), "first");
    // These have the names of their hosts as common names.
    issue(&lab, own.path(), foreign.path(), 2099);
    std::fs::copy(own.path().join("ca.crt"), foreign.path().join("ca.crt")).unwrap();
    let [right, wrong] = [&own, &foreign].map(|folder| format!("etcd_certificates={}", folder.path().display()));
    let options = r#"{"etcd_options": {"peer-cert-allowed-cn": "peers"}}"#;
    with_releases(&lab, "etcd-new.yml", &["-e", "etcd_version=3.5.35", "-e", &right, "-e", options]).ended(0);

    let (words, sums) =
        (["`peer-cert-allowed-cn` allows only `peers`"], || all_said(&lab, "sha256sum /etc/etcd/member.crt"));
    let before = sums();
    run(&lab, "etcd-certificates.yml", &["-e", &wrong]).ended(3).says(&words);
    assert_eq!(sums(), before);
    std::fs::remove_file(own.path().join("etcd1.crt")).unwrap();
    run(&lab, "etcd-certificates.yml", &["-e", &right]).ended(0);
    assert_ne!(sums(), before);

    said(&lab, "etcd3", "sed -i s/peers/others/ /etc/default/etcd");
    run(&lab, "etcd-restart.yml", &[]).ended(3).says(&["after a restart, etcd3 would reject"]);

    wipe(&lab, "etcd3");
    std::fs::remove_file(own.path().join("etcd3.crt")).unwrap();
    let replace = |folder: &str| {
        with_releases(&lab, "etcd-replace.yml", &["-e", "member=etcd3", "-e", "host=etcd3", "-e", folder])
    };
    replace(&wrong).ended(3).says(&words);
    replace(&right).ended(0);
    said(&lab, "etcd3", "grep ETCD_PEER_CERT_ALLOWED_CN=.peers /etc/default/etcd");
}
