//! `synchronize`, with this machine's rsync on both sides.

use super::Scene;

/// `inner` is behind a jump host, and has its key in ssh_config only. Many files that differ a little fill the buffers of both directions.
const FILES: &str = r#"
cp /usr/bin/rsync $ROOT/usr/bin/ && cp -L "$(ldd /usr/bin/rsync | awk '/libpopt/ { print $3 }')" $ROOT/usr/lib/
mkdir -p files/site/.git files/many && echo one >"files/site/it's a file" && echo x >files/site/.git/config
head -c 60000000 /dev/urandom | split -b 100000 - files/many/
"#;

const PLAYS: &str = "- hosts: inner
  gather_facts: false
  tasks:
    - {synchronize: &site {src: site/, dest: '~/site', delete: true, rsync_opts: [--exclude .git]}, check_mode: true, register: dry}
    - {synchronize: *site, register: first}
    - {synchronize: *site, register: again}
    - shell: cd && test ! -e site/.git && cat site/it* && touch site/extra
    - {synchronize: *site, register: tidied, delegate_to: localhost}
    - assert: {that: [dry is changed, first is changed, again is not changed, '\"*deleting   extra\" in tidied.stdout_lines']}
    - {synchronize: {src: many, dest: /root/}, become: true, become_method: su, vars: {ansible_su_pass: sesame}}
    - {synchronize: {src: many, dest: /root/, rsync_opts: [--ignore-times, --block-size=64]}, become: true}
    - {synchronize: {src: /root/many/, dest: back, mode: pull}, become: true}
    - {synchronize: {src: /home/ops/site/, dest: /tmp/copy}, delegate_to: inner}
    - {synchronize: {src: /tmp/copy/, dest: /root/relayed}, delegate_to: etcd1, become: true}
    - {synchronize: {src: site/, dest: /tmp/a/b, rsync_path: mkdir -p /tmp/a && rsync}, become: true}
    - {synchronize: {src: site/, dest: /root/denied}, ignore_errors: true, register: denied}
    - {synchronize: {src: missing/, dest: /tmp/}, ignore_errors: true, register: missing}
    - {synchronize: {src: site/, dest: /tmp/, rsync_path: no-rsync}, ignore_errors: true, register: lacking}
    - {synchronize: {src: site/, dest: /tmp/, rsync_opts: [--no-such]}, ignore_errors: true, register: wrong}
    - assert:
        that: [\"'Permission denied' in denied.msg\", missing.rc == 23, \"'no-rsync: not found' in lacking.msg\", wrong.rc == 1]
";

#[test]
#[ignore = "scripts/test --all"]
fn rsync_uses_the_route_the_key_and_the_become_of_quorate() {
    let scene = Scene::new("synchronize");
    scene.here(FILES);
    scene.on_host("echo root:sesame | chpasswd; ldconfig");
    scene.configure("Host inner\n ProxyJump gate\nHost *\nIdentityFile @/key", "");
    scene.play(PLAYS).run().ended(0);
    scene.here("diff -r files/many back && diff -r files/many $ROOT/root/many");
    assert_eq!(scene.on_host("cat /root/relayed/it*; stat -c %U /tmp/a; pgrep -c rsync || :"), "one\nops\n0\n");
}
