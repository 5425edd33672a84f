//! Looks at files of this machine that static checks share.
//!
//! Several checks look at the same template or folder of a role, and the playbooks of one command often use the same ones. While [`shared`] runs, its thread
//! takes each look once. What comes after it, such as the run itself, looks again.

use std::any::{Any, TypeId};
use std::cell::RefCell;
use std::collections::HashMap;
use std::ffi::OsString;
use std::path::Path;
use std::rc::Rc;

/// The maximum number of answers that are kept, and of bytes in them. Large projects have some thousands of files in their roles.
const MOST: usize = 20_000;
const ROOM: usize = 8 << 20;

thread_local! {
    static SEEN: RefCell<Option<Seen>> = const { RefCell::new(None) };
}

/// The answers so far: for each kind of look, those for the paths. Two paths may name the same file and still differ, as `a` and `a/` do.
#[derive(Default)]
struct Seen {
    answers: HashMap<TypeId, HashMap<OsString, Rc<dyn Any>>>,
    number: usize,
    bytes: usize,
}

/// Calls `check`, in which each look is taken once. In another such call, it shares the looks of that one.
#[doc(hidden)]
pub fn shared<T>(check: impl FnOnce() -> T) -> T {
    /// Forgets the looks, even if the check panics.
    struct End;
    impl Drop for End {
        fn drop(&mut self) {
            SEEN.set(None);
        }
    }
    if SEEN.with_borrow(Option::is_some) {
        return check();
    }
    SEEN.set(Some(Seen::default()));
    let _end = End;
    check()
}

/// Returns what `look` finds at a path. It must depend on nothing but the path, so it can't capture anything.
#[doc(hidden)]
pub fn at<T: Clone + 'static, L: Fn(&Path) -> T + 'static>(path: &Path, look: L) -> T {
    weighed(path, look, |_| 0)
}

/// Returns what `look` finds at a path, like [`at`], for answers that may be large; `size` returns their bytes.
#[doc(hidden)]
pub fn weighed<T: Clone + 'static, L: Fn(&Path) -> T + 'static>(
    path: &Path,
    look: L,
    size: impl FnOnce(&T) -> usize,
) -> T {
    const { assert!(size_of::<L>() == 0, "a look depends on its path only") };
    let kind = TypeId::of::<L>();
    let known = SEEN.with_borrow(|seen| {
        let answer = seen.as_ref()?.answers.get(&kind)?.get(path.as_os_str())?;
        answer.downcast_ref::<T>().cloned()
    });
    if let Some(known) = known {
        return known;
    }
    // It may take other looks.
    let answer = look(path);
    SEEN.with_borrow_mut(|seen| {
        let Some(seen) = seen else { return };
        seen.number += 1;
        seen.bytes += size(&answer);
        if seen.number > MOST || seen.bytes > ROOM {
            *seen = Seen::default();
        } else {
            seen.answers.entry(kind).or_default().insert(path.into(), Rc::new(answer.clone()));
        }
    });
    answer
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_look_is_taken_once_in_a_check_and_again_after_it() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        let is_there = || at(&path, Path::exists);
        shared(|| {
            assert!(!is_there());
            fs::write(&path, "").unwrap();
            assert!(!shared(is_there), "a check in a check shares its looks");
            assert!(!is_there());
            assert!(at(&path, Path::is_file), "this look is another one");
            assert!(!at(&path.join(""), Path::is_file), "a slash at the end makes another path");
        });
        assert!(is_there());
    }

    #[test]
    fn only_so_much_is_kept() {
        let size = |text: &String| text.len();
        let look = |path: &Path| path.to_string_lossy().repeat(ROOM / 4);
        shared(|| {
            for path in ["a", "b", "c", "d", "e"] {
                weighed(Path::new(path), look, size);
            }
            assert!(SEEN.with_borrow(|seen| seen.as_ref().unwrap().bytes) <= ROOM);
            for number in 0..=MOST {
                at(Path::new(&number.to_string()), Path::exists);
            }
            assert!(SEEN.with_borrow(|seen| seen.as_ref().unwrap().number) <= MOST);
        });
    }
}
