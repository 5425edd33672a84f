use super::*;

#[test]
fn lists_and_mappings_change_in_place() {
    let vars = sample();
    for (template, expected) in [
        ("{% set a = [] %}{% for i in l %}{% set _ = a.append(i * 2) %}{% endfor %}{{ a }}", "[6, 2, 4]"),
        ("{% set a = {} %}{% for i in l %}{% set _ = a.update({i: 'x'}) %}{% endfor %}{{ a | length }}", "3"),
        ("{% set a = [1] %}{{ a.extend([2, 3]) }}{{ a.insert(0, 0) }}{{ a }}", "[0, 1, 2, 3]"),
        ("{% set a = [1, 2, 3] %}{{ a.pop() }}{{ a.pop(0) }}{{ a }}", "31[2]"),
        (
            "{% set a = [3, 1, 2] %}{% do a.sort() %}{{ a }}{% do a.reverse() %}{{ a }}{% do a.remove(1) %}{{ a }}",
            "[1, 2, 3][3, 2, 1][3, 2]",
        ),
        ("{% set a = {'x': []} %}{{ a.x.append(1) }}{{ a }}", "{'x': [1]}"),
        (
            "{% set a = {} %}{% do a.setdefault('k', []).append(1) %}{% do a.setdefault('k', []).append(2) %}{{ a }}",
            "{'k': [1, 2]}",
        ),
        ("{% set a = {'x': 1, 'y': 2} %}{{ a.pop('x') }}{{ a.pop('z', 'no') }}{{ a }}", "1no{'y': 2}"),
        ("{% set a = [1] %}{% set b = a %}{{ b.append(2) }}{{ a }}", "[1, 2]"),
        ("{% set a = [1] %}{% set b = a.copy() %}{{ b.append(2) }}{{ a }}", "[1]"),
        (
            "{% set ns = namespace(items=[]) %}{% for i in l %}{{ ns.items.append(i) }}{% endfor %}{{ ns.items }}",
            "[3, 1, 2]",
        ),
        ("{% set a = s.split(' ') %}{{ a.append('!') }}{{ a | join(' ') }}", "Hello World !"),
        ("{% set a = l | map('string') | list %}{{ a.append('4') }}{{ a | join }}", "3124"),
        ("{{ l.append(4) }}{{ l }}{{ nested.a.l.append(2) }}{{ nested.a.l }}", "[3, 1, 2, 4][1, 2]"),
        ("{% set a = [1] %}{{ a.append(a[0:1]) }}{{ a == [1, [1]] }}{{ 1 in a }}{{ a + [2] }}", "TrueTrue[1, [1], 2]"),
        ("{% macro add(to, x) %}{{ to.append(x) }}{% endmacro %}{% set a = [] %}{{ add(a, 1) }}{{ a }}", "[1]"),
    ] {
        assert_eq!(text(template, &vars).map_err(|p| p.to_string()).as_deref(), Ok(expected), "{template}");
    }
    // Other templates see the variable as it was.
    assert_eq!(text("{{ l }}", &vars).unwrap(), "[3, 1, 2]");
    let vars = vars.source("made", &json!("{{ l.append(9) or l }}"));
    assert_eq!(text("{{ made }}{{ l }}", &vars).unwrap(), "[3, 1, 2, 9][3, 1, 2]");
}

#[test]
fn a_native_value_is_the_changed_list() {
    let template = json!("{{ [foo.update({'b': 2}), foo, l.pop()] }}");
    let expected = json!([null, {"a": 1, "d": {"x": "y"}, "b": 2}, 2]);
    assert_eq!(value(&template, &sample()).unwrap(), expected);
}

#[test]
fn a_list_cannot_hold_itself() {
    let vars = sample();
    for (template, part) in [
        ("{% set a = [] %}{{ a.append(a) }}", "into itself"),
        ("{% set a = {} %}{% set b = [a] %}{{ a.update({'b': b}) }}", "into itself"),
        ("{% set a = [] %}{{ a.pop() }}", "no item"),
        ("{% set a = {} %}{{ a.pop('k') }}", "no key"),
        ("{% set a = {} %}{{ a.setdefault([1], 2) }}", "can't be a key"),
        ("{% set a = [1] %}{{ a.remove(2) }}", "not in the list"),
    ] {
        let problem = text(template, &vars).unwrap_err();
        assert!(problem.message.contains(part), "{template}: {problem}");
    }
}

#[test]
fn a_loop_may_name_its_values_without_brackets() {
    for (template, expected) in [
        ("{% for x in 'a', \"b\" %}{{ x }}{% endfor %}", "ab"),
        ("{% for x in 1, l[0], [4, 5][1] if x > 1 %}{{ x }}{% endfor %}", "35"),
        ("{% for x in [1, 2] %}{{ x }}{% endfor %}", "12"),
        ("{%\u{a0}if true\u{a0}%}{{\u{a0}s\u{a0}}}{% endif %}", "Hello World"),
        ("{{ '%s/%s' % (s, 1) }}{{ ' %d' % 2 + 'x' }}{{ 7 % 4 }}", "Hello World/1 2x3"),
        ("{% set f = '%s-%s' %}{{ f % ('a', l | length) }}", "a-3"),
    ] {
        assert_eq!(text(template, &sample()).map_err(|p| p.to_string()).as_deref(), Ok(expected), "{template}");
    }
}
