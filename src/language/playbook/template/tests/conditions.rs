use super::*;

#[test]
fn takes_a_bool_as_it_is_and_others_by_their_truth() {
    let vars = sample().data("no", json!("no")).data("word", json!("false")).data("any", json!("whatever"));
    for (condition, holds, loose) in [
        ("true", true, None),
        ("False", false, None),
        ("foo.a == 1", true, None),
        ("l", true, Some("a list")),
        ("[]", false, Some("a list")),
        ("foo", true, Some("a mapping")),
        ("n", false, Some("null")),
        ("zero", false, Some("a number")),
        ("1", true, Some("a number")),
        ("empty", false, Some("text")),
        ("no", false, Some("text")),
        ("word", false, Some("text")),
        ("any", true, Some("text")),
        ("{{ foo.a == 1 }}", true, None),
        ("not word | bool", true, None),
    ] {
        let verdict = Templates::new().judge(&[when(condition)], &vars).unwrap();
        assert_eq!(verdict.holds(), holds, "{condition}");
        assert_eq!(verdict.loose.first().map(|(_, kind)| *kind), loose, "{condition}");
    }
}

#[test]
fn an_empty_condition_list_is_true() {
    assert!(Templates::new().holds(&[], &Vars::default()).unwrap());
}

#[test]
fn refuses_an_empty_condition_and_bad_syntax() {
    for condition in ["", "  ", "foo ==", "a b", "{% if x %}", "(1"] {
        assert!(Templates::new().holds(&[when(condition)], &sample()).is_err(), "{condition:?}");
    }
}

#[test]
fn does_not_evaluate_rendered_text_again() {
    let vars = Vars::default().source("cond", &json!("1 == 2")).data("braces", json!("{{ false }}"));
    assert!(Templates::new().holds(&[when("cond")], &vars).unwrap());
    assert!(Templates::new().holds(&[when("{{ braces }}")], &vars).unwrap());
}

#[test]
fn the_word_no_in_a_condition_is_text() {
    let vars = sample().data("word", json!("off")).data("any", json!("x"));
    let refused = |condition: &str| {
        let problem = Templates::new().holds(&[when(condition)], &vars).err()?;
        Some(problem.message)
    };
    for condition in ["not word", "true and word", "(word or any)", "any and not word"] {
        let message = refused(condition).expect(condition);
        assert!(
            message.starts_with("`word` is the text `") && message.ends_with("write `word | bool`"),
            "{condition}: {message}"
        );
    }
    for condition in [
        "word",
        "not any",
        "not empty",
        "not word | bool",
        "not word == 'x'",
        "word is defined and true",
        "not missing is defined",
    ] {
        assert_eq!(refused(condition), None, "{condition}");
    }
}

#[test]
fn a_strange_character_never_ends_a_condition_unnoticed() {
    let refused = |condition: &str| {
        Templates::new().holds(&[when(condition)], &sample()).err().map(|problem| problem.to_string())
    };
    for (condition, message) in [
        (r#"foo.a == 1 and "x" == "x" && false"#, "`&&` has no meaning here: write `and`"),
        (r#""x" == "x" & false"#, "`&` has no meaning here: write `and`"),
        (r#""x" == "x" ; false"#, "`;` has no meaning here"),
        (r#""x" == "x" # false"#, "`#` has no meaning here"),
        (r#""x" == "x"? false"#, "`?` has no meaning here"),
        ("'x' == 'x'' and false", "this quote is never closed"),
        ("foo is defined & false", "`&` has no meaning here: write `and`"),
        ("!foo", "`!` has no meaning here: write `not`"),
    ] {
        assert!(refused(condition).is_some_and(|told| told.contains(message)), "{condition}: {:?}", refused(condition));
    }
    for condition in
        ["'a' 'b' == 'ab'", r#""a\"&" == 'a"&'"#, "'&' != ';'", "{'a': [1, 2][0] ** 2 // 1 % 3}.a <= 1 - -2 * 1.5"]
    {
        assert_eq!(refused(condition), None, "{condition}");
    }
}

#[test]
fn only_values_with_an_order_are_compared() {
    let vars = Vars::default().data("text", json!("2")).data("number", json!(10)).data("none", json!(null));
    let vars = vars.data("list", json!([{"s": "2"}, {"s": "5"}]));
    let result =
        |condition: &str| Templates::new().holds(&[when(condition)], &vars).map_err(|problem| problem.message.clone());
    for condition in [
        "text > 3",
        "number < text",
        "none > 1",
        "number > 3 and text >= number",
        "(text) > (number - 1)",
        "1 + number > text",
        "[text] > text",
        "{} < {}",
        "text is gt 3",
        "list | selectattr('s', '>', 3) | list | length > 0",
    ] {
        assert!(result(condition).is_err_and(|told| told.contains("no order")), "{condition}: {:?}", result(condition));
    }
    for (condition, holds) in [
        ("text | int > 3", false),
        ("number > 3 and text | int < number", true),
        ("text > '10'", true),
        ("not number + 1 > 11", true),
        ("(number > 3) == true", true),
        ("'x' if number > 3 else none == 'x'", true),
        ("[1, 2] < [1, 3]", true),
        ("list | map(attribute='s') | map('int') | max > number - 6", true),
        ("1 < number < 20", true),
        ("[number >= 10, text < '3'] == [true, true]", true),
    ] {
        assert_eq!(result(condition), Ok(holds), "{condition}");
    }
    assert!(result("nothere > 3").is_err_and(|told| told.contains("`nothere`")));
    assert!(result("3 < nothere").is_err_and(|told| told.contains("`nothere`")));
}
