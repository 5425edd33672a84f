//! Which hosts and variables an inventory has, by its sources and Ansible's settings.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Output;

use serde_json::{Value, json};

use super::{Quorate, code, stderr, stdout};

const HERE: &str = "- {hosts: localhost, gather_facts: false, tasks: [debug: {msg: worked}]}\n";
const ALL: &str = "- {hosts: all, connection: local, gather_facts: false, tasks: [debug: {msg: worked}]}\n";

impl Quorate {
    /// Runs a command line without quotes, checks its exit code, and returns its output.
    #[track_caller]
    pub(super) fn ending(&self, wanted: i32, line: &str) -> Output {
        let words: Vec<&str> = line.split(' ').collect();
        let (environment, words) = words.split_at(words.iter().take_while(|word| word.contains('=')).count());
        let variables = environment.iter().filter_map(|word| word.split_once('='));
        let output = self.command(words).envs(variables).output().unwrap();
        assert_eq!(code(&output), wanted, "{line}\n{}{}", stdout(&output), stderr(&output));
        output
    }

    /// Writes a file with these permissions.
    pub(super) fn file_with_mode(&self, name: &str, text: &str, mode: u32) {
        self.file(name, text);
        fs::set_permissions(self.folder.path().join(name), Permissions::from_mode(mode)).unwrap();
    }

    #[track_caller]
    fn json(&self, line: &str) -> Value {
        serde_json::from_str(&stdout(&self.ending(0, line))).unwrap()
    }

    #[track_caller]
    fn hosts(&self, line: &str) -> Vec<String> {
        let output = self.ending(0, &format!("{line} --list-hosts"));
        stdout(&output).lines().skip(1).map(|line| line.trim().to_owned()).collect()
    }
}

#[test]
fn a_listed_localhost_with_a_local_connection_needs_no_sshd() {
    let quorate = Quorate::new();
    quorate.file("keyword.yml", "- {hosts: all, connection: local, gather_facts: false, tasks: [command: 'true']}\n");
    quorate.file("plain.yml", "- {hosts: all, gather_facts: false, tasks: [command: 'true']}\n");
    for line in ["run keyword.yml -i localhost,", "run plain.yml -i localhost, -c local"] {
        assert!(stdout(&quorate.ending(0, line)).contains("changed: [localhost]"), "{line}");
    }
}

#[test]
fn localhost_needs_no_inventory_and_a_run_without_any_host_is_a_warning() {
    let quorate = Quorate::new();
    quorate.file("here.yml", HERE).file("all.yml", ALL).file("empty", "");
    for source in ["", " -i empty", " -i /dev/null", " -i nowhere"] {
        assert!(stdout(&quorate.ending(0, &format!("run here.yml{source}"))).contains("worked"));
        quorate.ending(5, &format!("run all.yml{source} --strict"));
    }
    for source in ["", " -i empty", " -i /dev/null"] {
        assert!(stderr(&quorate.ending(0, &format!("run all.yml{source}"))).contains("nothing is done"));
    }
    quorate.ending(5, "run all.yml -i nowhere");
    assert!(stderr(&quorate.ending(0, "run all.yml --syntax-check")).contains("no inventory given"));
    quorate.ending(5, "run all.yml --syntax-check --strict");
    quorate.ending(5, "run all.yml --syntax-check --strict -i empty");
    assert!(stderr(&quorate.ending(5, "run all.yml -i emty")).contains("did you mean `empty`?"));
    quorate
        .file("all.yml", "- {hosts: all, tasks: [debug: {msg: '{{ base }}'}]}\n")
        .file("group_vars/all.yml", "base: 1\n");
    let said = stderr(&quorate.ending(0, "run all.yml"));
    assert!(said.contains("`-i INVENTORY`") && !said.contains("not defined"), "{said}");
}

#[test]
fn localhost_has_its_host_vars_without_being_in_the_inventory() {
    let quorate = Quorate::new();
    quorate.file("here.yml", &HERE.replace("worked", "'{{ word }}'")).file("host_vars/localhost.yml", "word: mine\n");
    assert!(stdout(&quorate.ending(0, "run here.yml")).contains("mine"));
}

#[test]
fn a_missing_source_is_refused_where_it_leaves_no_host() {
    let quorate = Quorate::new();
    quorate.file("here.yml", HERE).file("both.yml", &format!("{HERE}{ALL}"));
    for line in ["run both.yml -i nowhere", "inventory -i nowhere --list", "run here.yml -i nowhere --strict"] {
        assert!(stderr(&quorate.ending(5, line)).contains("nowhere: no such inventory"));
    }
    quorate.ending(0, "ANSIBLE_INVENTORY=nowhere run both.yml --syntax-check");
    quorate.ending(5, "ANSIBLE_INVENTORY=nowhere run both.yml --job night");
    quorate.ending(5, "run both.yml -i /dev/null --job night");
    assert!(
        stderr(&quorate.ending(0, "run both.yml -i h1, -i nowhere")).contains("[WARNING]: skipped nowhere: no such")
    );
    quorate.ending(5, "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED=yes run here.yml -i nowhere");
    quorate.ending(5, "ANSIBLE_INVENTORY_UNPARSED_FAILED=yes run here.yml");
}

/// An inventory of which Ansible reads `w1`, and not `d1`.
const BROKEN: &str = "[web]\nw1\n[d b]\nd1\n";

#[test]
fn a_source_with_a_fault_is_read_as_far_as_ansible_reads_it() {
    let quorate = Quorate::new();
    quorate.file("all.yml", ALL).file("web.yml", &ALL.replace("all", "web")).file("db.yml", &ALL.replace("all", "db"));
    quorate
        .file("inv/a", "h1\n")
        .file("inv/b", BROKEN)
        .file("inv/c.yml", "word: 1\nx: {host: {x1: }, hosts: {x2: }}\n");
    quorate.file("inv/d.yml", "junk\nall: [\n");
    assert_eq!(quorate.hosts("exec all -i inv"), ["h1", "w1", "x2"]);
    let said = stderr(&quorate.ending(0, "run all.yml -i inv"));
    assert!(said.starts_with("[WARNING]: not a section") && said.contains("inv/b:3:1"), "{said}");
    quorate.ending(0, "run web.yml -i inv/b");
    quorate.ending(0, "run web.yml all.yml -i inv -l w1");
    for line in ["run db.yml -i inv", "run all.yml -i inv/b"] {
        assert!(stderr(&quorate.ending(5, line)).contains("has no hosts without it"), "{line}");
    }
    for rest in ["run all.yml --strict", "run all.yml --job night", "run ping", "status"] {
        assert!(stderr(&quorate.ending(5, &format!("{rest} -i inv"))).contains("not a section"), "{rest}");
    }
    quorate.ending(5, "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED=yes run all.yml -i inv");
}

#[test]
fn a_source_that_may_describe_a_cluster_is_never_skipped() {
    let with_guards = format!("{BROKEN}[web:vars]\nquorate_guards=['etcd']\n");
    for (files, words) in [
        (&[("broken", with_guards.as_str())][..], "-i broken"),
        (&[("broken", BROKEN), ("group_vars/db/own.yml", "etcd_unit: own\n")], "-i broken"),
        (&[("broken", BROKEN), ("more", "[db:vars]\netcd_unit=own\n[db]\n")], "-i broken -i more"),
        (&[("broken", BROKEN)], "-i broken -e etcd_unit=own"),
        (&[("members", "d1 etcd_unit=own\n")], "-i membres"),
        (&[("cloud.yml", "plugin: own\nregions: [\n")], "-i cloud.yml"),
        (&[("sealed", "$ANSIBLE_VAULT;1.1;AES256\n3030\n")], "-i sealed"),
        (&[], "-i fails.sh"),
    ] {
        let quorate = Quorate::new();
        quorate.file("all.yml", ALL).file_with_mode("fails.sh", "#!/bin/sh\nexit 1\n", 0o755);
        for (name, text) in files {
            quorate.file(name, text);
        }
        let said = stderr(&quorate.ending(5, &format!("run all.yml -i h1, {words}")));
        assert!(said.contains("may describe a cluster"), "{words}: {said}");
    }
}

#[test]
fn a_source_that_breaks_during_the_run_is_not_refreshed() {
    let quorate = Quorate::new();
    let tasks = "copy: {content: '[a b]', dest: '{{ playbook_dir }}/hosts'}, meta: refresh_inventory";
    quorate.file("hosts", "h1\n").file("site.yml", &ALL.replace("debug: {msg: worked}", tasks));
    assert!(stdout(&quorate.ending(5, "run site.yml -i hosts")).contains("cannot be read any more"));
}

#[test]
fn vars_plugins_are_named_if_ansible_core_is_missing() {
    for (file, setting) in [
        ("vars_plugins/own.py", ""),
        ("roles/r/vars_plugins/own.py", ""),
        ("elsewhere/own.py", "vars_plugins = elsewhere"),
        ("unused", "vars_plugins_enabled = host_group_vars, a.b.own.py"),
    ] {
        let quorate = Quorate::new();
        quorate
            .file(file, "")
            .file("ansible.cfg", &format!("[defaults]\n{setting}\n"))
            .file("roles/r/tasks/main.yml", "");
        quorate.file("p.yml", "- {hosts: localhost, gather_facts: false, roles: [r]}\n");
        let said = stderr(&quorate.ending(0, "PATH=/nowhere run p.yml"));
        assert!(said.contains("own.py: the variables of this vars plugin are missing"), "{said}");
        quorate.ending(5, "PATH=/nowhere run p.yml --strict");
    }
}

#[test]
fn lines_may_end_with_a_carriage_return_alone() {
    let quorate = Quorate::new();
    quorate.file("ansible.cfg", "# Ours\r[defaults]\rinventory = hosts\r").file("hosts", "# Ours\r[web]\rw1\rw2\r");
    assert_eq!(quorate.hosts("exec web"), ["w1", "w2"]);
    quorate.file("p.yml", "- hosts: web\r  taks: []\r").file("vars.json", "// Ours\n{\"a\": 1}\n");
    assert!(stderr(&quorate.ending(5, "run p.yml")).contains("p.yml:2:3"));
    assert!(stderr(&quorate.ending(5, "inventory --list -e @vars.json")).contains("a comment begins with `#`"));
}

#[test]
fn settings_keep_files_out_of_the_inventory() {
    let quorate = Quorate::new();
    quorate
        .file("inv/hosts", "node1\n")
        .file("inv/keys/admin.creds", "secret\n")
        .file("inv/artifacts/token", "token\n");
    quorate.file(
        "ansible.cfg",
        "[defaults]\ninventory_ignore_extensions = ~, .creds\n[inventory]\nignore_patterns = ^art\n",
    );
    assert_eq!(quorate.hosts("exec all -i inv"), ["node1"]);
    assert_eq!(quorate.json("inventory -i inv --list")["ungrouped"]["hosts"], json!(["node1"]));
    quorate.file("inv/more.yml", "all: {hosts: {node2: }}\n");
    assert_eq!(quorate.hosts("ANSIBLE_INVENTORY_ENABLED=yaml exec all -i inv"), ["node2"]);
}

#[test]
fn a_script_has_only_the_hosts_of_its_groups() {
    let quorate = Quorate::new();
    let listed = json!({"_meta": {"hostvars": {"w1": {"a": 1}, "retired": {"a": 2}}}, "web": ["w1"]});
    quorate.file_with_mode("hosts.sh", &format!("#!/bin/sh\necho slow >&2\necho '{listed}'\n"), 0o755);
    assert_eq!(quorate.json("inventory -i hosts.sh --list")["_meta"]["hostvars"], json!({"w1": {"a": 1}}));
    assert!(stderr(&quorate.ending(0, "inventory -i hosts.sh --list")).contains("hosts.sh: slow"));
    quorate.file_with_mode("wrong.sh", "#!/bin/sh\necho '{\"web\": {\"hosts\": \"w1\"}}'\n", 0o755);
    assert!(stderr(&quorate.ending(0, "inventory -i wrong.sh --list")).contains("must be a list, found text"));
}

#[test]
fn toml_is_read_in_the_order_of_the_file() {
    let quorate = Quorate::new();
    let text = "[web.hosts.z]\nport = 0x10\n[web.hosts]\n\"a[1:2]:2222\" = {}\n1 = { on = true, rate = 1.5 }\n\
        [web.vars]\nlist = [\"x\"]\n[site]\nchildren = [\"web\"]\n";
    quorate.file("hosts.toml", text).file("list.toml", "[web]\nhosts = [\"a\"]\n");
    assert_eq!(quorate.hosts("exec site -i hosts.toml"), ["z", "a1", "a2", "1"]);
    let vars = &quorate.json("inventory -i hosts.toml --list")["_meta"]["hostvars"];
    assert_eq!(vars["z"], json!({"list": ["x"], "port": 16}));
    assert_eq!(vars["1"], json!({"list": ["x"], "on": true, "rate": 1.5}));
    assert_eq!(vars["a2"]["ansible_port"], 2222);
    assert!(stderr(&quorate.ending(0, "inventory -i list.toml --list")).contains("`hosts` must be a table"));
}

#[test]
fn an_inventory_that_is_written_as_yaml_or_toml_reads_back_the_same() {
    let quorate = Quorate::new();
    quorate.file(
        "hosts",
        "solo\n[web]\nw1 n=1 text='a: b'\n[db]\nw1\n[site:children]\nweb\ndb\n[site:vars]\nlist=[1, 2]\n",
    );
    let wanted = quorate.json("inventory -i hosts --list --export")["_meta"].clone();
    for (option, file) in [("--yaml", "again.yml"), ("--toml", "again.toml")] {
        quorate.ending(0, &format!("inventory -i hosts --list --export {option} --output {file}"));
        let again = quorate.json(&format!("inventory -i {file} --list --export"));
        assert_eq!((&again["_meta"], &again["site"]["vars"]), (&wanted, &json!({"list": [1, 2]})), "{file}");
    }
    quorate.file("tagged.yml", "all: {hosts: {h: {raw: !unsafe '{{ x }}'}}}\n");
    assert_eq!(
        stdout(&quorate.ending(0, "inventory -i tagged.yml --host h -y -e a=b")),
        "a: b\nraw: !unsafe \"{{ x }}\"\n"
    );
}

#[test]
fn settings_change_the_precedence_and_merge_mappings() {
    let quorate = Quorate::new();
    quorate.file("hosts.yml", "web: {hosts: {w1: {m: {c: 3}}}, vars: {v: inventory, m: {a: {x: 1}}}}\n");
    quorate.file("group_vars/all.yml", "v: file\nm: {a: {y: 2}}\n");
    assert_eq!(quorate.json("inventory -i hosts.yml --host w1"), json!({"v": "file", "m": {"c": 3}}));
    quorate.file(
        "ansible.cfg",
        "[defaults]\nhash_behaviour = merge\nprecedence = all_plugins_inventory, groups_inventory\n",
    );
    let merged = json!({"v": "inventory", "m": {"a": {"x": 1, "y": 2}, "c": 3, "d": 4, "e": 5}});
    assert_eq!(quorate.json(r#"inventory -i hosts.yml --host w1 -e {"m":{"d":4}} -e {"m":{"e":5}}"#), merged);
}

#[test]
fn names_of_groups_can_be_made_valid() {
    let quorate = Quorate::new();
    quorate
        .file("hosts", "[1st:children]\nweb-a\n[web-a:vars]\nv=1\n[web-a]\nw1\n")
        .file("group_vars/web_a.yml", "w: 2\n");
    let always = "ANSIBLE_TRANSFORM_INVALID_GROUP_CHARS=always";
    assert_eq!(quorate.hosts(&format!("{always} exec _st -i hosts")), ["w1"]);
    assert_eq!(quorate.json(&format!("{always} inventory -i hosts --host w1")), json!({"v": 1, "w": 2}));
    let silent = quorate.ending(0, "ANSIBLE_TRANSFORM_INVALID_GROUP_CHARS=ignore inventory -i hosts --graph web-a");
    assert_eq!(stderr(&silent), "");
}

#[test]
fn host_lists_have_ranges_if_that_plugin_is_enabled() {
    let quorate = Quorate::new();
    assert_eq!(quorate.hosts("ANSIBLE_INVENTORY_ENABLED=advanced_host_list exec all -i n[0:4:2],"), ["n0", "n2", "n4"]);
    assert_eq!(quorate.hosts("exec all -i n[0:4],"), ["n[0:4]"]);
    assert!(stderr(&quorate.ending(0, "exec all -i n[0:4], --list-hosts")).contains("can't contain ranges"));
    quorate.file("all.yml", ALL).ending(5, "run all.yml -i n[0:4], --strict");
}

#[test]
fn likely_mistakes_that_ansible_accepts_are_warnings_unless_the_run_is_strict() {
    let quorate = Quorate::new();
    quorate.file("all.yml", ALL).file("misspelt", "h1 ansbile_user=x\n").file("ini.yml", "[web]\nh1\n");
    quorate.file("ports", "h1\nh2 ansible_port=many\n").file_with_mode("open", "h1\n", 0o666);
    for (words, warning) in [
        ("-i misspelt", "did you mean `ansible_user`?"),
        ("-i ports -l h1", "`many` is not a port"),
        ("-i open", "every user on this machine can write"),
        ("-i ini.yml -l web,gone", "`gone`"),
        ("-i ini.yml -e word", "`word` is not `key=value`"),
    ] {
        let output = quorate.ending(0, &format!("run all.yml {words}"));
        assert!((stderr(&output) + &stdout(&output)).contains(warning), "{words}: {}", stderr(&output));
        assert!(stderr(&quorate.ending(5, &format!("run all.yml {words} --strict"))).contains(warning));
    }
    assert!(stderr(&quorate.ending(5, "run all.yml -i ini.yml -l wbe")).contains("did you mean `web`?"));
}

#[test]
fn a_play_sees_the_group_vars_beside_its_own_playbook() {
    let quorate = Quorate::new();
    let play = |that: &str| format!("- {{hosts: all, gather_facts: false, tasks: [assert: {{that: [{that}]}}]}}\n");
    quorate.file("inv/hosts", "h1 ansible_connection=local\n").file("group_vars/all.yml", "top: 1\nboth: top\n");
    quorate.file("sub/group_vars/all.yml", "sub: 1\nboth: sub\n");
    quorate.file("sub/p.yml", &play("top is undefined, sub == 1, both == 'sub', hostvars.h1.both == 'sub'"));
    let top = play("top == 1, sub is undefined, both == 'top', hostvars.h1.both == 'top'");
    quorate.file("site.yml", &format!("- import_playbook: sub/p.yml\n{top}"));
    quorate.ending(0, "run site.yml -i inv/hosts");
    // What guards need stays visible.
    quorate.file("group_vars/all.yml", "etcd_unit: own\n").file("sub/p.yml", &play("etcd_unit == 'own', sub == 1"));
    quorate.file("site.yml", "- import_playbook: sub/p.yml\n").ending(0, "run site.yml -i inv/hosts");
    quorate
        .file("roles/r/group_vars/all.yml", "both: role\n")
        .file("roles/r/tasks/main.yml", "- assert: {that: both == 'role'}\n");
    quorate.file("role.yml", "- {hosts: all, gather_facts: false, roles: [r]}\n");
    quorate.ending(0, "ANSIBLE_PLAYBOOK_VARS_ROOT=bottom run role.yml -i inv/hosts");
}

#[test]
fn a_refreshed_inventory_has_new_hosts_and_keeps_those_of_tasks() {
    let quorate = Quorate::new();
    let site = "- hosts: all\n  connection: local\n  gather_facts: false\n  tasks:\n    - add_host: {name: added}\n    \
        - copy: {content: 'new.invalid word=fresh', dest: '{{ playbook_dir }}/hosts'}\n    - meta: refresh_inventory\n    - fail:\n\
        - {hosts: new.invalid, connection: local, gather_facts: false, tasks: [debug: {msg: '{{ word }} {{ groups.all | join(\"+\") }}'}]}\n";
    quorate.file("hosts", "old.invalid\n").file("site.yml", site);
    assert!(stdout(&quorate.ending(0, "run site.yml -i hosts")).contains("fresh new.invalid+added"));
}

#[test]
fn a_pattern_that_matches_nothing_ends_the_run_if_the_setting_says_so() {
    let quorate = Quorate::new();
    let adds = "- {hosts: localhost, gather_facts: false, tasks: [add_host: {name: h1, groups: late}]}\n";
    quorate.file("late.yml", &format!("{adds}{}", ALL.replace("all", "late")));
    quorate.file("never.yml", &format!("{HERE}{}", ALL.replace("all", "never")));
    quorate.ending(0, "ANSIBLE_HOST_PATTERN_MISMATCH=error run late.yml");
    assert!(stderr(&quorate.ending(5, "ANSIBLE_HOST_PATTERN_MISMATCH=error run never.yml")).contains("`never`"));
    assert!(!stdout(&quorate.ending(0, "ANSIBLE_HOST_PATTERN_MISMATCH=ignore run never.yml")).contains("neither"));
}

#[test]
fn a_limit_that_tasks_have_emptied_allows_no_host() {
    let quorate = Quorate::new();
    let groups = "- {hosts: all, connection: local, gather_facts: false, tasks: [group_by: {key: done}]}\n";
    quorate.file("hosts", "h1\n[done]\nh2\n").file("site.yml", &format!("{groups}{ALL}"));
    assert!(!stdout(&quorate.ending(0, "run site.yml -i hosts -l !done")).contains("worked"));
}
