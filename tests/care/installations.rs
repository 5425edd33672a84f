//! etcd as packages, installers and guides set it up.

use quorate_lab::runs::{Ran, said};
use quorate_lab::{Lab, User};
use rcgen::{CertificateParams, ExtendedKeyUsagePurpose, Issuer, KeyPair};

use crate::certificates::issue;
use crate::members::wipe;
use crate::own_tasks::own;
use crate::{TURNS, all_said, run};

fn releases(lab: &Lab) -> String {
    format!("etcd_releases={}", lab.releases().display())
}

fn upgrade(lab: &Lab, to: &str) -> Ran {
    run(lab, "etcd-upgrade.yml", &["-e", &format!("etcd_version={to}"), "-e", &releases(lab)])
}

/// Gives the client ports certificates that no client may show, from their next start on.
fn for_servers_only(lab: &Lab) {
    let text = |name: &str| std::fs::read_to_string(lab.site().path("tls").join(name)).unwrap();
    let issuer = Issuer::from_ca_cert_pem(&text("ca.crt"), KeyPair::from_pem(&text("ca.key")).unwrap()).unwrap();
    for host in lab.members() {
        let mut params = CertificateParams::new([host.address.to_string(), "127.0.0.1".to_owned()]).unwrap();
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        let key = KeyPair::generate().unwrap();
        let (certificate, key) = (params.signed_by(&key, &issuer).unwrap().pem(), key.serialize_pem());
        said(lab, &host.name, &format!("cd /etc/etcd/tls; echo '{certificate}' >server.crt; echo '{key}' >server.key"));
    }
    all_said(lab, "sed -i -E '/^ETCD_(CERT|KEY)_FILE/s/member/server/' /etc/default/etcd");
}

/// With `client-cert-allowed-hostname`, the gateway does not work, so every call goes by gRPC.
#[test]
#[ignore = "scripts/test --all"]
fn looks_after_a_cluster_with_passwords_that_allows_only_named_clients() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.5.35").release("3.6.16").tls(true).auth(true).start().unwrap();
    all_said(&lab, "echo ETCD_CLIENT_CERT_ALLOWED_HOSTNAME=localhost >>/etc/default/etcd; systemctl restart etcd");
    let file = lab.etcd_password_file().unwrap();
    let play = |name: &str, variable: &str| {
        run(&lab, name, &["--etcd-password-file", file.to_str().unwrap(), "-e", &releases(&lab), "-e", variable])
    };
    play("etcd-upgrade.yml", "etcd_version=3.6.16").ended(0).says(&["all 3 members run 3.6.16"]);
    // These certificates lack that name.
    let (tls, issued) = (lab.site().path("tls"), tempfile::tempdir().unwrap());
    issue(&lab, &tls, issued.path(), 2099);
    std::fs::copy(tls.join("ca.crt"), issued.path().join("ca.crt")).unwrap();
    play("etcd-certificates.yml", &format!("etcd_certificates={}", issued.path().display()))
        .ended(3)
        .says(&["as `client-cert-allowed-hostname` requires"]);
    play("etcd-remove.yml", "member=etcd3").ended(0);
}

/// Each host has its own unit, with specifiers and a pattern.
#[test]
#[ignore = "scripts/test --all"]
fn upgrades_units_with_their_own_names_specifiers_and_patterns() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.5.35").release("3.6.16").start().unwrap();
    let script = r"set -e; cd /etc/systemd/system; unit=my-etcd-$(hostname | tr -dc 0-9).service
        systemctl disable -q --now etcd; mv etcd.service $unit
        mkdir /etc/etcd.d; grep -v ^ETCD_NAME= /etc/default/etcd >/etc/etcd.d/member; rm /etc/default/etcd
        printf 'ETCD_PROXY=off\nETCD_ENABLE_V2=false\n' >/etc/etcd.d/old
        all=$(printf '%%%s,' a A b B C d E f g G h H i I j J l L M n N o p P q s S t T u U v V w W y Y)
        sed -i 's|^EnvironmentFile.*|EnvironmentFile=/etc/etcd.d/*\nEnvironment=ETCD_NAME=%m ALL='$all'|; s/--election/--proxy-dial-timeout=9 &/' $unit
        systemctl daemon-reload; systemctl enable -q --now $unit";
    all_said(&lab, script);
    let ran = upgrade(&lab, "3.6.16");
    ran.ended(0).says(&["stop my-etcd-2.service", "all 3 members run 3.6.16"]);
    assert_eq!(all_said(&lab, "echo /etc/etcd.d/*; cat /etc/etcd.d/old"), ["/etc/etcd.d/member /etc/etcd.d/old"; 3]);

    // With a second unit, only the inventory knows which one is meant.
    said(&lab, "etcd2", "cd /etc/systemd/system; cp my-etcd-2.service events.service");
    run(&lab, "etcd-health.yml", &["-e", "etcd_health_timeout=1"])
        .ended(4)
        .says(&["set `etcd_unit`", "events.service"]);
    run(&lab, "etcd-restart.yml", &["-e", r#"{"etcd_unit": "my-etcd-{{ inventory_hostname[-1] }}"}"#]).ended(0);
}

/// RHEL's package passes variables as flags through bash, and 3.4 refuses an option that is set both ways. The certificate of the client
/// port is for servers only, so the gateway does not work. The unit has a second name, as Debian's has.
#[test]
#[ignore = "scripts/test --all"]
fn upgrades_a_packaged_unit_that_passes_variables_through_a_shell() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.3.27").release("3.4.23").tls(true).start().unwrap();
    for_servers_only(&lab);
    let script = r#"set -e; systemctl disable -q --now etcd; rm /etc/systemd/system/etcd.service; . /etc/default/etcd
printf 'ETCD_%s_PEER_URLS=%s:2380\n' LISTEN ${ETCD_ADVERTISE_CLIENT_URLS%:*} INITIAL_ADVERTISE ${ETCD_ADVERTISE_CLIENT_URLS%:*} >>/etc/default/etcd
printf 'ETCD_CA_FILE=%s\nETCD_DEBUG=False\n' $ETCD_TRUSTED_CA_FILE >>/etc/default/etcd
cat >/usr/lib/systemd/system/etcd.service <<'END'
[Service]
Type=notify
User=etcd
WorkingDirectory=/var/lib/etcd/
EnvironmentFile=-/etc/default/%p
ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/local/bin/etcd --data-dir=\"${ETCD_DATA_DIR}\" \
    --max-wals 6 --name=\"${ETCD_NAME}\" --listen-client-urls=\"${ETCD_LISTEN_CLIENT_URLS}\""
[Install]
WantedBy=multi-user.target
Alias=etcd2.service
END
systemctl daemon-reload; systemctl enable -q --now etcd"#;
    all_said(&lab, script);
    upgrade(&lab, "3.4.23").ended(0).says(&["all 3 members run 3.4.23"]);
    let command = r#"ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/local/bin/etcd --max-wals 6""#;
    let written = all_said(
        &lab,
        r"sed -n '/^ExecStart=./,$p' /etc/systemd/system/etcd.service.d/zz-quorate-options.conf | tr -s '\\\n ' ' '",
    );
    assert_eq!(written, [command; 3]);
    said(&lab, "etcd2", "systemctl stop etcd");
    run(&lab, "etcd-restart.yml", &[]).ended(0);
}

#[test]
#[ignore = "scripts/test --all"]
fn upgrades_and_replaces_members_that_make_their_own_certificates() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.4.23").release("3.5.35").start().unwrap();
    all_said(&lab, "systemctl stop etcd; rm -r /var/lib/etcd/member");
    let script = r"sed -i 's/http:/https:/g; /LISTEN_CLIENT/s|=.*|=https://0.0.0.0:2379|' /etc/default/etcd /etc/systemd/system/etcd.service
        printf 'ETCD_AUTO_TLS=true\nETCD_PEER_AUTO_TLS=true\n' >>/etc/default/etcd; systemctl daemon-reload; systemctl start --no-block etcd";
    all_said(&lab, script);
    all_said(&lab, "systemctl start etcd");
    // 3.4.23 gives no hash for the revision up to which an idle cluster is compacted.
    let tool = "etcdctl --endpoints https://127.0.0.1:2379 --insecure-transport=false --insecure-skip-tls-verify";
    said(
        &lab,
        "etcd1",
        &format!("{tool} put a 1 && {tool} put a 2 && {tool} compact --physical 3 && ! {tool} endpoint hashkv --rev 3"),
    );
    let ran = upgrade(&lab, "3.5.35");
    ran.ended(0).says(&["all 3 members run 3.5.35"]);
    assert!(!ran.said.contains("cannot check that all members hold the same keys"), "{ran}");
    run(&lab, "restart.yml", &["--limit", "etcd2"]).ended(0);
    wipe(&lab, "etcd3");
    let options = r#"{"etcd_options": {"auto-tls": true, "peer-auto-tls": true}}"#;
    run(&lab, "etcd-replace.yml", &["-e", "member=etcd3", "-e", "host=etcd3", "-e", &releases(&lab), "-e", options])
        .ended(0);
}

/// The user's home folder appears only after sshd has refused a login, as one that comes from the network may.
#[test]
#[ignore = "scripts/test --all"]
fn a_login_that_is_refused_while_the_host_boots_is_tried_again() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.5.35").user(User::Ops).start().unwrap();
    let script = r#"cat >/etc/systemd/system/late.service <<'END'
[Unit]
Before=ssh.service
After=systemd-user-sessions.service
[Service]
ExecStartPre=/bin/mv /home/ops /home/late
ExecStart=/bin/sh -c 'until journalctl -b -u ssh | grep -q "authenticating user ops"; do sleep 1; done; mv /home/late /home/ops'
[Install]
WantedBy=multi-user.target
END
systemctl enable -q late"#;
    said(&lab, "etcd3", script);
    own(&lab, "- hosts: etcd3\n  become: true\n  tasks:\n  - reboot: {reboot_timeout: 90}\n", &[]).ended(0);
    said(&lab, "etcd3", "journalctl -b -u ssh | grep 'authenticating user ops'");
}
