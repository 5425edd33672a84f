//! Host keys that are accepted at the first connection.

use super::Scene;

const PING: &str = "- {hosts: inner, gather_facts: false, tasks: [{ping: }]}";

#[test]
#[ignore = "scripts/test --all"]
fn a_new_host_key_is_remembered_for_ssh_too_and_a_changed_one_is_refused() {
    let scene = Scene::new("new-keys");
    let direct = "Host inner\n HostName $ADDRESS\nHost *\nIdentityFile @/key";
    // With KnownHostsCommand, this machine's ssh makes the connection.
    for by_ssh in ["", "KnownHostsCommand /bin/true"] {
        let unchecked = || scene.play(PING).env("ANSIBLE_HOST_KEY_CHECKING", "false").run();
        scene.configure(&format!("{direct}\n{by_ssh}"), "");
        scene.here(": >known");
        scene.play(PING).run().ended(6);
        unchecked().ended(0).says(&["inner: accepted the unknown host key", &scene.placed("@/known")]);
        assert!(!unchecked().ended(0).text.contains("accepted"));
        scene.here("ssh -F config inner true");
        scene.on_host("rm /etc/ssh/ssh_host_*; ssh-keygen -A");
        scene.sshd("");
        let removal = scene.placed("ssh-keygen -f @/known -R etcd1");
        unchecked().ended(6).mentions(&[&removal]);
        scene.here(&removal);
        unchecked().ended(0).says(&["accepted"]);
    }
    scene.here(": >known");
    scene.configure("IdentityFile @/key", "-J gate -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null");
    scene.play(PING).run().ended(6).mentions(&["gate: unknown host key"]);
    scene.here("ssh-keyscan $ADDRESS >known");
    scene.play(PING).run().ended(0).says(&["inner: accepted", &scene.placed("@/state/known_hosts")]);
}
