//! Values that modules keep for the whole run: each is created on first use and dropped with the run.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;

/// One value of each type, shared by all calls of a run.
#[derive(Debug, Default)]
pub struct Kept(Mutex<HashMap<TypeId, Arc<dyn Any + Send + Sync>>>);

impl Kept {
    /// Returns the run's value of that type.
    pub fn of<T: Any + Default + Send + Sync>(&self) -> Arc<T> {
        let mut all = self.0.lock();
        let kept = all.entry(TypeId::of::<T>()).or_insert_with(|| Arc::new(T::default()));
        // The key is the type, so the downcast always succeeds.
        Arc::clone(kept).downcast().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_run_has_its_own_value_of_a_type() {
        let (one, other) = (Kept::default(), Kept::default());
        *one.of::<Mutex<u8>>().lock() = 7;
        assert_eq!(*one.of::<Mutex<u8>>().lock(), 7);
        assert_eq!((*one.of::<Mutex<u16>>().lock(), *other.of::<Mutex<u8>>().lock()), (0, 0));
    }
}
