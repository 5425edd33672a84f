//! Template files, compared with what ansible-core makes of them. `recorded/record.py` describes the lists and fills them.

use super::*;

/// Returns the cases of a list whose outcome is not the recorded one, each with what quorate makes of it.
fn surprises(list: &str) -> Vec<String> {
    let mut rows = list.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let Some(Value::Object(variables)) = rows.next() else { panic!("the first line has the variables") };
    let vars = variables.into_iter().fold(Vars::default(), |vars, (name, value)| vars.data(&name, value));
    let surprise = |row: Value| {
        let text = row["text"].as_str().unwrap();
        let made = json!(Templates::new().file(text, &place(text), &vars).ok());
        (made != *row.get("quorate").unwrap_or(&row["ansible"])).then(|| json!([row, made]).to_string())
    };
    rows.filter_map(surprise).collect()
}

#[track_caller]
fn agrees(list: &str) {
    let surprises = surprises(list);
    assert!(surprises.is_empty(), "\n{}", surprises.join("\n"));
}

#[test]
fn a_missing_value_fails_in_each_filter_test_operator_and_statement() {
    agrees(include_str!("recorded/missing.jsonl"));
}

#[test]
fn default_catches_a_missing_value_however_far_it_was_carried() {
    agrees(include_str!("recorded/default.jsonl"));
}

#[test]
fn none_is_a_default_like_any_other() {
    agrees(include_str!("recorded/none.jsonl"));
}

#[test]
fn statements_scopes_and_texts_of_values_are_those_of_jinja() {
    agrees(include_str!("recorded/kinds.jsonl"));
}

#[test]
fn generated_expressions_give_what_ansible_gives() {
    agrees(include_str!("recorded/made.jsonl"));
}

#[test]
fn do_break_and_continue_work_and_warn_unless_ansible_has_their_extension() {
    let text = "{% set l = [] %}{% for i in range(9) %}{% if i == 1 %}{% continue %}{% elif i == 3 %}{% break %}{% endif %}\
                {% do l.append(i) %}{% endfor %}x{{ l }}";
    for (extensions, warned) in [
        ("", &["`break`", "`continue`", "`do`"][..]),
        ("jinja2.ext.do", &["`break`", "`continue`"]),
        ("jinja2.ext.do,jinja2.ext.loopcontrols", &[]),
    ] {
        let templates = Templates::new().with_extensions(extensions);
        assert_eq!(templates.file(text, &place(text), &Vars::default()).unwrap(), "x[0, 2]");
        let cautions = templates.take_cautions();
        assert_eq!(cautions.len(), warned.len(), "{cautions:?}");
        assert!(warned.iter().all(|word| cautions.iter().any(|caution| caution.contains(word))), "{cautions:?}");
    }
}
