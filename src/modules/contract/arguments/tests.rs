use serde_json::json;

use crate::inventory::{Source, from_yaml};
use crate::{find, table};

use super::*;

fn task(module: &str, args: &str) -> Task {
    let source = Source::new("pb.yml", args);
    let args = from_yaml(&source).unwrap();
    let place = args.place.clone();
    Task {
        place: place.clone(),
        name: None,
        module: module.to_owned(),
        module_place: place,
        missing: None,
        args,
        directives: crate::playbook::Directives::default(),
        computed: crate::playbook::Computed::default(),
        register: None,
        projections: Vec::new(),
        r#loop: None,
        with_items: false,
        loop_control: crate::playbook::LoopControl::default(),
        until: Vec::new(),
        retries: None,
        delay: None,
        changed_when: None,
        failed_when: None,
        include: None,
        lookup: None,
        r#async: None,
        poll: None,
    }
}

fn problems(module: &str, args: &str) -> Vec<String> {
    let row = find(module).unwrap();
    let told = |p: Problem| format!("{}{}", p.message, p.help.map(|h| format!(" ({h})")).unwrap_or_default());
    check_args(&task(module, args), row).into_iter().map(told).collect()
}

#[test]
fn a_misspelt_argument_gets_the_nearest_name() {
    assert_eq!(problems("fail", "{mgs: x}"), ["fail has no argument `mgs` (did you mean `msg`?)"]);
}

#[test]
fn missing_and_duplicate_arguments_are_reported() {
    assert!(problems("assert", "{quiet: yes}")[0].starts_with("assert needs `that`"));
    let twice = task("assert", "{that: x, msg: a, fail_msg: b}");
    assert_eq!((check_args(&twice, &crate::assert::ROW).len(), odd_args(&twice, &crate::assert::ROW).len()), (0, 1));
    assert_eq!(problems("debug", "{msg: a, var: b}"), ["debug takes only one of `msg`, `var`"]);
    assert_eq!(problems("command", "{chdir: /}"), ["command needs one of `free form text`, `cmd`, `argv`"]);
}

#[test]
fn a_wrong_type_is_found_unless_it_is_a_template() {
    assert_eq!(problems("debug", "{msg: a, verbosity: many}").len(), 1);
    assert!(problems("debug", "{msg: a, verbosity: '{{ v }}'}").is_empty());
    assert!(problems("meta", "{_raw_params: noop}").is_empty());
}

#[test]
fn free_form_text_is_split_before_templates_are_rendered() {
    let row = find("command").unwrap();
    let args = written(&task("command", "{_raw_params: 'touch {{ x y }} creates=/a chdir=\"/b c\" k=v'}"), row);
    assert_eq!(args.to_json(), json!({"_raw_params": "touch {{ x y }} k=v", "creates": "/a", "chdir": "/b c"}));
}

#[test]
fn words_for_booleans_are_converted_and_defaults_added() {
    let row = find("assert").unwrap();
    let given = json!({"that": true, "quiet": "yes"}).as_object().unwrap().clone();
    assert_eq!(complete(row, given).unwrap()["quiet"], json!(true));
    let given = json!({"that": true, "quiet": "perhaps"}).as_object().unwrap().clone();
    assert!(complete(row, given).unwrap_err().msg.contains("yes or no"));
}

#[test]
fn a_mapping_may_be_written_as_words() {
    assert_eq!(pairs("a=1, b='2, 3' c=d=e").map(Value::Object), Some(json!({"a": "1", "b": "2, 3", "c": "d=e"})));
    assert_eq!((pairs("a=1 b"), pairs("")), (None, None));
}

#[test]
fn the_table_has_each_name_once() {
    let mut names = table::vocabulary().modules;
    let count = names.len();
    names.sort_unstable();
    names.dedup();
    assert_eq!(names.len(), count);
}

#[test]
fn a_bool_is_the_choice_that_means_the_same() {
    let row = crate::find("apt").unwrap();
    let upgrade =
        |value: Value| complete(row, Map::from_iter([("upgrade".to_owned(), value)])).unwrap()["upgrade"].clone();
    assert_eq!((upgrade(Value::from(true)), upgrade(Value::from(false))), (Value::from("yes"), Value::from("no")));
}

#[test]
fn arguments_of_other_releases_may_be_omitted_or_have_no_effect() {
    let omitted = "{dest: /x, content: y, of_old: '{{ a | default(omit) }}'}";
    assert_eq!(problems("copy", omitted), Vec::<String>::new());
    assert_eq!(problems("copy", &omitted.replace("default(omit)", "upper")).len(), 1);
    assert_eq!(problems("yum_repository", "{name: x, keepcache: false, gpgcakey: k}"), Vec::<String>::new());
}
