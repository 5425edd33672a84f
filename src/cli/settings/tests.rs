//! Tests of what settings decide.

use std::path::PathBuf;

use clap::Parser as _;

use super::found::{add, of_environment, of_file};
use super::*;
use crate::cli::arguments::Cli;
use crate::engine::BecomeProgram;

fn connection(words: &[&str]) -> Connection {
    let words = ["quorate", "exec", "all"].iter().chain(words).chain(&["--", "id"]);
    let mut cli = Cli::try_parse_from(words).expect("arguments");
    cli.command.connection().expect("a command with hosts").clone()
}

/// Applies a file and variables of the environment; returns the names of settings that are not obeyed, and other warnings.
fn applied_with(text: &str, environment: &[(&str, &str)], words: &[&str]) -> Result<(Connection, Vec<String>), String> {
    applied_to(connection(words), text, environment)
}

fn applied_to(
    mut connection: Connection,
    text: &str,
    environment: &[(&str, &str)],
) -> Result<(Connection, Vec<String>), String> {
    let mut settings = of_file(text, Path::new("/srv/plays/ansible.cfg"))?;
    let own = environment.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    add(&mut settings, of_environment(own));
    add(&mut settings, of_options(&connection));
    let remarks = apply_all(&settings, &mut connection).map_err(|(_, why)| why)?;
    let names = remarks.iter().flat_map(|remark| match remark.split_once(": ignored: ") {
        Some((_, names)) => names.split(", ").collect(),
        None => vec![remark.as_str()],
    });
    Ok((connection, names.map(str::to_owned).collect()))
}

fn applied(text: &str, words: &[&str]) -> Result<(Connection, Vec<String>), String> {
    applied_with(text, &[], words)
}

const USUAL: &str = "[defaults]\ninventory = hosts.yml ; ours\nremote_user=ops\nprivate_key_file = keys/one\nforks = 20\n\
    any_errors_fatal = True\nhost_key_checking = False\nstdout_callback = yaml\ntimeout = 7\n\
    [privilege_escalation]\nbecome = yes\nbecome_user = etcd\n[ssh_connection]\npipelining = True\n\
    ssh_args = -C -o ControlPersist=60s -o ProxyCommand=\"ssh -W %h:%p -q bastion\"\n[colors]\nerror = red\n";

#[test]
fn settings_apply_where_the_command_line_sets_nothing() {
    let (found, unused) = applied(USUAL, &[]).expect("a usual file");
    assert_eq!(found.inventory, ["/srv/plays/hosts.yml"]);
    assert_eq!((found.user.as_deref(), found.ssh_timeout), (Some("ops"), Some(7)));
    assert_eq!(found.private_key.as_deref(), Some(Path::new("/srv/plays/keys/one")));
    assert!(found.r#become);
    let text = "-C -o ControlPersist=60s -o ProxyCommand=\"ssh -W %h:%p -q bastion\"".to_owned();
    let ssh_arguments = [Some(SshArgumentText { origin: "ssh_args".to_owned(), text }), None, None];
    let sudo = BecomeProgram { user: Some("etcd".to_owned()), ..BecomeProgram::default() };
    let r#become = BecomeSettings { su: sudo.clone(), sudo, ..BecomeSettings::default() };
    let wanted = Defaults { any_errors_fatal: true, ssh_arguments, r#become, ..Defaults::default() };
    assert_eq!(found.defaults, Defaults { accepts_new_keys: true, pipelining: true, ..wanted });
    assert_eq!(found.forks, Some(20));
    assert_eq!(unused, ["stdout_callback"]);
    let (found, _) =
        applied("[ssh_connection]\nssh_args = -p 2222 -l ops -i /k -J none\n", &[]).expect("options of ssh");
    assert_eq!((found.user.as_deref(), found.defaults.remote_port), (Some("ops"), Some(2222)));
    assert_eq!(found.defaults.ssh_arguments[0].as_ref().expect("options").text, "-p 2222 -l ops -i /k -J none");
    let of_sudo =
        "[privilege_escalation]\nbecome_user = a\nbecome_flags = -H -S\n[sudo_become_plugin]\nuser = b\npassword = x\n";
    let (found, unused) = applied(of_sudo, &[]).expect("settings of sudo");
    let sudo = found.defaults.r#become.sudo;
    assert_eq!((sudo.user.as_deref(), sudo.password.unwrap().expose_secret(), unused.len()), (Some("b"), "x", 0));
    let (found, _) = applied(USUAL, &["-i", "other", "-u", "me", "-J", "b9", "-T", "3"]).expect("a usual file");
    assert_eq!((found.inventory, found.user, found.ssh_timeout), (vec!["other".into()], Some("me".into()), Some(3)));
    assert_eq!(found.jump, ["b9"]);
}

#[test]
fn values_that_ansible_refuses_are_refused() {
    for (text, named) in [
        ("[defaults]\nhash_behaviour = mix\n", "replace or merge"),
        ("[defaults]\nremote_port = x\n", "a number"),
        ("[defaults]\ngathering = never\n", "implicit, explicit or smart"),
        ("[inventory]\nignore_patterns = (\n", "not a regular expression"),
    ] {
        let error = applied(text, &[]).expect_err(text);
        assert!(error.contains(named), "{text}: {error}");
    }
}

#[test]
fn doubtful_values_are_refused_only_by_a_strict_command() {
    for (text, named) in [
        ("[privilege_escalation]\nbecome = maybe\n", "true or false"),
        ("[ssh_connection]\nssh_args = -N\n", "`-N`"),
        ("[ssh_connection]\nssh_extra_args = -o HostKeyAlas=x\n", "HostKeyAlas"),
    ] {
        assert!(!applied(text, &[]).expect(text).0.r#become);
        let mut strict = connection(&[]);
        strict.defaults.is_strict = true;
        let error = applied_to(strict, text, &[]).expect_err(text);
        assert!(error.contains(named), "{text}: {error}");
    }
}

#[test]
fn a_key_counts_only_in_its_own_section() {
    let text = "[defaults]\nbecome = yes\nsudo_user = a\ntimeout = 3\n[ssh_connection]\nforks = 9\ntimeout = 4\npipelining = 1\n";
    let (found, unused) = applied(text, &[]).expect("a usual file");
    assert_eq!((found.r#become, found.become_user, found.forks, found.ssh_timeout), (false, None, None, Some(4)));
    assert_eq!(unused, ["become in [defaults]", "forks in [ssh_connection]", "sudo_user"]);
}

#[test]
fn the_settings_of_a_become_method_take_precedence_over_general_ones_from_the_same_place() {
    let text = "[privilege_escalation]\nbecome_method = su\nbecome_exe = a\nbecome_flags = -a\nbecome_user = one\n\
        [su_become_plugin]\nexecutable = b\nflags = -b\nuser = two\n";
    let environment = [("ANSIBLE_SUDO_FLAGS", "-d"), ("ANSIBLE_BECOME_FLAGS", "-c")];
    let (found, _) = applied_with(text, &environment, &[]).expect("usual settings");
    let (sudo, su) = (found.defaults.r#become.sudo, found.defaults.r#become.su);
    assert_eq!([sudo.exe, sudo.flags, su.exe, su.flags].map(Option::unwrap), ["a", "-d", "b", "-c"]);
    assert_eq!([sudo.user, su.user].map(Option::unwrap), ["one", "two"]);
}

#[test]
fn a_file_is_read_as_python_reads_it() {
    let text =
        "[defaults]\nansible_managed = a;b ; comment\nroles_path = one:\n  two\nremote_user = cfg\nforks = 5000\n";
    let (found, _) = applied_with(text, &[("ANSIBLE_REMOTE_USER", "")], &[]).expect("a usual file");
    assert_eq!((found.defaults.managed.as_deref(), found.user, found.forks), (Some("a;b"), None, Some(MOST_FORKS)));
    assert_eq!(found.defaults.roles, [Path::new("/srv/plays/one"), Path::new("/srv/plays/two")]);
}

#[test]
fn the_environment_takes_precedence_over_the_file_and_the_command_line_over_both() {
    let environment = [
        ("ANSIBLE_FORKS", "7"),
        ("ANSIBLE_REMOTE_USER", "env"),
        ("ANSIBLE_ROLES_PATH", "roles:/srv/roles"),
        ("ANSIBLE_RUN_TAGS", "a, b"),
        ("ANSIBLE_STRATEGY", "free"),
        ("ANSIBLE_HOST_KEY_CHECKING", "False"),
        ("ANSIBLE_PIPELINING", "True"),
        ("ANSIBLE_OF_MY_OWN", "x"),
        ("ANSIBLE_BECOME", ""),
        ("HOME", "/root"),
    ];
    let text = "[defaults]\nforks = 20\nremote_user = cfg\nroles_path = r\nremote_port = 22\n[tags]\nrun = c\nskip = d\n\
        [diff]\nalways = yes\n";
    let (found, unused) = applied_with(text, &environment, &[]).expect("usual settings");
    assert_eq!((found.forks, found.user.as_deref()), (Some(7), Some("env")));
    assert_eq!(found.defaults.roles, [PathBuf::from("roles"), PathBuf::from("/srv/roles")]);
    assert_eq!((found.defaults.tags, found.defaults.skip_tags), (vec!["a".into(), "b".into()], vec!["d".to_owned()]));
    assert_eq!((found.defaults.strategy.as_deref(), found.defaults.remote_port), (Some("free"), Some(22)));
    assert!(found.defaults.diff && !found.r#become);
    assert!(found.defaults.accepts_new_keys && unused.is_empty(), "{unused:?}");
    let (found, _) = applied_with(text, &environment, &["-f", "3", "-u", "me"]).expect("usual settings");
    assert_eq!((found.forks, found.user.as_deref()), (Some(3), Some("me")));
}

#[test]
fn folders_of_plugins_are_not_called_ignored() {
    let text = "[defaults]\nlibrary = a\nfilter_plugins = b\naction_plugins = c\nlookup_plugins = d\ntest_plugins = e\nlog_path = file\n";
    assert_eq!(applied(text, &[]).unwrap().1, ["log_path"]);
}

#[test]
fn options_of_ssh_also_give_the_port_and_the_configuration_file() {
    let text = "[ssh_connection]\nssh_args = -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -p 2222\n";
    let (found, unused) = applied(text, &[]).expect("a usual file");
    assert_eq!(found.defaults.remote_port, Some(2222));
    let (found, _) = applied("[ssh_connection]\nssh_args = -C -F my.cfg -p 22\n", &[]).expect("a usual file");
    assert_eq!((found.ssh_config, found.defaults.remote_port), (Some("my.cfg".into()), Some(22)));
    assert!(unused.is_empty(), "{unused:?}");
}
