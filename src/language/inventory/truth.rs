//! Ansible's words for true and false.

/// Returns what a word means, quoted or not and in any case; `None` if it is not such a word (ansible-core 2.21,
/// `module_utils/parsing/convert_bool.py`).
#[must_use]
pub fn truth(word: &str) -> Option<bool> {
    match word.trim().to_ascii_lowercase().as_str() {
        "y" | "yes" | "on" | "1" | "true" | "t" | "1.0" => Some(true),
        "n" | "no" | "off" | "0" | "false" | "f" | "0.0" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_count_in_any_case_and_nothing_else_does() {
        assert_eq!(["Yes", " on", "T", "1"].map(truth), [Some(true); 4]);
        assert_eq!(["No", "OFF", "f ", "0"].map(truth), [Some(false); 4]);
        assert_eq!(["", "2", "maybe", "{{ x }}"].map(truth), [None; 4]);
    }
}
