//! Reads the optional arguments of filters.

use minijinja::value::{Kwargs, Value};
use minijinja::{Error, ErrorKind};

/// Returns the arguments with these names, each given by its position or by its name.
///
/// A null or undefined argument counts as given. The engine's own optional arguments take it for absent.
pub(super) fn given<const N: usize>(
    args: &[Value],
    options: &Kwargs,
    names: [&str; N],
) -> Result<[Option<Value>; N], Error> {
    if args.len() > N {
        return Err(Error::from(ErrorKind::TooManyArguments));
    }
    let mut args = args.iter().cloned();
    let all = names.map(|name| args.next().or_else(|| options.get::<Value>(name).ok()));
    options.assert_all_used()?;
    Ok(all)
}

/// Whether an option is given, and true.
pub(super) fn is_on(option: Option<Value>) -> bool {
    option.is_some_and(|option| option.is_true())
}
