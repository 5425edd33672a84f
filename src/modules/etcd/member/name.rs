//! The names of transactions, which are also the names of their folders on the host.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use semver::Version;

use crate::Call;

/// The names already used in a run.
#[derive(Default)]
struct Names(Mutex<BTreeSet<String>>);

impl Names {
    /// Returns this name or, if it is taken, the name with a number appended.
    fn give(&self, name: &str) -> String {
        let mut given = self.0.lock();
        let mut new = name.to_owned();
        let mut number = 1;
        while !given.insert(new.clone()) {
            number += 1;
            new = format!("{name}-{number}");
        }
        new
    }
}

/// Returns the name of a member's next transaction, unique in this run: a run that goes through several versions has one transaction for each, and
/// one that restarts a member twice, or retries, has two.
pub(crate) fn transaction_name(call: &Call<'_>, to: &Version) -> String {
    let name = format!("{}-{}-{}", call.run, sound(call.host), sound(&to.to_string()));
    call.fleet.kept().of::<Names>().give(&name)
}

/// A host's name as part of a folder's name.
fn sound(host: &str) -> String {
    host.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::remote::Transaction;

    /// A transaction is finished only by its own receipt, never by that of an earlier one of the run.
    #[test]
    fn transactions_of_a_run_have_different_names() {
        let names = Names::default();
        let given = ["01A-n1-2-1-1", "01A-n1-2-1-1", "01A-n2-2-1-1", "01A-n1-2-1-1"].map(|name| names.give(name));
        assert_eq!(given, ["01A-n1-2-1-1", "01A-n1-2-1-1-2", "01A-n2-2-1-1", "01A-n1-2-1-1-3"]);
        // These are names of folders that begin with the run's ID, by which receipts are found.
        assert!(given.iter().all(|name| Transaction::folder(name).is_some() && name.starts_with("01A-")));
        // A name that was made by appending a number is not used twice either.
        assert_eq!(names.give("01A-n1-2-1-1-2"), "01A-n1-2-1-1-2-2");
    }
}
