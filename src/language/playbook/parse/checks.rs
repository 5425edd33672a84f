//! Checks that need the whole tree, for things that are only wrong in their context.

use crate::inventory::NodeValue;

use super::Reader;
use super::shapes::{is_template, scalar_text};
use crate::playbook::Play;

impl Reader<'_> {
    /// Checks the plays of the whole playbook.
    pub(super) fn check_plays(&mut self, plays: &[Play]) {
        for play in plays {
            self.check_one_at_a_time(play);
        }
    }

    /// Refuses any `serial` but 1 in a guarded play, since a guard gives permission for one member at a time.
    fn check_one_at_a_time(&mut self, play: &Play) {
        let (Some(rolling), Some(serial)) = (&play.rolling, &play.serial) else { return };
        let sizes = match &serial.value {
            NodeValue::Sequence(sizes) => sizes.as_slice(),
            _ => std::slice::from_ref(serial),
        };
        for size in sizes {
            let text = scalar_text(size).unwrap_or_default();
            if text.trim() != "1" && !is_template(&text) {
                let message = format!("`serial: {text}` in a guarded play, which must take one host at a time");
                let problem = crate::inventory::Problem::new(&size.place, message);
                self.problems.push(
                    problem
                        .help("remove `serial`: `rolling` already takes one host at a time")
                        .related(&rolling.place, "guarded here"),
                );
            }
        }
    }
}
