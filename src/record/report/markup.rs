//! Templates for HTML and XML, in which every text stays text.

use minijinja::syntax::SyntaxConfig;
use minijinja::value::Serde;
use minijinja::{AutoEscape, Environment, UndefinedBehavior, Value};
use serde::Serialize;

/// Fills a template that comes with the program.
///
/// # Errors
/// Why it could not be filled, which is a bug.
pub(super) fn filled(template: &str, with: impl Serialize) -> Result<String, String> {
    let mut engine = Environment::new();
    engine.set_undefined_behavior(UndefinedBehavior::Strict);
    // Its escapes for HTML are also correct in XML.
    engine.set_auto_escape_callback(|_| AutoEscape::Html);
    let syntax = SyntaxConfig::builder().trim_blocks(true).lstrip_blocks(true).keep_trailing_newline(true).build();
    let filled = syntax.and_then(|syntax| {
        engine.set_syntax(syntax);
        engine.template_from_str(template)?.render(Value::from(Serde(with)))
    });
    filled.map_err(|error| format!("{error:#}"))
}
