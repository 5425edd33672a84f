//! Certificates: a new cluster gets them, and they are renewed before and after they have expired, by runs that are killed on the way.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use quorate_lab::runs::said;
use quorate_lab::{HEALTHY, Lab};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, PKCS_ECDSA_P256_SHA256, date_time_ymd,
};

use crate::members::{killed_at_each_act, while_clients_write, wipe};
use crate::{TURNS, all_said, run};

/// Makes an authority of its own name in the folder.
pub(crate) fn authority(folder: &Path, name: &str) {
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap();
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    fs::write(folder.join("ca.crt"), params.self_signed(&key).unwrap().pem()).unwrap();
    fs::write(folder.join("ca.key"), key.serialize_pem()).unwrap();
}

/// Issues a certificate for each member, as an administrator's authority would, which ends in December of the last year.
pub(crate) fn issue(lab: &Lab, authority: &Path, folder: &Path, last_year: i32) {
    let text = |name: &str| fs::read_to_string(authority.join(name)).unwrap();
    let issuer = Issuer::from_ca_cert_pem(&text("ca.crt"), KeyPair::from_pem(&text("ca.key")).unwrap()).unwrap();
    for host in lab.members() {
        let names = [host.address.to_string(), "127.0.0.1".to_owned(), host.name.clone()];
        let mut params = CertificateParams::new(names).unwrap();
        params.distinguished_name.push(DnType::CommonName, host.name.as_str());
        (params.not_before, params.not_after) = (date_time_ymd(2025, 1, 1), date_time_ymd(last_year, 12, 1));
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap();
        let certificate = params.signed_by(&key, &issuer).unwrap();
        fs::write(folder.join(format!("{}.crt", host.name)), certificate.pem()).unwrap();
        fs::write(folder.join(format!("{}.key", host.name)), key.serialize_pem()).unwrap();
    }
}

#[test]
#[ignore = "scripts/test --all"]
fn sets_up_a_cluster_and_renews_its_certificates() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.5.35").start().unwrap();
    lab.members().iter().for_each(|host| wipe(&lab, &host.name));
    let issued = tempfile::tempdir().unwrap();
    authority(issued.path(), "first");
    let (folder, releases) = (
        format!("etcd_certificates={}", issued.path().display()),
        format!("etcd_releases={}", lab.releases().display()),
    );
    let new = ["-e", "etcd_version=3.5.35", "-e", &releases, "-e", &folder];
    killed_at_each_act(&lab, "etcd-new.yml", &new);
    run(&lab, "etcd-new.yml", &new).ended(0).changed(0);

    // quorate issued them for a year.
    let ends = ["-e", "etcd_certificate_days=400", "-e", "etcd_fail_on_certificates=true"];
    run(&lab, "etcd-health.yml", &ends).ended(9).says(&["cert-file: /etc/etcd/member.crt"]);
    let renew = ["-e", folder.as_str()];
    run(&lab, "etcd-certificates.yml", &renew).ended(0).says(&["to have a new one issued, delete it first"]);

    let starts = || crate::pauses::starts(&lab);
    let before = starts();
    issue(&lab, issued.path(), issued.path(), 2099);
    run(&lab, "etcd-certificates.yml", &renew).ended(0).changed(1);
    assert_eq!(starts(), before, "3.5 reads new certificates by itself");
    run(&lab, "etcd-certificates.yml", &renew).ended(0).changed(0);

    // A new member with certificates of another authority is refused before the old one is removed.
    let other = tempfile::tempdir().unwrap();
    authority(other.path(), "other");
    wipe(&lab, "etcd3");
    let replace = |folder: &Path| {
        let folder = format!("etcd_certificates={}", folder.display());
        run(&lab, "etcd-replace.yml", &["-e", "member=etcd3", "-e", "host=etcd3", "-e", &releases, "-e", &folder])
    };
    let refused = replace(other.path());
    refused.says(&["the new member would reject each other's certificates"]);
    assert!(refused.code != Some(0) && !refused.said.contains("remove etcd3"), "{refused}");
    replace(issued.path()).ended(0).says(&["remove etcd3", "add etcd3 to the cluster"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_new_authority_takes_three_rounds_while_clients_write() {
    let _turn = TURNS.own();
    let lab = Arc::new(Lab::builder().etcd("3.5.35").tls(true).start().unwrap());
    lab.wait_healthy(HEALTHY).unwrap();
    let issued = tempfile::tempdir().unwrap();
    authority(issued.path(), "second");
    let folder = format!("etcd_certificates={}", issued.path().display());
    let refused = |round: &str| {
        run(&lab, "etcd-certificates.yml", &["-e", &folder, "-e", &format!("round={round}")]).ended(3).clone()
    };
    refused("renew")
        .says(&["does not trust the authority of the new certificate", "  next: run this with `-e round=trust`"]);
    refused("drop").says(&["still uses a certificate of the old authority", "  next: start with `-e round=trust`"]);
    assert!(!issued.path().join("etcd1.crt").exists(), "what was refused has issued nothing");

    let round = |round: &str| {
        let arguments = ["-e", &folder, "-e", &format!("round={round}")];
        while_clients_write(&lab, round, || killed_at_each_act(&lab, "etcd-certificates.yml", &arguments));
    };
    // The clients' own files.
    let tls = lab.site().path("tls");
    let text = |path: &Path| fs::read_to_string(path).unwrap();
    let (old, new) = (text(&tls.join("ca.crt")), text(&issued.path().join("ca.crt")));

    round("trust");
    refused("drop").says(&["  next: renew the certificates first, without `round`"]);
    fs::write(tls.join("ca.crt"), format!("{old}\n{new}")).unwrap();
    round("renew");
    let mut params = CertificateParams::new(["client".to_owned()]).unwrap();
    params.distinguished_name.push(DnType::CommonName, "client");
    let issuer = KeyPair::from_pem(&text(&issued.path().join("ca.key"))).unwrap();
    let issuer = Issuer::from_ca_cert_pem(&new, issuer).unwrap();
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap();
    fs::write(tls.join("client.crt"), params.signed_by(&key, &issuer).unwrap().pem()).unwrap();
    fs::write(tls.join("client.key"), key.serialize_pem()).unwrap();
    round("drop");
    fs::write(tls.join("ca.crt"), new).unwrap();
    lab.wait_healthy(HEALTHY).unwrap();
    assert_eq!(all_said(&lab, "grep -c BEGIN /etc/etcd/tls/ca.crt"), ["1"; 3]);
}

/// Certificates that have already ended: members refuse each other, and none could be renewed alone.
#[test]
#[ignore = "scripts/test --all"]
fn expired_certificates_are_renewed_in_one_short_stop() {
    let _turn = TURNS.own();
    // 2.3 reads certificates only at its start.
    let lab = Lab::builder().etcd("2.3.8").tls(true).start().unwrap();
    lab.wait_healthy(HEALTHY).unwrap();
    let (tls, old) = (lab.site().path("tls"), tempfile::tempdir().unwrap());
    issue(&lab, &tls, old.path(), 2025);
    for host in lab.members() {
        for kind in ["crt", "key"] {
            let text = fs::read_to_string(old.path().join(format!("{}.{kind}", host.name))).unwrap();
            said(&lab, &host.name, &format!("cat >/etc/etcd/tls/member.{kind} <<'E'\n{text}E"));
        }
    }
    // With the key of their authority, quorate issues the new ones.
    let issued = tempfile::tempdir().unwrap();
    for name in ["ca.crt", "ca.key"] {
        fs::copy(tls.join(name), issued.path().join(name)).unwrap();
    }
    all_said(&lab, "systemctl restart --no-block etcd.service");
    let folder = format!("etcd_certificates={}", issued.path().display());
    run(&lab, "etcd-certificates.yml", &["-e", &folder])
        .ended(3)
        .says(&["all members must restart at once", "`--accept-downtime` allows that"]);
    run(&lab, "etcd-certificates.yml", &["-e", &folder, "--accept-downtime"]).ended(0);
    lab.wait_healthy(HEALTHY).unwrap();
}
