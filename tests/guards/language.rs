//! Descriptions that users write: pages with a login, several members on a host, and members that are mended.

use quorate_lab::runs::Ran;
use quorate_lab::{Os, System};

use super::cluster::Cluster;

/// Returns hosts with Python, and without a member of any system.
fn hosts() -> Cluster {
    let cluster = Cluster::bare(System::Patroni, Os::Bookworm, 3);
    cluster.all_said("systemctl stop etcd; rm /etc/systemd/system/etcd.service");
    cluster
}

/// Runs quorate with an inventory that has only the guard `x`, with these keys.
fn with(cluster: &Cluster, keys: &str, words: &[&str]) -> Ran {
    let text = std::fs::read_to_string(cluster.lab.inventory()).unwrap();
    let inventory = cluster.file("own.yml", &text.replace("['patroni']", &format!("{{x: {{{keys}}}}}")));
    cluster.with_inventory(inventory.as_ref(), words)
}

#[test]
#[ignore = "scripts/test --all"]
fn a_page_gets_a_login_and_headers_that_no_message_shows() {
    let cluster = hosts();
    cluster.all_said(include_str!("setups/page.sh"));
    let keys = "unit: page, url: 'https://127.0.0.1:8443/', user: watch, password: sesame/1, headers: {X-Token: sesame-2}, \
        ca_file: /etc/lab.pem, cert_file: /etc/lab.pem, size: answer.json.nodes";
    with(&cluster, keys, &["run", "restart"]).ended(0).mentions(&["cluster x: 3 of 3 members serving"]);
    let login = "127.0.0.1:8443/', user: watch, password: sesame/1";
    for (old, new, code, words) in [
        (login, "watch:sesame%2F1@127.0.0.1:8443/'", 0, "3 of 3 healthy"),
        (login, "watch:sesame@127.0.0.1:1/?key=sesame'", 12, "nothing answers at https://127.0.0.1:1/"),
        (login, "watch:sesame/1@127.0.0.1:8443/'", 5, "`url` is not valid"),
        ("sesame/1", "'{{ typo }}'", 5, "`typo` is not defined"),
        ("X-Token: ", "X-Token:", 5, "a header has no value"),
        ("sesame/1", "sesame/2", 12, "refuses the login"),
        ("sesame-2", "sesame-3", 12, "no such token: ********"),
        ("ca_file: /etc/lab.pem, ", "", 12, "`ca_file`"),
        ("ca_file: /etc/lab.pem", "ca_file: /etc/none.pem", 12, "/etc/none.pem"),
        ("password", "pasword", 5, "did you mean `password`"),
        ("nodes", "nodes + 2", 0, "the inventory lacks members of the cluster (2 of 5)"),
    ] {
        let status = with(&cluster, &keys.replace(old, new), &["status"]);
        assert!(!status.ended(code).mentions(&[words]).to_string().contains("sesame"), "{status}");
    }
    let found = std::process::Command::new("grep").args(["-r", "sesame"]).arg(cluster.state()).output().unwrap();
    assert_eq!(found.status.code(), Some(1), "{found:?}");
}

#[test]
#[ignore = "scripts/test --all"]
fn each_unit_of_a_host_is_asked_drained_and_mended_by_itself() {
    let cluster = hosts();
    cluster.all_said(r"printf '[Service]\nExecStartPre=/bin/rm -f /run/sick-%%n\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/osd@.service
        systemctl daemon-reload; systemctl start osd@1 osd@2");
    let keys = "unit: 'osd@*', ask: 'test ! -e /run/sick-{{ unit }}', broken: answer.rc == 1, \
        drain: 'test ! -e /run/sick-{{ unit }} && echo {{ unit }} >>/run/acts', revive: 'echo back >>/run/acts'";
    with(&cluster, keys, &["run", "restart"])
        .ended(0)
        .mentions(&["6 of 6 healthy, 5 remain", "6 of 6 members serving"]);
    assert_eq!(cluster.all_said("xargs </run/acts"), ["osd@1.service back osd@2.service back"; 3]);

    cluster.said("patroni3", "touch /run/sick-osd@2.service");
    with(&cluster, keys, &["status"]).ended(11).mentions(&["no: patroni3 (osd@2.service) must be healthy first"]);
    let restart = ["exec", "all", "--", "systemctl", "restart", "osd@1"];
    with(&cluster, &format!("{keys}, cluster: unit"), &restart).ended(0).mentions(&["cluster x osd@1.service: 3 of 3"]);

    // The broken member is the last of the inventory, and its `drain` fails.
    let play = |how: &str| {
        format!(
            "- hosts: all\n  gather_facts: false\n  {how}\n  tasks:\n  - service: {{name: osd@2, state: restarted}}\n"
        )
    };
    let plays = ["", "serial: 1", "rolling: {guard: x}"]
        .iter()
        .zip(1..)
        .map(|(how, number)| cluster.file(&format!("{number}.yml"), &play(how)));
    for playbook in plays.chain(["restart".to_owned()]) {
        for breaks in ["touch /run/sick-osd@2.service", "systemctl kill -s KILL osd@2"] {
            cluster.said("patroni3", &format!("systemctl reset-failed; {breaks}"));
            let ran = with(&cluster, keys, &["run", &playbook]);
            assert!(ran.ended(0).lines("changed: ")[0].starts_with("[patroni3]"), "{ran}");
            with(&cluster, keys, &["status"]).ended(0);
            cluster.all_said("systemctl reset-failed");
        }
    }
    cluster.leaves_nothing();
}

#[test]
#[ignore = "scripts/test --all"]
fn a_member_that_gave_its_data_to_a_restarted_one_gets_time_to_catch_up() {
    let cluster = hosts();
    let unit = r"printf '[Service]\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/db.service; systemctl daemon-reload; systemctl start db";
    cluster.all_said(unit);
    let keys = "unit: db, ask: 'test ! -e /run/donor'";
    let playbook = "- hosts: patroni1,patroni2\n  gather_facts: false\n  serial: 1\n  tasks:\n  - service: {name: db, state: restarted}\n  \
        - shell: touch /run/donor; systemd-run --on-active=40 --timer-property=AccuracySec=1 rm /run/donor\n    \
        delegate_to: patroni3\n    when: inventory_hostname == 'patroni1'\n";
    with(&cluster, keys, &["run", &cluster.file("donor.yml", playbook)])
        .ended(0)
        .mentions(&["patroni3 is not healthy: the command ended with exit code 1", "3 of 3 members serving"]);
}
