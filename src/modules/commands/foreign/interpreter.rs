//! Finds the Python of a host that Ansible's modules run with.

use std::collections::HashMap;

use parking_lot::Mutex;
use serde_json::{Map, Value, json};

use crate::ansible::Ansible;
use crate::events::Fault;
use crate::remote::Probe;
use crate::{Call, Failure, Fleet, refused};

/// The variable that names the host's Python, or asks for a search with `auto`.
pub(super) const NAMED: &str = "ansible_python_interpreter";
/// The variable with the names to search for.
const FALLBACK: &str = "ansible_interpreter_python_fallback";
/// The variables that say where Ansible's code keeps temporary files on the host.
const TEMPORARY_FILES: [&str; 2] = ["ansible_remote_tmp", "ansible_system_tmpdirs"];
/// The fact with the result of the search.
const DISCOVERED: &str = "discovered_interpreter_python";

/// Prints the path of the first Python in `$@` that Ansible's modules can run with. A name with arguments is printed as it is. Ends with 2 if a program
/// exists but is not such a Python.
const FIND: &str = r#"
PATH=$QUORATE_PATH:$PATH code=1 test='import sys; sys.exit(sys.version_info < (3, 8))'
for name; do
    if path=$(command -v "$name") && [ -x "$path" ]; then
        "$path" -c "$test" </dev/null >/dev/null 2>&1 || { code=2; continue; }
    else
        case $name in *' '*) path=$name ;; *) continue ;; esac
        $path -c "$test" </dev/null >/dev/null 2>&1 || continue
    fi
    printf '%s' "$path"
    exit 0
done
exit $code
"#;

/// Where a Python may be: that of the distribution first, since its packages have the modules that Ansible's need.
const PYTHONS: [&str; 11] = [
    USUAL,
    "/usr/libexec/platform-python",
    "python3",
    "python3.14",
    "python3.13",
    "python3.12",
    "python3.11",
    "python3.10",
    "python3.9",
    "python3.8",
    "/usr/local/bin/python3",
];

/// The Python that Ansible assumes if it finds none.
pub(super) const USUAL: &str = "/usr/bin/python3";

/// The Pythons that were found, by the host's place and the names that were tried.
#[derive(Default)]
struct Found(Mutex<HashMap<String, String>>);

/// Which Python a task asks for.
pub(super) struct Wanted {
    /// The value of the variable or setting, if there is one.
    said: Option<String>,
    /// Whether a variable says it.
    is_variable: bool,
    fallback: Vec<String>,
}

/// Why there is no Python.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lack {
    Missing,
    Unfit,
}

/// Returns the variables of a call that say how modules run: with which interpreters, and where their temporary files are.
pub(super) fn variables(call: &Call<'_>) -> Result<Map<String, Value>, Failure> {
    let is_wanted = |name: &str| name == FALLBACK || is_interpreter(name) || TEMPORARY_FILES.contains(&name);
    let mut variables = call.fleet.task().map(|task| task.variables(&is_wanted)).transpose()?.unwrap_or_default();
    variables.retain(|_, value| !value.is_null());
    Ok(variables)
}

/// Whether a variable names the program that runs modules.
pub(super) fn is_interpreter(name: &str) -> bool {
    name.starts_with("ansible_") && name.ends_with("_interpreter")
}

impl Wanted {
    /// Reads the variables, and else the setting `interpreter_python`.
    pub(super) fn of(variables: &Map<String, Value>, ansible: &Ansible) -> Self {
        let fallback = variables.get(FALLBACK).and_then(Value::as_array).into_iter().flatten();
        Self {
            said: variables.get(NAMED).and_then(Value::as_str).map(str::to_owned).or_else(|| ansible.interpreter()),
            is_variable: variables.contains_key(NAMED),
            fallback: fallback.filter_map(Value::as_str).map(str::to_owned).collect(),
        }
    }

    fn named(&self) -> Option<&str> {
        self.said.as_deref().filter(|name| !name.is_empty() && !name.starts_with("auto"))
    }

    /// Returns the host's Python.
    ///
    /// # Errors
    /// The host has none that the module can run with.
    pub(super) async fn on(&self, fleet: &dyn Fleet, probe: &Probe, module: &str) -> Result<String, Failure> {
        self.search(fleet, probe).await?.map_err(|_| {
            let which = self
                .named()
                .map_or_else(|| "the host has no Python".to_owned(), |name| format!("`{name}` is no Python"));
            refused(probe.name(), format!("{which} 3.8 or later, which `{module}` needs: install python3"))
        })
    }

    /// Adds the Python to the facts of a result, if a variable has asked for the search and the host does not have that fact.
    pub(super) fn report(&self, call: &Call<'_>, python: &str, result: &mut Map<String, Value>) {
        if self.is_variable
            && self.named().is_none()
            && call.probe.name() == call.host
            && call.scope.get(DISCOVERED).is_none()
            && let Value::Object(facts) = result.entry("ansible_facts").or_insert_with(|| json!({}))
        {
            facts.insert(DISCOVERED.to_owned(), python.into());
        }
    }

    async fn search(&self, fleet: &dyn Fleet, probe: &Probe) -> Result<Result<String, Lack>, Failure> {
        let names = match self.named() {
            Some(name) => vec![name],
            None if self.fallback.is_empty() => PYTHONS.to_vec(),
            None => self.fallback.iter().map(String::as_str).collect(),
        };
        let (found, key) = (fleet.kept().of::<Found>(), format!("{} {names:?}", probe.host().place()));
        if let Some(known) = found.0.lock().get(&key) {
            return Ok(Ok(known.clone()));
        }
        let ran = probe.script("find Python", FIND, &names, None).await?;
        if !ran.success() {
            return Ok(Err(if ran.rc == 2 { Lack::Unfit } else { Lack::Missing }));
        }
        let path = String::from_utf8_lossy(&ran.stdout).into_owned();
        found.0.lock().insert(key, path.clone());
        Ok(Ok(path))
    }
}

/// Returns the host's Python: the one that `ansible_python_interpreter` or its setting names, or the first that works.
///
/// # Errors
/// When it has none that the module can run with.
#[doc(hidden)]
pub async fn python(fleet: &dyn Fleet, probe: &Probe, module: &str, ansible: &Ansible) -> Result<String, Failure> {
    let variables =
        [NAMED, FALLBACK].into_iter().filter_map(|name| Some((name.to_owned(), fleet.var(probe.name(), name)?)));
    Wanted::of(&variables.collect(), ansible).on(fleet, probe, module).await
}

/// Checks the Python that a host's variables ask for, as Ansible's `ping` does, and returns what that adds to the result. A host without such a
/// variable needs no Python.
///
/// # Errors
/// The named program does not exist.
pub(crate) async fn check_python(call: &Call<'_>) -> Result<Map<String, Value>, Failure> {
    let (wanted, mut result) = (Wanted::of(&variables(call)?, &Ansible::default()), Map::new());
    let Some(said) = &wanted.said else { return Ok(result) };
    match (wanted.search(call.fleet, &call.probe).await?, wanted.named()) {
        (Err(Lack::Missing), Some(name)) => {
            return Err(Failure::new(Fault::Failed, format!("The module interpreter '{name}' was not found.")));
        }
        (Ok(python), _) => wanted.report(call, &python, &mut result),
        (Err(_), None) if !wanted.fallback.is_empty() => {
            wanted.report(call, USUAL, &mut result);
            if !said.ends_with("_silent") {
                let warning = format!("No python interpreters found for host '{}'.", call.host);
                result.insert("warnings".to_owned(), json!([warning]));
            }
        }
        (Err(_), _) => {}
    }
    Ok(result)
}
