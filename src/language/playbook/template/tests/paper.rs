use super::*;
use crate::ansible::Ansible;
use crate::playbook::TextKind;
use crate::playbook::template::plugins::{FILTERS, TESTS};

fn faults(text: &str, bare: bool) -> Vec<String> {
    let told = |p: &Problem| format!("{p} ({})", p.help.as_deref().unwrap_or_default());
    let kind = if bare { TextKind::Expression } else { TextKind::Value };
    Templates::new().faults_in(text, &place(text), kind).iter().map(told).collect()
}

#[test]
fn reports_malformed_text_with_its_place() {
    assert!(faults("a ==", true)[0].starts_with("site.yml:1:"), "{:?}", faults("a ==", true));
    assert!(faults("x {{ a ", false)[0].contains("template: unexpected end"), "{:?}", faults("x {{ a ", false));
    assert!(faults("{% if a %}x", false)[0].contains("template:"), "{:?}", faults("{% if a %}x", false));
}

#[test]
fn says_what_only_an_installed_ansible_core_can_render() {
    let method = "site.yml:1:6: quorate's templates lack `translate` (this needs ansible-core, but";
    assert!(
        faults("{{ a.translate(b) }}", false)[0].starts_with(method),
        "{:?}",
        faults("{{ a.translate(b) }}", false)
    );
    assert!(faults("a.translate(b)", true)[0].contains("`translate`"));
    assert!(faults("{{ a, b }}", false)[0].contains("template: unexpected"));
}

#[test]
fn says_how_to_get_the_filters_tests_and_lookups_that_only_ansible_has() {
    let templates = Templates::new().with_ansible(Ansible::of(Some("/no/such/python".into()), Path::new("")));
    let help = |text: &str| templates.faults_in(text, &place(text), TextKind::Expression)[0].help.clone().unwrap();
    for text in ["a | site_motd", "a is community.general.fqdn_valid", "lookup('community.general.merge_variables', a)"]
    {
        let said = help(text);
        assert!(said.starts_with("this needs ansible-core, but /no/such/python"), "{said}");
    }
    let said = help("a | uper");
    assert!(said.starts_with("did you mean `upper`? Other filters need ansible-core, but"), "{said}");
}

#[test]
fn reports_unknown_filters_tests_and_lookups() {
    for (text, bare, expected) in [
        (
            "{{ a | b | uper }}",
            false,
            vec![
                "site.yml:1:8: there is no filter `b` (templates have the filters of Jinja and Ansible, and a few from collections)",
                "site.yml:1:12: there is no filter `uper` (did you mean `upper`?)",
            ],
        ),
        (
            "x {{ '\\1' }} {{ a.b is defined | defualt }}",
            false,
            vec!["site.yml:1:34: there is no filter `defualt` (did you mean `default`?)"],
        ),
        (
            "a is not defned and b is string",
            true,
            vec!["site.yml:1:10: there is no test `defned` (did you mean `defined`?)"],
        ),
        (
            "a is ansible.builtin.mtch('x')",
            true,
            vec!["site.yml:1:22: there is no test `mtch` (did you mean `match`?)"],
        ),
        ("a | map('uper') | list", true, vec!["site.yml:1:10: there is no filter `uper` (did you mean `upper`?)"]),
        (
            "a | selectattr('b', 'macth', c) | rejectattr('d')",
            true,
            vec!["site.yml:1:22: there is no test `macth` (did you mean `match`?)"],
        ),
        ("a | select('od')", true, vec!["site.yml:1:13: there is no test `od` (did you mean `odd`?)"]),
        (
            "a | community.general.dict",
            true,
            vec![
                "site.yml:1:5: there is no filter `community.general.dict` (templates have the filters of Jinja and Ansible, and a few from collections)",
            ],
        ),
        ("lookup('piep', 'id')", true, vec!["site.yml:1:9: there is no lookup `piep` (did you mean `pipe`?)"]),
        (
            "lookup('amazon.aws.secret', 'x')",
            true,
            vec![
                "site.yml:1:9: there is no lookup `amazon.aws.secret` (templates have the lookups of Ansible, and a few from collections)",
            ],
        ),
    ] {
        assert_eq!(faults(text, bare), expected, "{text}");
    }
}

#[test]
fn renders_what_needs_no_variables() {
    for (text, bare, part) in [
        ("{{ 'a' * 10 ** 9 }}", false, "more work"),
        ("{% for i in range(100000) %}{% for j in range(100000) %}x{% endfor %}{% endfor %}", false, "more work"),
        ("{% macro a() %}{{ a() }}{% endmacro %}{{ a() }}", false, "recursion"),
        ("''.__class__", true, "`''.__class__` is not defined"),
        ("'x' | from_json", true, "not JSON"),
    ] {
        assert!(faults(text, bare).join("\n").contains(part), "{text}: {:?}", faults(text, bare));
    }
}

#[test]
fn nothing_is_read_or_run_before_the_run() {
    for text in [
        "lookup('file', 'appears-later')",
        "lookup('pipe', 'exit 1')",
        "query('url', 'http://127.0.0.1:1')",
        "lookup('template', 'appears-later.j2') | trim",
        "lookup('fi' ~ 'le', 'appears-later')",
        "'/appears/later' is same_file('/etc')",
    ] {
        assert_eq!(faults(text, true), [""; 0], "{text}");
    }
    assert_eq!(faults("{% include 'appears-later.j2' %}", false), [""; 0]);
    assert!(faults("query('sequence', 'x')", true)[0].contains("expected a sequence"));
}

#[test]
fn an_empty_answer_finds_nothing() {
    let rows: Vec<(String, Value)> = serde_json::from_str(include_str!("ansible.json")).unwrap();
    for (expression, _) in &rows {
        let none: [String; 0] = [];
        assert_eq!(faults(&format!("{{{{ {expression} }}}}"), false), none, "{expression}");
    }
    for text in [
        "a is not none and b is in c and d is true",
        "a | map(attribute='x') | map(f) | select(t) | selectattr('x')",
        "a | select('>', 1) | selectattr('n', '==', 2)",
        "'x' | ansible.builtin.b64encode is ansible.builtin.match('e')",
        "lookup('env', 'HOME') ~ query('ansible.builtin.env', x)",
        "{'is': 1, 'map': 2}.is",
        "lookup('community.general.flattened', [1]) ~ query('ansible.builtin.file', x)",
        "a | ansible.utils.ipaddr('net') | community.general.json_query('b')",
    ] {
        assert_eq!(faults(text, true), [""; 0], "{text}");
    }
}

#[test]
fn suggests_only_existing_names() {
    for name in FILTERS {
        assert_eq!(faults(&format!("a | {name}"), true), [""; 0], "{name}");
    }
    for name in TESTS {
        assert_eq!(faults(&format!("a is {name}"), true), [""; 0], "{name}");
    }
}

#[test]
fn knows_where_a_name_is_used_first() {
    let text = "data: {{ 'data' }} {{ x.data }} {{ data }}";
    assert_eq!(Templates::new().place_of("data", text, &place(text), false).to_string(), "site.yml:1:36");
}

#[test]
fn an_operator_of_another_language_is_named_with_its_replacement() {
    for (expression, said) in [
        ("os = 'Debian'", "`=` has no meaning here: write `==`"),
        ("a and (b=1)", "`=` has no meaning here: write `==`"),
        ("a | f(b=1) = 2", "`=` has no meaning here: write `==`"),
        ("a && b", "`&&` has no meaning here: write `and`"),
        ("a || b", "`||` has no meaning here: write `or`"),
        ("!a", "`!` has no meaning here: write `not`"),
        ("a === b", "`===` has no meaning here: write `==`"),
        ("a !== b", "`!==` has no meaning here: write `!=`"),
        ("a <> b", "`<>` has no meaning here: write `!=`"),
        ("a => b", "`=>` has no meaning here: write `>=`"),
    ] {
        let in_if = format!("{{% set c = 1 %}}{{% if {expression} %}}{{% endif %}}");
        for (text, bare) in [(expression, true), (&format!("{{{{ {expression} }}}}"), false), (&in_if, false)] {
            assert!(faults(text, bare)[0].contains(said), "{text}: {:?}", faults(text, bare));
        }
    }
    assert!(faults("a = 1", true)[0].starts_with("site.yml:1:3: "));
    assert!(!faults("{% set a = dict(b=1) %}{{ a | sort(reverse=true) c }}", false)[0].contains("`=`"));
}
