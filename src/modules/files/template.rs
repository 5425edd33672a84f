//! `template`: renders a template of the control machine with the host's variables, and copies the result to the host.
//!
//! Undefined names are errors; the last newline is kept; white space around blocks is handled as in Ansible (`trim_blocks` on, `lstrip_blocks` off).
//! In addition to the host's variables, a template sees `ansible_managed`, `template_path`, `template_fullpath`, `template_destpath`, `template_host`,
//! `template_run_date`, `template_mtime` and `template_uid`.
//!
//! Differs from Ansible: the template must be UTF-8; if `dest` is a folder, the file gets the template's name unchanged. Otherwise it works like `copy`.

use std::borrow::Cow;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::ansible::{Ansible, Variables};
use crate::events::Fault;
use crate::inventory::{Node, NodeValue, Place, Problem, Source, Vault, looks, truth};
use crate::playbook::template::About;
use crate::playbook::{Scope, Templates, Variable};
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, RoleFile, Row, Shape, joined};
use crate::files::copy::{self, DEST, RETRY, RETURNS, SHARED, destination};
use crate::writing::attributes::{Mode, Wanted, check_written};
use crate::writing::deliver::{Content, Delivery, deliver_over};
use crate::writing::encoding::encoded;
use crate::writing::{encrypted, local};
use crate::{Call, Failure, Module, Outcome};

/// The arguments that set Jinja's delimiters, with its own ones.
const DELIMITERS: [(&str, &str); 6] = [
    ("variable_start_string", "{{"),
    ("variable_end_string", "}}"),
    ("block_start_string", "{%"),
    ("block_end_string", "%}"),
    ("comment_start_string", "{#"),
    ("comment_end_string", "#}"),
];

/// The table row of `template`.
pub const ROW: Row = Row {
    arguments: &joined::<25>(
        &[
            Argument::new("src", Shape::Path, "the local template").required(),
            DEST,
            Argument::new("newline_sequence", Shape::Text, "the line ending")
                .choices(&["\\n", "\\r", "\\r\\n", "\n", "\r", "\r\n"])
                .default("\n"),
            Argument::new("output_encoding", Shape::Text, "the encoding of the file on the host").default("utf-8"),
            Argument::new("trim_blocks", Shape::Bool, "remove the newline after a block").default("yes"),
            Argument::new("lstrip_blocks", Shape::Bool, "remove white space before a block").default("no"),
            Argument::new("variable_start_string", Shape::Text, "what begins a variable, instead of `{{`"),
            Argument::new("variable_end_string", Shape::Text, "what ends a variable, instead of `}}`"),
            Argument::new("block_start_string", Shape::Text, "what begins a block, instead of `{%`"),
            Argument::new("block_end_string", Shape::Text, "what ends a block, instead of `%}`"),
            Argument::new("comment_start_string", Shape::Text, "what begins a comment, instead of `{#`"),
            Argument::new("comment_end_string", Shape::Text, "what ends a comment, instead of `#}`"),
        ],
        &SHARED,
    ),
    returns: RETURNS,
    preflight_local: Some(preflight),
    role_files: &[RoleFile::new("src", "templates")],
    begins_anew: RETRY,
    module: Some(&Template),
    ..Row::new("template", "renders a template and copies it to the host")
};

/// Some of the variables that a template sees in addition to the host's.
pub const OWN: [&str; 6] = [
    "ansible_managed",
    "template_path",
    "template_fullpath",
    "template_destpath",
    "template_host",
    "template_run_date",
];

struct Template;

impl Module for Template {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let mut wanted = Wanted::of(&call)?;
            let path = local::find(call.playbook_dir, "templates", call.text("src").unwrap_or_default())?;
            let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
            let text = read(&path).map_err(|why| Failure::new(Fault::Failed, why))?;
            let source =
                call.templates.vault().source(Source::new(&path, text)).map_err(|problem| failure(&problem))?;
            let (dest, there) = destination(&call, name).await?;
            if wanted.mode == Some(Mode::Preserve) {
                wanted.mode = path.metadata().ok().map(|data| Mode::Bits(data.permissions().mode() & 0o7777));
            }
            let encoding = call.text("output_encoding").filter(|name| !name.is_empty()).unwrap_or("utf-8");
            let filled = encoded(&call, fill(&call, &source, dest.as_str())?, encoding).await?;
            let shown_source = Some(path.display().to_string());
            let content = match source.is_secret() {
                true => Content::Decrypted { bytes: filled.into(), mode: None },
                false => Content::Bytes(filled),
            };
            let mut diff = Vec::new();
            let order = Delivery { dest, content, wanted: &wanted, replace: call.flag("force"), shown_source };
            let done = deliver_over(&call, order, there, &mut diff).await?;
            Ok(Outcome { changed: done.changed, result: done.result, diff, ..Outcome::default() })
        })
    }

    fn own_words(&self, usual: &str) -> Option<&'static str> {
        usual.starts_with("missing required").then_some("src and dest are required")
    }
}

fn preflight(args: &Node, dir: &Path) -> Vec<Problem> {
    let mut problems = check_written(args, &["dest"]);
    problems.extend(source(args, dir).and_then(Result::err));
    problems
}

/// Returns what is wrong with the syntax of the template file that a task names, if it is known before the run.
#[doc(hidden)]
pub fn malformed(row: &Row, args: &Node, dir: &Path, templates: &Templates) -> Option<Problem> {
    if row.name != ROW.name {
        return None;
    }
    let place = source(args, dir)?.ok()?;
    templates.check_file(&place.source.text, &place).err()
}

/// Finds a source of `template` or `copy` that no password opens, if the task names it literally.
#[doc(hidden)]
pub fn locked_source(row: &Row, args: &Node, dir: &Path, vault: &Vault) -> Option<Problem> {
    let decrypts = written_flag(args, "decrypt").unwrap_or(true) && !written_flag(args, "remote_src").unwrap_or(false);
    let folder = match row.name {
        name if name == copy::ROW.name && decrypts => "files",
        name if name == ROW.name => "templates",
        _ => return None,
    };
    encrypted::locked(args, folder, dir, vault)
}

/// Returns a bool argument, if it is known before the run.
fn written_flag(args: &Node, key: &str) -> Option<bool> {
    match &args.get(key)?.value {
        NodeValue::Bool(value) => Some(*value),
        NodeValue::String(text, _) => truth(text),
        _ => None,
    }
}

/// Returns the template file that the arguments name, if it is known before the run, or what is wrong with it.
#[must_use]
pub fn source(args: &Node, dir: &Path) -> Option<Result<Place, Problem>> {
    let path = match local::written(args, "src", "templates", dir, false)? {
        Ok(path) => path,
        Err(problem) => return Some(Err(problem)),
    };
    let named = args.get("src")?;
    let size = |read: &Result<Arc<Source>, String>| read.as_ref().map_or(0, |source| source.text.len());
    let read = looks::weighed(&path, |path| read(path).map(|text| Source::new(path, text)), size);
    let usual = read.and_then(|source| match with_usual_delimiters(args, &source.text)? {
        Cow::Borrowed(_) => Ok(source),
        Cow::Owned(text) => Ok(Source::new(&path, text)),
    });
    Some(usual.map(|source| Place::new(&source, 0, source.text.len())).map_err(|why| Problem::new(&named.place, why)))
}

/// Returns a template as the checks before the run read it: with Jinja's own delimiters instead of those that the task or the first line sets.
fn with_usual_delimiters<'t>(args: &Node, text: &'t str) -> Result<Cow<'t, str>, String> {
    let set = DELIMITERS.iter().filter_map(|(name, _)| Some(format!("{name}: '{}'", args.get(name)?.as_str()?)));
    let set: Vec<String> = set.collect();
    if set.is_empty() {
        return Templates::usual_delimiters(text);
    }
    let made = Templates::usual_delimiters(&Templates::with_options(&set.join(", "), text)).map(Cow::into_owned)?;
    if text.starts_with("#jinja2:") {
        return Ok(Cow::Owned(made));
    }
    Ok(Cow::Owned(made.split_once('\n').map(|(_, body)| body.to_owned()).unwrap_or_default()))
}

fn read(path: &Path) -> Result<String, String> {
    let bytes = std::fs::read(path).map_err(|error| format!("{}: {error}", path.display()))?;
    String::from_utf8(bytes).map_err(|_| format!("{} is not UTF-8 text", path.display()))
}

/// Returns the failure for a template that cannot be rendered. As in Ansible, `failed_when` does not catch it.
fn failure(problem: &Problem) -> Failure {
    let help = problem.help.as_ref().map(|help| format!("\n{help}")).unwrap_or_default();
    Failure::new(Fault::Failed, format!("{problem}{help}")).unjudged()
}

fn fill(call: &Call<'_>, source: &Arc<Source>, dest: &str) -> Result<String, Failure> {
    let text = source.text.as_str();
    let place = Place::new(source, 0, text.len());
    // A role's template has been found by now, and `src` is its whole path.
    let written = call.written.get("src").and_then(Node::as_str).filter(|name| source.name.ends_with(name));
    let name = written.or(call.text("src")).unwrap_or_default();
    let about = About { name, path: &source.name, dest: Some(dest) };
    let scope = WithTemplate { scope: call.scope, about };
    let filled = call.templates.file(&Templates::with_options(&options(call), text), &place, &scope);
    filled.map_err(|problem| failure(&problem))
}

/// Returns the task's layout settings as the first line of a template file has them; empty if they are the defaults.
fn options(call: &Call<'_>) -> String {
    let trim = call.flag("trim_blocks");
    let strip = call.flag("lstrip_blocks");
    let own = |(name, usual): &(&str, &str)| {
        call.text(name).filter(|own| own != usual).map(|own| format!(", {name}: '{own}'"))
    };
    let mut delimiters: String = DELIMITERS.iter().filter_map(own).collect();
    let line_end = call.text("newline_sequence").unwrap_or("\n").replace('\r', "\\r").replace('\n', "\\n");
    if line_end != "\\n" {
        delimiters.push_str(&format!(", newline_sequence: '{line_end}'"));
    }
    if trim && !strip && delimiters.is_empty() {
        return String::new();
    }
    let word = |flag| if flag { "True" } else { "False" };
    format!("trim_blocks: {}, lstrip_blocks: {}{delimiters}", word(trim), word(strip))
}

/// The host's variables and those about the template itself; the operator may set `ansible_managed`.
struct WithTemplate<'a> {
    scope: &'a dyn Scope,
    about: About<'a>,
}

impl Scope for WithTemplate<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        self.about.variable(name, self.scope)
    }

    fn names(&self) -> Vec<String> {
        self.scope.names().into_iter().chain(About::NAMES.map(str::to_owned)).collect()
    }

    fn folders(&self) -> Vec<PathBuf> {
        self.scope.folders()
    }

    fn hosts(&self, pattern: &str) -> Option<Vec<String>> {
        self.scope.hosts(pattern)
    }

    fn ansible(&self) -> Option<&Ansible> {
        self.scope.ansible()
    }

    fn outer(&self) -> Option<&dyn Scope> {
        Some(self.scope)
    }

    fn of_host(&self, name: &str) -> Option<Variables> {
        self.scope.of_host(name)
    }

    fn decrypted(&self, text: &str) -> Option<Result<String, String>> {
        self.scope.decrypted(text)
    }
}

#[cfg(test)]
mod tests;
