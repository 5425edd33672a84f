use std::os::unix::fs::PermissionsExt as _;

use serde_json::Map;

use super::*;
use crate::playbook::template::LookupError;

/// Looks something up as a loop does.
fn lookup(name: &str, terms: Value, options: Value) -> Result<Vec<Value>, LookupError> {
    let options = options.as_object().cloned().unwrap_or_default();
    Templates::new().lookup(name, terms.as_array().unwrap(), &options, &sample())
}

#[test]
fn loops_get_lists() {
    assert_eq!(lookup("items", json!([1, [2, [3]]]), json!({})).unwrap(), [json!(1), json!(2), json!([3])]);
    assert_eq!(lookup("community.general.flattened", json!([1, [2, [3]]]), json!({})).unwrap().len(), 3);
    assert_eq!(lookup("dict", json!([{"a": 1}]), json!({})).unwrap(), [json!({"key": "a", "value": 1})]);
    let found = lookup("first_found", json!(["hello.j2"]), json!({"_subdir": "templates"})).unwrap();
    assert_eq!(found, [json!(books().join("templates/hello.j2"))]);
    let fault = lookup("fiel", json!([]), json!({})).unwrap_err();
    assert_eq!(fault.to_string(), "there is no lookup with that name; did you mean `file`?");
    assert_eq!(Templates::has_lookup("ansible.builtin.nested"), Ok(()));
    assert_eq!(Templates::has_lookup("nestd"), Err(Some("nested")));
}

#[test]
fn what_a_lookup_reads_is_never_a_template() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("evil");
    std::fs::write(&path, "{{ 7*7 }}").unwrap();
    let vars = sample().data("path", json!(path)).source("read", &json!("{{ lookup('file', path) }}"));
    assert_eq!(text("{{ read }} {{ lookup('pipe', 'cat ' ~ path) }}", &vars).unwrap(), "{{ 7*7 }} {{ 7*7 }}");
}

#[test]
fn a_missing_file_is_reported_with_the_places_searched() {
    let problem = text("a {{ lookup('file', 'nope.txt') }}", &sample()).unwrap_err();
    let books = books().display().to_string();
    assert_eq!(
        problem.message,
        format!(
            "lookup `file`: could not find `nope.txt` on this machine; searched {books}/files/nope.txt and {books}/nope.txt"
        )
    );
    assert_eq!(problem.place.to_string(), "site.yml:1:6");
}

#[test]
fn a_program_runs_once_for_each_call() {
    let folder = tempfile::tempdir().unwrap();
    let log = folder.path().join("log");
    let command = format!("echo x >> {0}; wc -l < {0}", log.display());
    // The lookup of the variable makes the engine render the template again.
    let vars = sample().data("command", json!(command));
    let template = "{{ lookup('pipe', command) }}{{ lookup('pipe', command) }}{{ lookup('vars', 'mul' ~ 'ti')[0] }}";
    assert_eq!(text(template, &vars).unwrap(), "12l");
    assert_eq!(std::fs::read_to_string(&log).unwrap(), "x\nx\n");
}

#[test]
fn a_password_is_kept_for_its_owner_alone() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("secrets/db");
    let vars = sample().data("path", json!(path));
    let expression = "lookup('password', path ~ ' length=12 chars=digits')";
    let check = Vars::default().data("path", json!(path)).data("ansible_check_mode", json!(true));
    assert_eq!(eval(expression, &check).unwrap().as_str().unwrap().len(), 12);
    assert!(!path.exists(), "a check run makes no file");
    let first = eval(expression, &vars).unwrap();
    assert!(first.as_str().unwrap().bytes().all(|digit| digit.is_ascii_digit()));
    assert_eq!(eval(expression, &vars).unwrap(), first);
    assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    assert_eq!(path.parent().unwrap().metadata().unwrap().permissions().mode() & 0o777, 0o700);
    let hashed = eval("lookup('password', path, encrypt='sha512_crypt')", &vars).unwrap();
    assert!(hashed.as_str().unwrap().starts_with("$6$"));
    assert_eq!(eval("lookup('password', path, encrypt='sha512_crypt')", &vars).unwrap(), hashed, "the salt is kept");
    assert_eq!(eval(expression, &vars).unwrap(), first);
    let problem = eval("lookup('password', path ~ ' lenght=3')", &vars).unwrap_err();
    assert!(problem.message.contains("an unknown option; there are length"), "{problem}");
}

#[test]
fn templates_that_need_each_other_are_named() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.j2");
    std::fs::write(&path, "{{ me }}").unwrap();
    let vars = sample().data("path", json!(path)).source("me", &json!("{{ lookup('template', path) }}"));
    let problem = text("{{ me }}", &vars).unwrap_err();
    assert!(problem.message.starts_with("variables that need each other: me → "), "{problem}");
    std::fs::write(&path, "{{ lookup('template', path) }}").unwrap();
    assert!(text("{{ me }}", &vars).unwrap_err().message.contains("templates that need each other"));
}

#[test]
fn a_fault_in_an_included_file_has_its_place_there() {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
    file("part.j2", "one\n{{ missing_name }}\n");
    file("macros.j2", "{% macro m(x) %}{{ x | uper }}{% endmacro %}");
    file("list.j2", "{{ found.append(s) }}");
    let render = |text: &str| {
        let place = Place::new(&Source::new(folder.path().join("main.j2"), text), 0, text.len());
        Templates::new().file(text, &place, &sample())
    };
    let problem = render("a\n{% include 'part.j2' %}").unwrap_err();
    assert_eq!(problem.message, "`missing_name` is not defined");
    assert!(problem.place.to_string().ends_with("part.j2:2:4"), "{problem}");
    assert!(render("{% import 'macros.j2' as m %}{{ m.m(1) }}").is_err());
    let problem = render("{% include 'nope.j2' %}").unwrap_err();
    assert!(problem.message.contains("nope.j2") && problem.help.unwrap().contains("searched"), "{}", problem.message);
    assert_eq!(render("{% set found = [] %}{% include 'list.j2' %}{{ found }}").unwrap(), "['Hello World']");
}

#[test]
fn options_are_read_as_ansible_reads_them() {
    let options: Map<String, Value> = Map::new();
    assert!(Templates::new().lookup("csvfile", &[json!("a=b")], &options, &sample()).is_err());
    assert!(eval("lookup('file', 'x', errors='maybe')", &sample()).unwrap_err().message.contains("strict, warn"));
    assert!(eval("lookup('dict', [1])", &sample()).unwrap_err().message.contains("expects a dictionary"));
}

#[test]
fn any_variable_can_be_taken_by_its_name() {
    let vars = sample().source("made", &json!("{{ s }}!"));
    for (expression, expected) in [
        ("vars['ma' ~ 'de']", json!("Hello World!")),
        ("vars.foo.a + vars['l'][0]", json!(4)),
        ("vars['nope_at_all'] | default('d')", json!("d")),
        ("vars['foo']['zz'] is defined", json!(false)),
        ("vars['foo'].a is defined and vars.s is defined", json!(true)),
    ] {
        assert_eq!(eval(expression, &vars).unwrap(), expected, "{expression}");
    }
    assert_eq!(Templates::new().undeclared("vars['a' ~ b]", true).into_iter().collect::<Vec<_>>(), ["b"]);
    assert!(eval("vars['nope_at_all']", &vars).is_err());
}
