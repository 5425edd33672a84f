//! `pip`: installs and removes Python packages, for the whole host or in a virtual environment.
//!
//! The host needs pip. Differs from Ansible: a check run does not download what a URL or a path names to learn which package it is, and predicts a
//! change. A password in a URL is in pip's arguments, as under Ansible; `PIP_INDEX_URL` in `environment:` keeps it out of them.

mod requirement;

use requirement::{Package, joined};
use serde_json::{Map, Value, json};

use crate::commands::words;
use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Fault, Kind};
use crate::packages::installer::{failed, look, perform, text};
use crate::playbook::Variable;
use crate::remote::Ran;
use crate::transport::BoxFuture;
use crate::writing::host_paths::expanded;
use crate::{Call, Failure, Module, Outcome, PathKind};

/// Prints the folder `$1` (or the one for temporary files), the environment `$2` with its full path, whether it exists, Python, and the words that call
/// pip: a line each. `$3` is pip's program, and `$4` Python's, if given.
const FIND: &str = r#"
chdir=${1:-${TMPDIR:-/tmp}} env=$2 pip=$3 python=$4
cd -- "$chdir" || exit 1
if [ -n "$env" ]; then
    case $env in /*) ;; *) env=$PWD/$env ;; esac
    env=$(realpath -ms -- "$env") || exit 1
fi
# These are the names under which Ansible looks for Python.
for name in ${python:-python3.15 python3.14 python3.13 python3.12 python3.11 python3.10 python3.9 /usr/bin/python3 python3}; do
    python=$(command -v "$name") && break
done
printf '%s\n' "$PWD" "$env"
if [ -n "$env" ] && [ -e "$env/bin/activate" ]; then echo yes; else echo no; fi
printf '%s\n' "$python"
case $env,$pip in
,/*) printf '%s\n' "$pip" ;;
,?*) command -v "$pip" || { echo "$pip is missing" >&2; exit 1; } ;;
,)
    if [ -n "$python" ] && "$python" -c 'import importlib.util, sys; sys.exit(not importlib.util.find_spec("pip"))' 2>/dev/null; then
        printf '%s\n' "$python" -m pip
    else
        command -v pip3 || { echo "pip is missing" >&2; exit 1; }
    fi ;;
*)
    for name in pip3 pip; do
        [ ! -x "$env/bin/$name" ] || { printf '%s\n' "$env/bin/$name"; break; }
    done ;;
esac
"#;
/// Runs a program in the folder `$1` with the umask `$2`, and with the programs of the environment `$3` first. `$4` lets pip change the packages of the
/// system.
const WITHIN: &str = r#"
cd -- "$1" || exit 1
[ -z "$2" ] || umask "$2" || exit 1
[ -z "$3" ] || PATH=$3/bin:$PATH
[ -z "$4" ] || export PIP_BREAK_SYSTEM_PACKAGES=1
export PIP_DISABLE_PIP_VERSION_CHECK=1
shift 4
exec "$@"
"#;

/// The table row of `pip`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::List, "the packages, with versions if needed: `bottle>0.10,<0.20`; or URLs"),
        Argument::new("version", Shape::Text, "the version of the only package"),
        Argument::new("requirements", Shape::Path, "a file on the host that lists the packages"),
        Argument::new("state", Shape::Text, "what to do with the packages")
            .choices(&["absent", "forcereinstall", "latest", "present"])
            .default("present"),
        Argument::new("virtualenv", Shape::Path, "the virtual environment; it is created if it is missing"),
        Argument::new("virtualenv_command", Shape::Path, "what creates it, such as `python3 -m venv`")
            .default("virtualenv"),
        Argument::new("virtualenv_python", Shape::Text, "the Python of a new environment; not with `-m venv`"),
        Argument::new("virtualenv_site_packages", Shape::Bool, "a new environment sees the packages of the system")
            .default("no"),
        Argument::new("extra_args", Shape::Text, "more arguments for pip"),
        Argument::new("editable", Shape::Bool, "install with `-e`").default("no"),
        Argument::new("chdir", Shape::Path, "the folder in which pip runs"),
        Argument::new("executable", Shape::Path, "pip's program, such as pip3.11"),
        Argument::new("umask", Shape::Text, "the umask of the installation, such as \"0022\""),
        Argument::new("break_system_packages", Shape::Bool, "let pip change packages that the system manages")
            .default("no"),
    ],
    one_of: &[
        (&["name", "requirements"], true),
        (&["executable", "virtualenv"], false),
        (&["editable", "requirements"], false),
    ],
    returns: &[
        ("cmd", "the command that was run"),
        ("name", "`name` as given"),
        ("version", "`version` as given"),
        ("state", "the requested state"),
        ("requirements", "`requirements` as given"),
        ("virtualenv", "the path of the environment"),
        ("stdout", "what pip printed"),
        ("stderr", "the warnings of pip"),
    ],
    begins_anew: Retry::Always,
    module: Some(&Pip),
    ..Row::new("pip", "installs and removes Python packages")
};

struct Pip;

impl Module for Pip {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let order = Order::of(&call)?;
            let mut place = Place::find(&call).await?;
            let mut said = (String::new(), String::new());
            let creates = !place.env.is_empty() && !place.exists;
            if creates {
                if call.change.is_none() {
                    return Ok(Outcome { changed: true, ..Outcome::default() });
                }
                let ran = create(&call, &place).await?;
                add(&mut said, &ran);
                place = Place::find(&call).await?;
            }
            if place.pip.is_empty() {
                let what = format!("{} has neither pip3 nor pip", place.env);
                return Err(Failure::on(Fault::Failed, call.host, what));
            }
            let Some(words) = order.words(&call, &place)? else {
                if !creates {
                    let text = format!("{}: pip: there is nothing to install", call.host);
                    (call.say)(Kind::Warning { text })?;
                    return Ok(Outcome::default());
                }
                let result = returned(&call, &place, Value::Null, said);
                return Ok(Outcome { changed: true, result, ..Outcome::default() });
            };
            if call.change.is_none() {
                return foretold(&call, &place, &order).await;
            }
            let before = if order.needs_list { Some(list(&call, &place).await?) } else { None };
            let ran = perform(&call, &place.within(&call, &words, true), None).await?;
            let absent = call.text("state") == Some("absent");
            let is_missing = |bytes: &[u8]| text(bytes).contains("not installed");
            if !(ran.success() || absent && ran.rc == 1 && (is_missing(&ran.stdout) || is_missing(&ran.stderr))) {
                return Err(broken(&call, &words, &ran));
            }
            let printed = text(&ran.stdout);
            let changed = match before {
                _ if absent => printed.contains("Successfully uninstalled"),
                None => printed.contains("Successfully installed"),
                Some(before) => before.stdout != list(&call, &place).await?.stdout,
            };
            add(&mut said, &ran);
            let result = returned(&call, &place, json!(words), said);
            Ok(Outcome { changed: changed || creates, result, ..Outcome::default() })
        })
    }

    /// Programs may be in the `PATH`, and pip starts in a folder of its own.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        matches!(argument, "executable" | "requirements" | "virtualenv" | "virtualenv_command")
            .then_some(PathKind::MayStayRelative)
    }
}

/// What the task wants pip to do.
struct Order {
    packages: Vec<Package>,
    extra: Vec<String>,
    /// Whether only the list of packages shows what an installation has changed.
    needs_list: bool,
}

impl Order {
    fn of(call: &Call<'_>) -> Result<Self, Failure> {
        let wrong = |what: &str| Failure::new(Fault::Failed, format!("pip: {what}"));
        if call.text("umask").is_some_and(|text| u32::from_str_radix(text, 8).is_err()) {
            return Err(wrong("`umask` must be octal, such as \"0022\""));
        }
        let names: Vec<String> = names(call);
        let mut packages = joined(&names);
        packages.retain(|package| !package.text.trim().is_empty());
        if let Some(version) = call.text("version") {
            if call.text("state") == Some("latest") {
                return Err(wrong("`version` can't be combined with `state: latest`"));
            }
            match packages.as_mut_slice() {
                [] => {}
                [only] if only.has_versions() => {
                    return Err(wrong("`version` is given, but `name` has a version too"));
                }
                [only] => match only.with_version(version) {
                    Some(package) => *only = package,
                    None => {
                        let text = format!("{}: pip: `version` has no effect on {}", call.host, only.text);
                        (call.say)(Kind::Warning { text })?;
                    }
                },
                _ => return Err(wrong("`version` needs one package; write the versions into `name`")),
            }
        }
        let extra = call.text("extra_args").unwrap_or_default();
        let extra = words::split(extra).ok_or_else(|| wrong("a quote in `extra_args` is never closed"))?;
        let is_source = |name: &String| ["svn+", "git+", "hg+", "bzr+"].iter().any(|start| name.starts_with(start));
        let needs_list = call.args.contains_key("requirements") || names.iter().any(is_source);
        Ok(Self { packages, extra, needs_list })
    }

    /// The whole command; none if there is nothing to install.
    fn words(&self, call: &Call<'_>, place: &Place) -> Result<Option<Vec<String>>, Failure> {
        let verb: &[&str] = match call.text("state") {
            Some("absent") => &["uninstall", "-y"],
            Some("latest") => &["install", "-U"],
            Some("forcereinstall") => &["install", "-U", "--force-reinstall"],
            _ => &["install"],
        };
        let mut words = place.pip.clone();
        words.extend(verb.iter().map(|word| (*word).to_owned()));
        words.extend(self.extra.iter().cloned());
        for package in &self.packages {
            // pip would take it for an option.
            if package.text.starts_with('-') {
                return Err(Failure::new(Fault::Failed, format!("pip: `{}` is not a package", package.text)));
            }
            words.extend(call.flag("editable").then(|| "-e".to_owned()));
            words.push(package.text.clone());
        }
        if let Some(file) = call.text("requirements").filter(|file| !file.is_empty()) {
            words.extend(["-r".to_owned(), file.to_owned()]);
        } else if self.packages.is_empty() {
            return Ok(None);
        }
        Ok(Some(words))
    }
}

fn names(call: &Call<'_>) -> Vec<String> {
    let word = |value: &Value| value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
    call.args.get("name").and_then(Value::as_array).into_iter().flatten().map(word).collect()
}

/// Where pip works, and how it is called.
struct Place {
    chdir: String,
    /// The virtual environment; empty if there is none.
    env: String,
    exists: bool,
    python: String,
    pip: Vec<String>,
}

impl Place {
    async fn find(call: &Call<'_>) -> Result<Self, Failure> {
        let given = |name| call.text(name).unwrap_or_default().to_owned();
        let args = [given("chdir"), given("virtualenv"), given("executable"), interpreter(call)?];
        let args = expanded(&call.probe, args.to_vec()).await?;
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        let ran = call.probe.script("look for pip", FIND, &args, None).await?;
        let found = text(&ran.stdout);
        let mut lines = found.lines().map(ToOwned::to_owned);
        let (Some(chdir), Some(env), Some(exists), Some(python), true) =
            (lines.next(), lines.next(), lines.next(), lines.next(), ran.success())
        else {
            return Err(Failure::on(Fault::Failed, call.host, format!("look for pip: {}", ran.words())));
        };
        Ok(Self { chdir, env, exists: exists == "yes", python, pip: lines.collect() })
    }

    /// The words that run a program there; `inside` puts the programs of the virtual environment first.
    fn within(&self, call: &Call<'_>, words: &[String], inside: bool) -> Vec<String> {
        let own = if inside { self.env.as_str() } else { "" };
        let system = if call.flag("break_system_packages") { "yes" } else { "" };
        let start = ["/bin/sh", "-c", WITHIN, "pip", &self.chdir, call.text("umask").unwrap_or_default(), own, system];
        start.into_iter().map(ToOwned::to_owned).chain(words.iter().cloned()).collect()
    }
}

/// The Python that the host's variables name; empty if it is to be looked for.
fn interpreter(call: &Call<'_>) -> Result<String, Failure> {
    let value = match call.scope.get("ansible_python_interpreter") {
        None => return Ok(String::new()),
        Some(Variable::Data(value)) => value,
        Some(Variable::Ready(ready)) => ready.to_data(),
        Some(Variable::Source(node)) => call
            .templates
            .value(&node, call.scope)
            .map_err(|problem| Failure::new(Fault::Failed, problem.to_string()))?,
    };
    let text = value.as_str().unwrap_or_default();
    Ok(if text.starts_with("auto") { String::new() } else { text.to_owned() })
}

/// Creates the virtual environment.
async fn create(call: &Call<'_>, place: &Place) -> Result<Ran, Failure> {
    let wrong = |what: &str| Failure::new(Fault::Failed, format!("pip: {what}"));
    let command = call.text("virtualenv_command").unwrap_or_default();
    let words = words::split(command).filter(|words| !words.is_empty());
    let words = words.ok_or_else(|| wrong(&format!("`{command}` is not a command")))?;
    let mut words = expanded(&call.probe, words).await?;
    let program: Vec<String> = words.iter().take(1).cloned().collect();
    let is_venv = program.iter().any(|program| program == "pyvenv")
        || words.windows(2).any(|pair| pair == ["-m", "venv"])
        || words.iter().any(|word| word == "-mvenv");
    let python = call.text("virtualenv_python");
    if is_venv && python.is_some() {
        return Err(wrong("`virtualenv_python` has no effect with venv; name the Python in `virtualenv_command`"));
    }
    if call.flag("virtualenv_site_packages") {
        words.push("--system-site-packages".to_owned());
    } else {
        let help: Vec<String> = program.into_iter().chain(["--help".to_owned()]).collect();
        let ran = look(call, &place.within(call, &help, false)).await?;
        if !ran.success() {
            return Err(broken(call, &help, &ran));
        }
        // Old releases of virtualenv share the packages of the system by default.
        let old = "--no-site-packages";
        words.extend(text(&ran.stdout).split_whitespace().any(|word| word == old).then(|| old.to_owned()));
    }
    if !is_venv {
        words.push(format!("-p{}", python.unwrap_or(&place.python)));
    }
    words.push(place.env.clone());
    let ran = perform(call, &place.within(call, &words, false), None).await?;
    if ran.success() { Ok(ran) } else { Err(broken(call, &words, &ran)) }
}

/// Lists the installed packages, as `name==version`.
async fn list(call: &Call<'_>, place: &Place) -> Result<Ran, Failure> {
    let words = |arguments: &[&str]| -> Vec<String> {
        place.pip.iter().cloned().chain(arguments.iter().map(|word| (*word).to_owned())).collect()
    };
    let ran = look(call, &place.within(call, &words(&["list", "--format=freeze"]), true)).await?;
    if ran.success() {
        return Ok(ran);
    }
    // The oldest releases have no such format.
    let words = words(&["freeze"]);
    let ran = look(call, &place.within(call, &words, true)).await?;
    if ran.success() { Ok(ran) } else { Err(broken(call, &words, &ran)) }
}

/// Says what an installation would do.
async fn foretold(call: &Call<'_>, place: &Place, order: &Order) -> Result<Outcome, Failure> {
    let state = call.text("state").unwrap_or_default();
    if !order.extra.is_empty() || order.packages.is_empty() || matches!(state, "latest" | "forcereinstall") {
        return Ok(Outcome { changed: true, ..Outcome::default() });
    }
    let ran = list(call, place).await?;
    let there = text(&ran.stdout);
    let absent = state == "absent";
    let changed = order.packages.iter().any(|package| there.lines().any(|line| package.is(line)) == absent);
    let cmd = format!("{} list --format=freeze", place.pip.join(" "));
    let said = [("cmd", cmd), ("stdout", there), ("stderr", text(&ran.stderr))];
    let result = said.into_iter().map(|(name, text)| (name.to_owned(), Value::from(text))).collect();
    Ok(Outcome { changed, result, ..Outcome::default() })
}

fn add(said: &mut (String, String), ran: &Ran) {
    said.0.push_str(&text(&ran.stdout));
    said.1.push_str(&text(&ran.stderr));
}

fn returned(call: &Call<'_>, place: &Place, cmd: Value, said: (String, String)) -> Map<String, Value> {
    let given = |name: &str| call.args.get(name).cloned().unwrap_or(Value::Null);
    let env = if place.env.is_empty() { Value::Null } else { Value::from(place.env.as_str()) };
    let mut result = Map::new();
    for name in ["name", "version", "state", "requirements"] {
        result.insert(name.to_owned(), given(name));
    }
    result.insert("cmd".to_owned(), cmd);
    result.insert("virtualenv".to_owned(), env);
    result.insert("stdout".to_owned(), Value::from(said.0));
    result.insert("stderr".to_owned(), Value::from(said.1));
    result
}

/// The failure of a command, which Ansible returns with the command only.
fn broken(call: &Call<'_>, words: &[String], ran: &Ran) -> Failure {
    let mut failure = failed(call, &words.join(" "), ran);
    failure.result = Map::from_iter([("cmd".to_owned(), json!(words))]);
    failure
}
