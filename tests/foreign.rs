//! Modules that quorate does not have: it runs them with an installed ansible-core, with the results that they have under Ansible.
//!
//! The cases are those of `tests/cases/playbooks-source/` with `ansible: true`. They run with the oldest release that works, and with the newest that
//! this machine has a Python for; `scripts/ansible-core` installs both.

#![expect(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test ends at the first thing that is not as it should be"
)]

use std::path::{Path, PathBuf};
use std::process::Command;

#[path = "cases/here.rs"]
mod here;

use here::{Here, compared};

/// Returns what `scripts/ansible-core` has installed.
fn installed(what: &str) -> PathBuf {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts/ansible-core");
    let ran = Command::new(script).arg(what).output().unwrap();
    assert!(ran.status.success(), "{what}: {}", String::from_utf8_lossy(&ran.stderr));
    PathBuf::from(String::from_utf8(ran.stdout).unwrap().trim())
}

fn agree_with(release: &str) {
    let (python, collections) = (installed(release), installed("collections"));
    let paths = compared::cases(compared::Needs::Ansible);
    assert!(!paths.is_empty() || compared::chosen().is_some(), "cases are missing");
    let check = |path: &PathBuf| compared::check(path, |_, _| Here, Some((&python, &collections)));
    let wrong: Vec<String> = paths.iter().map(check).filter(|w| !w.is_empty()).map(|w| w.join("\n")).collect();
    assert!(wrong.is_empty(), "{} of {} cases do not agree:\n{}", wrong.len(), paths.len(), wrong.join("\n"));
}

#[test]
fn modules_of_collections_do_what_they_do_under_ansible() {
    agree_with("newest");
}

#[test]
#[ignore = "scripts/test --all"]
fn modules_of_collections_also_run_with_the_oldest_release() {
    agree_with("2.18");
}

#[test]
fn a_filter_of_the_playbook_works_while_ansible_cfg_is_ignored() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::create_dir(folder.path().join("filter_plugins")).unwrap();
    let filter = "class FilterModule:\n    def filters(self):\n        return {'twice': lambda text: text * 2}\n";
    let play = "- hosts: localhost\n  gather_facts: false\n  tasks:\n  - assert: {that: \"'a' | twice == 'aa'\"}\n";
    for (name, text) in [("filter_plugins/own.py", filter), ("pb.yml", play), ("ansible.cfg", "not a setting\n")] {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
    command.args(["run", "pb.yml", "-i", "localhost,", "--ansible-python"]).arg(installed("newest"));
    command.current_dir(folder.path()).env("QUORATE_STATE_DIR", folder.path().join("state"));
    let ran = command.env("ANSIBLE_CONFIG", "/dev/null").output().unwrap();
    assert!(ran.status.success(), "{ran:?}");
}

/// Returns a vars plugin that gives what this expression makes of `entities[0]`, which it calls `one`.
fn vars_plugin(variables: &str) -> String {
    format!(
        "from ansible.plugins.vars import BaseVarsPlugin
class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader, path, entities):
        one = entities[0]
        return {variables}
"
    )
}

#[test]
fn vars_plugins_give_variables_below_those_of_files() {
    let play = "- hosts: localhost
  gather_facts: false
  roles: [r]
  tasks:
    - assert: {that: [own == 'localhost', both == 'file', of_role == 1]}
    - add_host: {name: late, groups: web}
    - assert: {that: [hostvars.late.own == 'late', hostvars.late.of_web]}
";
    verbose(&[
        ("pb.yml", play),
        ("group_vars/all.yml", "both: file\n"),
        (
            "vars_plugins/own.py",
            &vars_plugin("{'all': {'both': 'plugin'}, 'web': {'of_web': True}}.get(one.name, {'own': one.name})"),
        ),
        ("roles/r/vars_plugins/of_role.py", &vars_plugin("{'of_role': 1}")),
        ("roles/r/tasks/main.yml", ""),
    ]);
}

/// Runs `pb.yml` of these files on this machine, with `-v`, and returns all that it prints and records.
fn verbose(files: &[(&str, &str)]) -> String {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::create_dir_all(folder.path().join(name).parent().unwrap()).unwrap();
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
    command.args(["run", "pb.yml", "-v", "--ansible-python"]).arg(installed("newest"));
    command.current_dir(folder.path()).env("QUORATE_STATE_DIR", folder.path().join("state"));
    let ran = command.env("PATH", "/usr/bin:/bin:/own/tools").env("LC_ALL", "C.UTF-8").output().unwrap();
    assert!(ran.status.success(), "{ran:?}");
    let run = folder.path().join("state/runs").read_dir().unwrap().next().unwrap().unwrap().path();
    String::from_utf8([ran.stdout, ran.stderr, std::fs::read(run.join("journal.jsonl")).unwrap()].concat()).unwrap()
}

#[test]
fn what_a_module_calls_secret_is_in_no_output_even_as_a_number_or_in_later_tasks() {
    let module = "from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule(argument_spec={'pin': {'type': 'raw', 'no_log': True}})
module.exit_json(pin=module.params['pin'], text='x%sx' % module.params['pin'])
";
    let play = "- hosts: localhost
  gather_facts: false
  tasks:
    - {unlock: {pin: '{{ item }}'}, loop: [73914628, 8264.1937, long-and-secret], register: long}
    - debug: {msg: 'later {{ long.results[2].pin }}'}
    - assert: {that: 'long.results[0].pin == 73914000 + 628'}
    - unlock: {pin: zq7}
";
    let all = verbose(&[("library/unlock.py", module), ("pb.yml", play)]);
    for secret in ["73914628", "8264.1937", "long-and-secret", "zq7"] {
        assert!(!all.contains(secret), "{secret}: {all}");
    }
}

#[test]
fn a_short_secret_inside_a_long_one_does_not_reveal_the_rest() {
    let module = "from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule(argument_spec={'pin': {'no_log': True}, 'key': {'no_log': True}})
module.exit_json(text='%(pin)s and %(key)s' % module.params)
";
    let play = "- {hosts: localhost, gather_facts: false, tasks: [unlock: {pin: zq7, key: front-zq7-rear}]}\n";
    let all = verbose(&[("library/unlock.py", module), ("pb.yml", play)]);
    assert!(!all.contains("front-") && !all.contains("-rear"), "{all}");
}

#[test]
fn an_action_plugin_with_async_must_start_a_job_and_may_hide_its_result() {
    let plugin = |result: &str| {
        let head = "from ansible.plugins.action import ActionBase\nclass ActionModule(ActionBase):";
        format!("{head}\n    def run(self, tmp=None, task_vars=None):\n        return {result}\n")
    };
    let hiding = plugin("{**self._low_level_execute_command('echo very-$((1 + 1))'), '_ansible_no_log': True}");
    let play = "- hosts: localhost
  gather_facts: false
  tasks:
    - {idle: , async: 20, register: idle, ignore_errors: true}
    - {hiding: , async: 20, poll: 0, register: job}
    - {async_status: {jid: '{{ job.ansible_job_id }}'}, register: end, until: end.finished, delay: 0.1, retries: 200}
    - assert: {that: [idle is failed, \"end.stdout_lines == ['very-' ~ 2]\"]}
";
    let idle = plugin("{}");
    let files =
        [("action_plugins/idle.py", idle.as_str()), ("action_plugins/hiding.py", hiding.as_str()), ("pb.yml", play)];
    let all = verbose(&files);
    assert!(!all.contains("very-2"), "{all}");
}

#[test]
fn commands_and_modules_on_this_machine_inherit_its_path_and_locale() {
    let module = "import os
from ansible.module_utils.basic import AnsibleModule
AnsibleModule(argument_spec={}).exit_json(path=os.environ['PATH'])
";
    let play = "- hosts: localhost
  gather_facts: false
  tasks:
    - {command: printenv PATH LC_ALL, register: of_command}
    - {own_path: , register: of_module}
    - assert: {that: [\"of_command.stdout_lines == [of_module.path, 'C.UTF-8']\", \"of_module.path == '/usr/bin:/bin:/own/tools'\"]}
";
    verbose(&[("library/own_path.py", module), ("pb.yml", play)]);
}

#[test]
fn large_numbers_keep_their_digits_and_temporary_files_go_where_the_task_says() {
    let module = "from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule(argument_spec={})
module.exit_json(numbers=[2**64 - 1, 2**64 + 1, -2**63 - 1], folder=module.tmpdir)
";
    let play = r#"- hosts: localhost
  gather_facts: false
  tasks:
    - {large: , register: got, vars: {ansible_remote_tmp: '{{ playbook_dir }}/own'}}
    - assert:
        that:
          - got.numbers | join(' ') == '18446744073709551615 18446744073709551617 -9223372036854775809'
          - got.folder.startswith(playbook_dir ~ '/own/')
"#;
    verbose(&[("library/large.py", module), ("pb.yml", play)]);
}

#[test]
fn modules_for_facts_run_at_once_within_their_limit_unless_a_variable_says_no() {
    let slow = "#!/bin/sh\nsleep 2\necho '{\"ansible_facts\": {\"is_slow\": true}}'\n";
    let play = "- hosts: localhost
  gather_facts: false
  vars: {ansible_facts_modules: [slow, setup]}
  tasks:
    - {gather_facts: {gather_timeout: 1, gather_subset: min}, register: late, ignore_errors: true}
    - assert: {that: \"late.failed_modules.slow.msg == 'Timeout exceeded'\"}
    - {gather_facts: {gather_timeout: 1, gather_subset: min, parallel: true}, vars: {ansible_facts_parallel: false}}
    - assert: {that: ansible_facts.is_slow}
";
    verbose(&[("library/slow", slow), ("pb.yml", play)]);
}

#[test]
fn a_name_that_leads_to_a_module_and_to_another_action_plugin_runs_both_with_the_defaults_of_the_plugin() {
    let routes = "plugin_routing:
  action: {open: {redirect: own.doors.keeper}}
  modules: {open: {redirect: own.doors.handle}}
action_groups: {all: [keeper, {metadata: {colour: red}}]}
";
    let module = "from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule(argument_spec={'door': {}})
module.exit_json(door=module.params['door'])
";
    let action = "from ansible.plugins.action.normal import ActionModule as Normal
class ActionModule(Normal):
    def run(self, tmp=None, task_vars=None):
        return {**super().run(tmp, task_vars), 'is_kept': True}
";
    let play = "- hosts: localhost
  gather_facts: false
  collections: [own.doors]
  tasks:
    - {open: , module_defaults: {own.doors.keeper: {door: front}}, register: first}
    - {own.doors.open: , module_defaults: {own.doors.handle: {door: back}}, register: second}
    - {own.doors.open: , module_defaults: {group/own.doors.all: {door: side}}, register: third}
    - assert: {that: [first.is_kept, \"[first.door, second.door, third.door] == ['front', none, 'side']\"]}
";
    let all = verbose(&[
        ("collections/ansible_collections/own/doors/meta/runtime.yml", routes),
        ("collections/ansible_collections/own/doors/plugins/modules/handle.py", module),
        ("collections/ansible_collections/own/doors/plugins/action/keeper.py", action),
        ("pb.yml", play),
    ]);
    assert!(all.contains("unexpected keys: colour"), "{all}");
}

#[test]
fn an_action_plugin_evaluates_what_the_operator_wrote_but_not_what_a_host_sent() {
    let play = "- hosts: localhost
  gather_facts: false
  tasks:
    - {command: echo 6 * 7, register: sent}
    - {show: {var: 6 * 7}, register: written}
    - {show: {var: '{{ sent.stdout }}'}, register: from_value, ignore_errors: true}
    - {show: '{{ {\"var\": sent.stdout} }}', register: from_mapping, ignore_errors: true}
    - assert: {that: [\"written['6 * 7'] == 42\", from_value is failed, from_mapping is failed]}
";
    verbose(&[("action_plugins/show.py", "from ansible.plugins.action.debug import ActionModule\n"), ("pb.yml", play)]);
}
