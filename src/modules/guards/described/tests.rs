use description::{Description, Question, Stay};

use crate::inventory::{NodeValue, Source, from_yaml};

use super::*;

fn read(text: &str) -> Result<Vec<Description>, Vec<String>> {
    let source = Source::new("guards.yml", text);
    let read = read::read(&from_yaml(&source).unwrap(), &["etcd"]);
    read.map_err(|problems| problems.iter().map(ToString::to_string).collect())
}

fn names(text: &str) -> Vec<String> {
    read(text).unwrap().into_iter().map(|one| one.name).collect()
}

#[test]
fn guards_are_named_or_described_or_both() {
    assert_eq!(names("galera"), ["galera"]);
    assert_eq!(names("[galera, etcd, kafka]"), ["galera", "kafka"]);
    assert_eq!(names("[galera, {web: {unit: nginx, url: 'http://localhost/'}}]"), ["galera", "web"]);
    assert_eq!(names("{galera: , kafka: {}, etcd: }"), ["galera", "kafka"]);
    assert_eq!(names("~"), [] as [&str; 0]);
}

#[test]
fn a_description_has_safe_defaults() {
    let all = read("web: {unit: nginx, ask: 'true'}").unwrap();
    let Description { stay, healthy, question, ask_timeout, catch_up_timeout, .. } = all.first().unwrap();
    assert!(stay.is_none() && healthy.is_empty() && matches!(question, Question::Command(_)));
    assert_eq!((ask_timeout.as_secs(), catch_up_timeout.as_secs()), (30, 600));
    for (text, wanted) in [
        ("50%", Stay::Percent(50)),
        ("' 50 %'", Stay::Percent(50)),
        ("2", Stay::Count(2)),
        ("'2'", Stay::Count(2)),
        ("majority", Stay::Majority),
    ] {
        let all = read(&format!("web: {{unit: nginx, ask: 'true', stay: {text}}}")).unwrap();
        assert_eq!(all.first().unwrap().stay, Some(wanted), "{text}");
    }
    assert_eq!((Stay::Percent(50).of(3), Stay::Majority.of(4), Stay::Percent(34).of(3)), (2, 3, 2));
}

#[test]
fn everything_wrong_with_a_description_is_reported_with_its_place() {
    for (text, wanted) in [
        ("galerra", "guards.yml:1:1: there is no description of a guard `galerra`"),
        ("galerra: {stay: 2}", "guards.yml:1:1: there is no description of a guard `galerra`"),
        ("[galera, galera]", "guards.yml:1:10: the guard `galera` is here twice"),
        ("web: {unit: x, ask: y, haelthy: z}", "guards.yml:1:24: a guard has no key `haelthy`"),
        ("web: {ask: y}", "guards.yml:1:1: the guard `web` needs a `unit`"),
        ("web: {unit: x}", "guards.yml:1:1: the guard `web` needs `ask` or `url`, to know whether a member is healthy"),
        ("web: {unit: x, ask: y, url: z}", "guards.yml:1:29: a guard has either `ask` or `url`"),
        ("web: {unit: [], ask: y}", "guards.yml:1:13: `unit` is empty"),
        ("web: {unit: x, ask: [y]}", "guards.yml:1:21: `ask` must be text, found a list"),
        ("web: {unit: x, ask: y, healthy: 'a ='}", "guards.yml:1:36: template: `=` has no meaning here: write `==`"),
        (
            "web: {unit: x, ask: y, healthy: {}}",
            "guards.yml:1:33: expected an expression as in `when`, found a mapping",
        ),
        (
            "web: {unit: x, ask: y, stay: 150%}",
            "guards.yml:1:30: `stay` must be a number, a share such as `50%`, or `majority`",
        ),
        ("web: {unit: x, ask: y, ask_timeout: 0}", "guards.yml:1:37: expected a number of seconds"),
        ("web: 50%", "guards.yml:1:6: a guard must be described by a mapping, found text"),
        ("etcd: {unit: x, ask: y}", "guards.yml:1:1: the guard `etcd` is built in and needs no description"),
        ("a/b: {unit: x, ask: y}", "guards.yml:1:1: the name of a guard has only letters, digits, `-`, `_` and `.`"),
        ("7", "guards.yml:1:1: `quorate_guards` must have names or descriptions, found a number"),
    ] {
        assert_eq!(read(text).unwrap_err(), [wanted], "{text}");
    }
}

#[test]
fn hosts_with_the_same_value_share_its_faults() {
    let source = Source::new("guards.yml", "galerra");
    let node = from_yaml(&source).unwrap();
    assert!(matches!(node.value, NodeValue::String(..)));
    let (found, problems) = guards([("a", &node), ("b", &node)].into_iter(), &[]);
    assert!(found.is_empty());
    assert_eq!(problems.len(), 1);
}

#[test]
fn a_part_of_a_description_inherits_the_rest_and_a_whole_one_nothing() {
    let one = |text| read(text).unwrap().remove(0);
    let part = one("galera: {catch_up_timeout: 7200, peer_port: ~}");
    assert_eq!((part.catch_up_timeout.as_secs(), part.healthy.len()), (7200, one("galera").healthy.len()));
    assert!(part.size.is_some() && part.peer_port.is_none());
    assert!(matches!(one("galera: {url: 'http://localhost:9200/'}").question, Question::Url(_)));
    let whole = one("galera: {unit: db, ask: 'true'}");
    assert!(whole.healthy.is_empty() && whole.size.is_none() && whole.members.is_none() && whole.prelude.is_none());
    assert_eq!(read("galera: {ask_timeuot: }").unwrap_err(), ["guards.yml:1:10: a guard has no key `ask_timeuot`"]);
}

#[test]
fn a_host_with_a_changed_key_stays_in_its_cluster() {
    let node = |name, text: &str| from_yaml(&Source::new(name, text)).unwrap();
    let (group, host) =
        (node("group.yml", "galera: {ask_timeout: 7}"), node("host.yml", "galera: {catch_up_timeout: 9}"));
    let (found, _) = guards([("a", &group), ("b", &group), ("b", &host)].into_iter(), &[]);
    let [a, b] = ["a", "b"].map(|host| &found[0].1.hosts[host]);
    assert!(a.place.is_same(&b.place));
    assert_eq!([a.catch_up_timeout, b.catch_up_timeout, b.ask_timeout].map(|time| time.as_secs()), [600, 9, 7]);
}

#[test]
fn no_problem_quotes_a_line_with_a_secret() {
    for keys in ["url: 'http://a:sesame@b/'", "url: x, headers: {A: sesame}", "url: x, password: sesame"] {
        let node = from_yaml(&Source::new("guards.yml", format!("web: {{{keys}}}"))).unwrap();
        assert!(
            read::read(&node, &[]).unwrap_err().iter().all(|problem| !problem.with_line().contains("sesame")),
            "{keys}"
        );
    }
}
