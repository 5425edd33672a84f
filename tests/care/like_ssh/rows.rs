//! Keys, certificates, proxies and options: each setup is tried with `ssh` and with quorate.

use russh::keys::ssh_key::{LineEnding, PrivateKey, private, public};

use super::Scene;

/// A setup. `@/` is the operator's folder.
#[derive(Clone, Copy)]
struct Row {
    name: &'static str,
    /// A script on the control machine.
    here: &'static str,
    /// A script on the host.
    on_host: &'static str,
    sshd: &'static str,
    config: &'static str,
    /// `ansible_ssh_common_args`.
    options: &'static str,
    host: &'static str,
    command: &'static str,
    /// quorate's exit code; `ssh` must get in if it is 0, and fail otherwise.
    code: i32,
    says: &'static str,
}

const PLAIN: Row = Row {
    name: "",
    here: "",
    on_host: "",
    sshd: "",
    config: "IdentityFile @/key",
    options: "",
    host: "etcd1",
    command: "true",
    code: 0,
    says: "",
};

/// Makes what the rows share: an authority, an RSA key and another key that only their certificates let in, and a netcat on the host.
const FIRST: &str = r#"
ssh-keygen -q -N '' -t rsa -b 2048 -f ca; cp ca.pub $ROOT/etc/ssh/ca.pub
ssh-keygen -q -N '' -t rsa -b 2048 -f rsa; ssh-keygen -q -N '' -t ed25519 -f other
for key in rsa other; do ssh-keygen -q -s ca -I ops -n ops $key.pub; mv $key-cert.pub $key.signed; done
cp $ROOT/etc/ssh/ssh_host_ed25519_key.pub host.pub
printf '#!/bin/bash\nexec 3<>/dev/tcp/$1/$2\ncat <&3 &\nexec cat >&3\n' >nc; chmod 755 nc; cp nc $ROOT/usr/local/bin/nc
cat fido.pub >>$ROOT/root/authorized_keys
"#;

/// Undoes any row.
const UNDO_HERE: &str =
    "cp lab_known known; ssh-add -qD; rm -f other-cert.pub; [ ! -S master ] || ssh -S master -O exit x";
const UNDO_ON_HOST: &str = "cp /root/sshd /etc/pam.d/; cp /root/authorized_keys /home/ops/.ssh/; passwd -ql ops";

const BY_CERTIFICATE: &str = "TrustedUserCAKeys /etc/ssh/ca.pub";
const HOST_CERTIFICATE: &str = "HostCertificate /etc/ssh/host-cert.pub";
const BY_SSH: &str = "reached with this machine's ssh";

macro_rules! certify_host {
    ($options:literal, $then:literal) => {
        concat!(
            "ssh-keygen -q -s ca -h -I h -n $ADDRESS ",
            $options,
            " host.pub; cp host-cert.pub $ROOT/etc/ssh/; ",
            $then
        )
    };
}

const ROWS: &[Row] = &[
    Row {
        name: "the second pass of Match final",
        config: "Host etcd1\n HostName $ADDRESS\nHost $ADDRESS\n IdentityFile @/key\nMatch final all",
        ..PLAIN
    },
    Row {
        name: "a host certificate with SHA-2",
        here: certify_host!("", r#"echo "@cert-authority * $(cat ca.pub)" >known"#),
        sshd: HOST_CERTIFICATE,
        ..PLAIN
    },
    Row {
        name: "a host certificate with SHA-1",
        here: certify_host!("-t ssh-rsa", r#"echo "@cert-authority * $(cat ca.pub)" >known"#),
        sshd: HOST_CERTIFICATE,
        code: 6,
        says: "SHA-1",
        ..PLAIN
    },
    Row {
        name: "an expired host certificate of a known key",
        here: certify_host!("-V -2d:-1d", r#"echo "@cert-authority * $(cat ca.pub)" >>known"#),
        sshd: HOST_CERTIFICATE,
        ..PLAIN
    },
    Row {
        name: "a host key that is too short",
        here: r#"cp rsa $ROOT/etc/ssh/short; echo "$ADDRESS $(cat rsa.pub)" >known"#,
        sshd: "HostKey /etc/ssh/short",
        options: "-o RequiredRSASize=3072",
        code: 6,
        says: "2048 bits",
        ..PLAIN
    },
    Row { name: "another port than the known one", sshd: "Port 2222", options: "-p 2222 -o ConnectTimeout=0", ..PLAIN },
    Row {
        name: "a cipher that ssh_config forbids",
        sshd: "Ciphers aes128-ctr",
        options: "-c aes256-ctr",
        code: 4,
        says: "no matching cipher",
        ..PLAIN
    },
    Row {
        name: "a login that takes longer than ConnectTimeout",
        on_host: "echo 'account required pam_exec.so /usr/bin/sleep 12' >>/etc/pam.d/sshd",
        options: "-o ConnectTimeout=10",
        ..PLAIN
    },
    Row {
        name: "a certificate beside a key that only the agent can use",
        here: "cp other locked; ssh-add -q locked; ssh-keygen -qp -N secret -f locked; cp other.signed locked-cert.pub",
        sshd: BY_CERTIFICATE,
        config: "IdentityFile @/locked",
        ..PLAIN
    },
    Row {
        name: "CertificateFile for a key of the agent",
        here: "ssh-add -q rsa",
        sshd: BY_CERTIFICATE,
        config: "CertificateFile @/rsa.signed",
        ..PLAIN
    },
    Row {
        name: "an RSA certificate as -i",
        sshd: BY_CERTIFICATE,
        config: "",
        options: "-i @/rsa.signed -i @/rsa",
        ..PLAIN
    },
    Row {
        name: "options of the inventory",
        here: "sed 's/^[^ ]*/alias/' known >elsewhere; : >known",
        config: "",
        options: "-i @/key -o IdentitiesOnly=yes -o UserKnownHostsFile=@/elsewhere -o HostKeyAlias=alias -o IdentityAgent=none \
                  -o PasswordAuthentication=no -R 3128:localhost:3128",
        says: "ansible_ssh_common_args: remoteforward is not used",
        ..PLAIN
    },
    Row {
        name: "a key for the jump host in the ProxyCommand",
        config: "Host inner\n IdentityFile @/key",
        options: "-o ProxyCommand='ssh -F @/config -i @/key -W %h:%p gate'",
        host: "inner",
        ..PLAIN
    },
    Row {
        name: "netcat on a jump host without forwarding",
        sshd: "AllowTcpForwarding no",
        options: "-o ProxyCommand='ssh -F @/config gate nc %h %p'",
        host: "inner",
        ..PLAIN
    },
    Row { name: "a ProxyCommand of another kind", options: "-o ProxyCommand='@/nc %h %p'", ..PLAIN },
    Row {
        name: "a ProxyCommand that fails",
        options: "-o ProxyCommand='sh -c \"echo no route >&2\"'",
        code: 4,
        says: "its ProxyCommand says: no route",
        ..PLAIN
    },
    Row {
        name: "ForwardAgent",
        here: "ssh-add -q other",
        options: "-A",
        command: "ssh-add -l",
        says: "ED25519",
        ..PLAIN
    },
    Row { name: "no ForwardAgent", here: "ssh-add -q other", command: "test -z \"$SSH_AUTH_SOCK\"", ..PLAIN },
    Row {
        name: "SetEnv",
        sshd: "AcceptEnv SITE",
        options: "-o SetEnv=SITE=north",
        command: "test \"$SITE\" = north",
        ..PLAIN
    },
    Row {
        name: "no key at all",
        on_host: "passwd -qd ops",
        sshd: "PermitEmptyPasswords yes\nUsePAM no",
        config: "",
        ..PLAIN
    },
    Row { name: "a FIDO key that is not at hand", config: "IdentityFile @/fido\nIdentityFile @/key", ..PLAIN },
    Row {
        name: "a key file that others can read",
        here: "install -m 644 other open",
        options: "-i @/open",
        says: "mode 0644",
        ..PLAIN
    },
    Row {
        name: "a comment in the agent that is not UTF-8",
        here: r#"cp other latin; ssh-keygen -qc -C "$(printf 'J\374rgen')" -f latin; ssh-add -q latin key"#,
        config: "",
        ..PLAIN
    },
    Row { name: "a key of the agent for one host", here: "ssh-add -q -H known -h etcd1 key", config: "", ..PLAIN },
    Row { name: "only NIST curves", sshd: "KexAlgorithms ecdh-sha2-nistp384", ..PLAIN },
    Row { name: "only sntrup761", sshd: "KexAlgorithms sntrup761x25519-sha512@openssh.com", says: BY_SSH, ..PLAIN },
    Row {
        name: "a banner in Latin-1, also at the jump host",
        on_host: r"printf 'Zutritt f\374r Befugte\n' >/etc/banner",
        sshd: "Banner /etc/banner",
        options: "-J gate",
        host: "inner",
        says: BY_SSH,
        ..PLAIN
    },
    Row {
        name: "KnownHostsCommand behind a jump host",
        here: "grep -v etcd1 lab_known >known || :",
        config: "IdentityFile @/key\nHost gate\n UserKnownHostsFile @/lab_known\nHost inner\n KnownHostsCommand /bin/cat @/lab_known",
        options: "-J gate",
        host: "inner",
        says: BY_SSH,
        ..PLAIN
    },
    Row {
        name: "RevokedHostKeys",
        here: "ssh-keygen -qk -f revoked $ROOT/etc/ssh/ssh_host_*.pub",
        options: "-o RevokedHostKeys=@/revoked",
        code: 6,
        says: "revoked",
        ..PLAIN
    },
    Row {
        name: "a connection that was opened by hand",
        here: "ssh -F /dev/null -o UserKnownHostsFile=known -i key -fNM -S @/master ops@$ADDRESS >/dev/null 2>&1",
        config: "ControlPath @/master",
        says: "ControlPath",
        ..PLAIN
    },
];

/// Writes a key file whose private key would be on a FIDO device.
fn write_fido_key(scene: &Scene) {
    let public = russh::keys::load_public_key(scene.path("key.pub")).unwrap();
    let public = public::SkEd25519::new(*public.key_data().ed25519().unwrap(), "ssh:");
    let key = PrivateKey::from(private::SkEd25519::new(public, 1, vec![7; 64]).unwrap());
    key.write_openssh_file(scene.path("fido"), LineEnding::LF).unwrap();
    key.public_key().write_openssh_file(scene.path("fido.pub")).unwrap();
}

/// Tries a row with both programs, and returns what is wrong.
fn tried(scene: &Scene, row: &Row) -> Option<String> {
    scene.here(UNDO_HERE);
    scene.on_host(&format!("{UNDO_ON_HOST}\n{}", row.on_host));
    scene.sshd("");
    scene.here(row.here);
    scene.sshd(row.sshd);
    scene.configure(row.config, row.options);
    let ssh = scene.tried_here(&format!(
        "ssh -F config -o BatchMode=yes -o UpdateHostKeys=no {} {} '{}'",
        row.options, row.host, row.command
    ));
    if ssh.status.success() != (row.code == 0) {
        return Some(format!("{}: ssh ends with {}: {}", row.name, ssh.status, String::from_utf8_lossy(&ssh.stderr)));
    }
    let ran = scene.quorate(&["exec", row.host]).args(&["--", "sh", "-c", row.command]).run();
    (ran.code != Some(row.code) || !ran.text.contains(row.says)).then(|| format!("{}:\n{ran}", row.name))
}

#[test]
#[ignore = "scripts/test --all"]
fn quorate_gets_in_where_ssh_does_and_nowhere_else() {
    let scene = Scene::new("like-ssh");
    write_fido_key(&scene);
    scene.here(FIRST);
    let wrong: Vec<String> = ROWS.iter().filter_map(|row| tried(&scene, row)).collect();
    scene.here(UNDO_HERE);
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
