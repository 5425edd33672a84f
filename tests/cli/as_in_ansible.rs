//! Playbooks that mean the same here as for Ansible, run on this machine by the built command. Every login to `n1` fails.

use super::{Quorate, code, stderr, stdout};

const NOBODY: &str = "n1 ansible_host=127.0.0.1 ansible_port=1 ansible_user=nobody\n";
const HERE: &str = "h1 ansible_connection=local\n";

/// The tasks of a playbook, and the expected result. `{D}` is the folder.
struct Case {
    /// The correct behaviour, shown when the case fails.
    name: &'static str,
    /// `HERE` unless the case needs another one.
    inventory: &'static str,
    /// Files next to the playbook.
    files: &'static [(&'static str, &'static str)],
    tasks: &'static str,
    args: &'static [&'static str],
    exit: i32,
    /// Text that the output contains.
    says: &'static str,
    /// Files with their expected text; `None` for a file that must not exist.
    made: &'static [(&'static str, Option<&'static str>)],
}

const CASES: &[Case] = &[
    Case {
        name: "a task's own connection is for that task alone",
        inventory: NOBODY,
        tasks: "- {command: echo a, connection: local}\n- command: touch {D}/here\n",
        exit: 4,
        made: &[("here", None)],
        ..NONE
    },
    Case {
        name: "`creates` is a pattern",
        files: &[("one.db", "")],
        tasks: "- {command: touch {D}/again, args: {creates: '{D}/*.db'}}\n",
        made: &[("again", None)],
        ..NONE
    },
    Case {
        name: "`removes` is a pattern",
        files: &[("one.db", "")],
        tasks: "- {command: touch {D}/ran, args: {removes: '{D}/*.db'}}\n",
        made: &[("ran", Some(""))],
        ..NONE
    },
    Case {
        name: "a variable may be called as a statement of Jinja's",
        tasks: "- {debug: {msg: \"it is {{ filter | default('none') }}\"}, vars: {filter: prod}}\n",
        says: "it is prod",
        ..NONE
    },
    Case {
        name: "`command` puts in variables and the home",
        tasks: "- command: touch $HOME/one\n- command: touch ~/two\n",
        made: &[("one", Some("")), ("two", Some(""))],
        ..NONE
    },
    Case {
        name: "a template keeps its last newline",
        files: &[("t.j2", "A={% for i in [1,2] %}{{ i }}{% endfor %}\n")],
        tasks: "- template: {src: t.j2, dest: '{D}/out'}\n",
        made: &[("out", Some("A=12\n"))],
        ..NONE
    },
    Case {
        name: "a variable of a template may be set in a branch",
        files: &[("t.j2", "{% if true %}{% set v = 'x' %}{% else %}{% set v = 'y' %}{% endif %}v={{ v }}\n")],
        tasks: "- template: {src: t.j2, dest: '{D}/out'}\n",
        made: &[("out", Some("v=x\n"))],
        ..NONE
    },
    Case {
        name: "-e keeps backslashes and quotes",
        args: &["-e", r#"re=^\d+$ list=["x","y"]"#],
        tasks: "- copy: {content: '{{ re }} {{ list }}', dest: '{D}/out'}\n",
        made: &[("out", Some(r#"^\d+$ ["x","y"]"#))],
        ..NONE
    },
    Case {
        name: "-u is `ansible_user`",
        args: &["-u", "ops"],
        tasks: "- debug: {msg: 'as {{ ansible_user }}'}\n",
        says: "as ops",
        ..NONE
    },
    Case {
        name: "a pause that asks goes on where nobody can answer",
        tasks: "- pause: {prompt: Go on?}\n- command: touch {D}/behind\n",
        made: &[("behind", Some(""))],
        ..NONE
    },
    Case {
        name: "ansible.cfg counts",
        inventory: "h1 ansible_connection=local\nh2 ansible_connection=local\n",
        files: &[("ansible.cfg", "[defaults]\nany_errors_fatal = true\n")],
        tasks: "- {command: /bin/false, when: inventory_hostname == 'h1'}\n- command: touch {D}/{{ inventory_hostname }}\n",
        exit: 2,
        made: &[("h2", None)],
        ..NONE
    },
    Case {
        name: "a method of `become` in the settings that quorate lacks is refused where it is needed",
        files: &[("ansible.cfg", "[privilege_escalation]\nbecome = yes\nbecome_method = doas\n")],
        tasks: "- command: touch {D}/ran\n",
        exit: 5,
        says: "`doas` is not supported",
        made: &[("ran", None)],
        ..NONE
    },
    Case {
        name: "facts are gathered before the first task",
        tasks: "- {command: 'touch {D}/ran', when: \"ansible_facts.os_family | default('') == ''\"}\n\
                - {copy: {content: '{{ ansible_distribution }}', dest: '{D}/out'}}\n",
        says: "TASK [Gathering Facts]",
        made: &[("ran", None), ("out", Some("Debian"))],
        ..NONE
    },
    Case {
        name: "the ssh_config that Fedora and its like ship",
        inventory: NOBODY,
        files: &[("cfg", "Match final all\n  GSSAPIAuthentication yes\n  ForwardX11Trusted yes\n")],
        args: &["-F", "cfg"],
        tasks: "- ping:\n",
        exit: 4,
        says: "refused",
        ..NONE
    },
    Case {
        name: "`-J none` in the inventory is no jump host",
        inventory: "n1 ansible_host=127.0.0.1 ansible_port=1 ansible_user=nobody ansible_ssh_common_args='-J none'\n",
        files: &[("cfg", "Host 127.0.0.1\n  ProxyJump nowhere.invalid\n")],
        args: &["-F", "cfg"],
        tasks: "- ping:\n",
        exit: 4,
        says: "127.0.0.1",
        ..NONE
    },
    Case {
        name: "output that is cut keeps its end",
        tasks: "- {shell: 'head -c 3000000 /dev/zero | tr \"\\0\" x; echo the end', register: r}\n\
                - {command: touch {D}/end, when: \"'the end' in r.stdout and r.truncated\"}\n",
        made: &[("end", Some(""))],
        ..NONE
    },
];

const NONE: Case = Case { name: "", inventory: HERE, files: &[], tasks: "", args: &[], exit: 0, says: "", made: &[] };

#[test]
fn playbooks_mean_what_they_mean_for_ansible() {
    // In parallel, since an unreachable host is retried for some seconds.
    std::thread::scope(|scope| CASES.iter().for_each(|case| drop(scope.spawn(|| case.holds()))));
}

impl Case {
    fn holds(&self) {
        let case = self;
        let quorate = Quorate::new();
        let folder = quorate.folder.path().canonicalize().unwrap().to_str().unwrap().to_owned();
        let tasks: String = case.tasks.lines().map(|line| format!("    {line}\n")).collect();
        quorate.file("inv", case.inventory);
        quorate.file("pb.yml", &format!("- hosts: all\n  tasks:\n{}", tasks.replace("{D}", &folder)));
        for (name, text) in case.files {
            quorate.file(name, text);
        }
        let ran = quorate.run(&[&["run", "pb.yml", "-i", "inv"], case.args].concat());
        let said = stdout(&ran) + &stderr(&ran);
        assert_eq!(code(&ran), case.exit, "{}: {said}", case.name);
        assert!(said.contains(case.says), "{}: {said}", case.name);
        for (name, expected) in case.made {
            let found = std::fs::read_to_string(quorate.folder.path().join(name)).ok();
            assert_eq!(found.as_deref(), *expected, "{}: {name}: {said}", case.name);
        }
    }
}

#[test]
fn a_failed_run_reports_on_standard_error_if_its_output_is_discarded() {
    let quorate = Quorate::new();
    quorate.file("inv", HERE).file("pb.yml", "- hosts: all\n  tasks:\n    - command: /bin/false\n");
    let ran = quorate.command(&["run", "pb.yml", "-i", "inv"]).stdout(std::process::Stdio::null()).output().unwrap();
    assert_eq!(code(&ran), 2);
    assert!(stderr(&ran).contains("exit 2"), "{}", stderr(&ran));
}

#[test]
fn the_end_of_a_window_is_a_time_of_the_zone_that_tz_names() {
    let quorate = Quorate::new();
    quorate.file("inv", HERE).file("pb.yml", "- hosts: all\n  tasks:\n    - command: touch ran\n");
    // The two zones are twelve hours apart.
    for (zone, exit) in [("Asia/Tokyo", 0), ("America/Sao_Paulo", 20)] {
        let now = std::process::Command::new("date")
            .args(["-d", "1 minute", "+%H:%M"])
            .env("TZ", "Asia/Tokyo")
            .output()
            .unwrap();
        let now = String::from_utf8(now.stdout).unwrap().trim().to_owned();
        let before = std::process::Command::new("date")
            .args(["-d", "-9 minutes", "+%H:%M"])
            .env("TZ", "Asia/Tokyo")
            .output()
            .unwrap();
        let window = format!("{}-{now}", String::from_utf8(before.stdout).unwrap().trim());
        let ran =
            quorate.command(&["run", "pb.yml", "-i", "inv", "--window", &window]).env("TZ", zone).output().unwrap();
        assert_eq!(code(&ran), exit, "{zone} {window}: {}{}", stdout(&ran), stderr(&ran));
    }
}

#[test]
fn a_quiet_assert_shows_its_message_only_with_v_and_registers_the_usual_keys() {
    let play = "- hosts: all\n  gather_facts: false\n  tasks:\n  - {assert: {that: true, quiet: yes}, register: r}\n  \
        - {assert: {that: true, quiet: '{{ item }}', success_msg: 'quiet is {{ item }}'}, loop: [true, false]}\n  \
        - debug: {msg: 'keys {{ r | sort | join(\" \") }}.'}\n";
    let quorate = Quorate::new();
    quorate.file("inv", HERE).file("pb.yml", play);
    let said = stdout(&quorate.run(&["run", "pb.yml", "-i", "inv"]));
    assert!(!said.contains("All assertions passed") && !said.contains("quiet is True"), "{said}");
    assert!(said.contains("quiet is False") && said.contains("keys changed failed msg."), "{said}");
    let said = stdout(&quorate.run(&["run", "pb.yml", "-i", "inv", "-v"]));
    assert!(said.contains("msg: All assertions passed") && !said.contains("_ansible"), "{said}");
}
