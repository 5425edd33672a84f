//! Finds phrases that read like a translation, in messages, help texts, comments, docs and playbooks.

use regex::Regex;

use crate::rust_text::prose_of;
use crate::walls::{Fault, File};

/// Odd phrases, each with its replacement.
const ODD: &[(&str, &str)] = &[
    (r"\banew\b", "again"),
    (r"\bsaid otherwise\b", "rewritten, or changed"),
    (r"\b(comes?|came|coming) to (its|their|an) end\b", "finishes"),
    (r"\bby leave of\b", "with the permission of"),
    (r"\blet(s|ting)? go of\b", "detaches from"),
    (r"\bof another mind\b", "disagrees"),
    (r"\bin hand\b", "current"),
    (r"\bwhat came of\b", "the results of"),
    (r"\bdid not answer in full\b", "is down, or cannot be asked"),
    (r"\bis needless\b", "is not needed"),
    (r"\bamid\b", "in the middle of"),
    (r"\b(it|that|this|which|what) is no (path|file|folder|host|text|number|member|module|version)\b", "is not a …"),
    (r"^\s*//[/!] The same\b", "what the item is or does, since rustdoc shows this line alone"),
];

/// Returns the odd phrases in a file.
pub(crate) fn odd(file: &File) -> Vec<Fault> {
    let prose = if file.path.ends_with(".rs") { prose_of(&file.text) } else { file.text.clone() };
    let odd = ODD.iter().map(|(phrase, instead)| (Regex::new(phrase).unwrap(), instead));
    let odd: Vec<(Regex, &&str)> = odd.collect();
    let of_line = |(number, line): (usize, &str)| {
        let found = odd.iter().find_map(|(phrase, instead)| Some((phrase.find(line)?, instead)))?;
        let (phrase, instead) = (found.0.as_str().trim(), found.1);
        Some(format!("{}:{}: `{phrase}`: write `{instead}`", file.path, number + 1))
    };
    prose.lines().enumerate().filter_map(of_line).collect()
}

#[test]
fn finds_odd_phrases_in_prose_and_not_in_code() {
    let file = |text: &str| File { path: "src/x.rs".to_owned(), text: text.to_owned() };
    assert_eq!(odd(&file("/// Reads it anew.\nlet anew = 1;\nsay(\"it comes to its end\");\n")).len(), 2);
    assert!(odd(&file("fn anew() {} // again\n")).is_empty());
}
