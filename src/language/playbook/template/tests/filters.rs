use super::*;

/// Pairs of an expression and its value in ansible-core 2.19.14 with the variables of [`sample`] (from its own `Templar`,
/// 2026-11-24).
const ANSIBLE: &str = include_str!("ansible.json");

#[test]
fn gives_the_same_result_as_ansible() {
    let rows: Vec<(String, Value)> = serde_json::from_str(ANSIBLE).unwrap();
    let vars = sample();
    let mut wrong = Vec::new();
    for (expression, expected) in &rows {
        let got =
            value(&json!(format!("{{{{ {expression} }}}}")), &vars).map_err(|p| format!("{} {:?}", p.message, p.help));
        if got.as_ref() != Ok(expected) {
            wrong.push(format!("{expression}\n  ansible {expected}\n  quorate {got:?}"));
        }
    }
    assert!(wrong.is_empty(), "{} of {}:\n{}", wrong.len(), rows.len(), wrong.join("\n"));
}

/// Pairs of an expression and its value in ansible-core 2.22.0 with the variables in `variables.json` and the files in `books`, or an
/// expression alone that it refuses. `record.py` records them again.
const NEWEST: &str = include_str!("newest.json");

#[test]
fn gives_the_same_result_as_the_newest_ansible() {
    let rows: Vec<Vec<Value>> = serde_json::from_str(NEWEST).unwrap();
    let vars = sample();
    let mut wrong = Vec::new();
    for row in &rows {
        let expression = row[0].as_str().unwrap();
        let got =
            value(&json!(format!("{{{{ {expression} }}}}")), &vars).map_err(|p| format!("{} {:?}", p.message, p.help));
        if got.as_ref().ok() != row.get(1) {
            wrong.push(format!("{expression}\n  ansible {:?}\n  quorate {got:?}", row.get(1)));
        }
    }
    assert!(wrong.is_empty(), "{} of {}:\n{}", wrong.len(), rows.len(), wrong.join("\n"));
}

#[test]
fn a_backslash_is_literal_in_values_and_an_escape_in_conditions() {
    let vars = Vars::default().data("v", json!("v2.1\n"));
    assert_eq!(value(&json!("{{ v | regex_replace('v(\\d)\\.(\\d)', '\\2-\\1') }}"), &vars).unwrap(), json!("1-2\n"));
    assert_eq!(value(&json!("{{ 'a\\nb' | length }}"), &vars).unwrap(), json!(4));
    assert_eq!(eval("v is match('v\\d\\.\\d\\n')", &vars).unwrap(), json!(true));
    assert_eq!(eval("'a\\nb' | length", &vars).unwrap(), json!(3));
    assert_eq!(eval("v is match('v\\\\d')", &vars).unwrap(), json!(true));
    assert_eq!(value(&json!("{{ 'it\\'s' }}{{ 'x\\\\' }}"), &vars).unwrap(), json!("it\\'sx\\\\"));
}

#[test]
fn random_choices_depend_only_on_the_seed() {
    let vars = sample();
    let first = eval("range(1000) | list | random(seed='h1')", &vars).unwrap();
    assert_eq!(eval("range(1000) | list | random(seed='h1')", &vars).unwrap(), first);
    assert_eq!(eval("1 | random", &vars).unwrap(), json!(0));
    assert!(eval("[] | random", &vars).is_err());
}

#[test]
fn a_sum_over_a_missing_attribute_is_a_fault() {
    assert!(eval("[{'n': 1}, {}] | sum(attribute='n')", &sample()).is_err());
}

#[test]
fn refuses_what_it_cannot_do_and_says_so() {
    for (expression, part) in [
        ("'x' | hash('crc')", "hash takes"),
        ("'x' | password_hash('rot13')", "not one of sha512"),
        ("'x' | password_hash('sha512', 'ä')", "a salt may only"),
        ("1 | to_datetime", "does not fit"),
        ("'a' | json_query('[')", "json_query: `[`"),
        ("'10Mb' | human_to_bytes", "unit of bits"),
        ("['/a', 'b'] | commonpath", "all absolute"),
        ("'x' | regex_replace('(?=x', '')", "invalid pattern"),
        ("'x' | regex_replace('x', '\\\\3')", "no group 3"),
        ("'1' is version('a')", "can't be compared"),
        ("5 is failed", "registered result"),
        ("'_w==' | b64decode", "not base64"),
        ("[1] | combine({})", "expected a mapping"),
    ] {
        let problem = eval(expression, &sample()).unwrap_err();
        assert!(problem.message.contains(part), "{expression}: {problem}");
    }
}

#[test]
fn passwords_are_hashed_as_by_crypt() {
    // From Python's `crypt` with the salt as given; ansible-core 2.21 and 2.22 make another salt of it.
    for (expression, expected) in [
        (
            "'secret' | password_hash('sha512', 'mysalt')",
            "$6$rounds=656000$mysalt$cDA0t8lm/qt.LT6DzpoHxJ.NwTpx.WTkOPwhseSva8pRixDSH2./ffedCjAMbTX1Uo1QNT7jJPJ6FIzU2i59K/",
        ),
        (
            "'secret' | password_hash('sha256', 'mysecretsalt', rounds=10000)",
            "$5$rounds=10000$mysecretsalt$gh7.g9idHf6DhFSP/FYPF3NFlF6kEsrpJeCckQbPiAC",
        ),
        (
            "'secret' | password_hash('sha256', 'abc', rounds=5000)",
            "$5$abc$qsg6EHbUzHQzF1POlD7zUwBINSELQxypPaeDcZe6vH0",
        ),
        ("'secret' | password_hash('md5', 'abcdefgh')", "$1$abcdefgh$cHJi5PXp/ki/ktXzqlk6I1"),
        ("'' | password_hash('md5', 'ab')", "$1$ab$rn6aQS/o7141mj179E/zA."),
        ("'a rather long secret' | password_hash('md5_crypt', 'ab')", "$1$ab$BhMqnL2XJaDoiyPtpMEPO/"),
        (
            "'secret' | password_hash('blowfish', '123456789012345678901u')",
            "$2b$12$123456789012345678901uO/yptqYYqXPYviqOvezm2C7cYzKwtUq",
        ),
        (
            "'secret' | password_hash('bcrypt', '123456789012345678901u', rounds=5, ident='2y')",
            "$2y$05$123456789012345678901u.97m5mwuxOR3RvRKYm9sasohx5Mnzwq",
        ),
    ] {
        assert_eq!(eval(expression, &sample()).unwrap(), json!(expected), "{expression}");
    }
}
