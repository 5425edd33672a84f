"""Runs Ansible's own code for quorate, which keeps the connections to itself.

quorate starts this text with a Python that has ansible-core (2.18 or later), and speaks JSON lines with it. The
helper never connects to a host: what has to happen there, it asks quorate to do.

A request is {"id": 1, "op": "filter", ...}; the operations are the public methods of `Helper`. Its answer has the
same id, and either "ok" or "error". While an action runs, the helper asks {"call": 7, "id": 1, "op": "exec_command",
...}, and quorate answers {"reply": 7, ...}. Several requests may run at the same time, so answers come in any order.
"""

from __future__ import annotations

import base64
import contextlib
import gc
import importlib
import itertools
import json
import os
import re
import shutil
import sys
import tempfile
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any, TextIO


def take_stdio() -> tuple[TextIO, TextIO]:
    """Keep the protocol's streams private: plugins print, and programs that lookups start read."""
    requests = os.fdopen(os.dup(0), "r", encoding="utf-8")
    answers = os.fdopen(os.dup(1), "w", buffering=1, encoding="utf-8")
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)
    return requests, answers


REQUESTS, ANSWERS = take_stdio()  # before Ansible is imported
gc.disable()  # until the start is over: nothing of Ansible's library is garbage
OWN_FOLDER = tempfile.mkdtemp(prefix="quorate-ansible-")  # Ansible renders templates into it
os.environ["ANSIBLE_LOCAL_TEMP"] = OWN_FOLDER
if os.environ.get("ANSIBLE_CONFIG") == os.devnull:  # for quorate, no file; Ansible wants the extension of one
    os.environ["ANSIBLE_CONFIG"] = os.path.join(OWN_FOLDER, "empty.cfg")
    Path(os.environ["ANSIBLE_CONFIG"]).touch()

import jinja2.defaults  # noqa: E402
from ansible import constants  # noqa: E402
from ansible.errors import (  # noqa: E402
    AnsibleActionFail,
    AnsibleActionSkip,
    AnsibleConnectionFailure,
    AnsibleError,
    AnsibleUndefinedVariable,
)
from ansible.parsing.dataloader import DataLoader  # noqa: E402
from ansible.playbook.block import Block  # noqa: E402
from ansible.playbook.play import Play  # noqa: E402
from ansible.playbook.play_context import PlayContext  # noqa: E402
from ansible.playbook.task import Task  # noqa: E402
from ansible.plugins import loader as plugins  # noqa: E402
from ansible.plugins.connection import ConnectionBase  # noqa: E402
from ansible.release import __version__ as ANSIBLE_VERSION  # noqa: E402
from ansible.template import Templar  # noqa: E402
from ansible.utils.collection_loader import AnsibleCollectionConfig  # noqa: E402
from ansible.utils.display import Display  # noqa: E402
from ansible.vars.hostvars import HostVars  # noqa: E402
from payloads import Payloads  # noqa: E402

Json = dict[str, Any]
ERROR_KINDS = {
    AnsibleConnectionFailure: "unreachable",
    AnsibleUndefinedVariable: "undefined",
}
BUILT_IN = ("ansible.builtin.", "ansible.legacy.")
OMIT = "__omit_place_holder__" + OWN_FOLDER.rpartition("-")[2]  # up to 2.18, `omit` is a string
OLD = tuple(int(part) for part in ANSIBLE_VERSION.split(".")[:2]) < (2, 19)  # before data tagging

if OLD:
    from ansible.parsing.ajson import AnsibleJSONEncoder
    from ansible.template import AnsibleNativeEnvironment
    from ansible.utils.unsafe_proxy import wrap_var as as_data

    def as_template(text: str) -> str:
        """Allow a string to be rendered: before 2.19, every string is that is not wrapped."""
        return text

    def to_plain(value: Any) -> Any:
        """Remove Ansible's wrappers from a value, and decrypt what is in a vault."""
        return json.loads(json.dumps(value, cls=AnsibleJSONEncoder, vault_to_text=True))
else:
    from ansible.template import trust_as_template as as_template
    from ansible.utils.vars import transform_to_native_types

    def as_data(text: str) -> str:
        """Forbid a string to be rendered: since 2.19, no string is that is not marked."""
        return text

    def to_plain(value: Any) -> Any:
        """Remove Ansible's tags and wrappers from a value, and decrypt what is in a vault."""
        return transform_to_native_types(value, redact=False)


try:  # since 2.19
    from ansible.errors import AnsibleValueOmittedError as ValueOmitted
except ImportError:

    class ValueOmitted(Exception):  # type: ignore[no-redef]
        """Never raised."""


try:  # in 2.22 modules return their secrets in plain text, and list them for the controller to mask
    from ansible.module_utils._internal._secrets import _secret_masker

    NEW_SECRETS = _secret_masker.track_new_secrets()
except ImportError:  # up to 2.21 modules mask their results on the host
    NEW_SECRETS = None

try:  # since 2.21 some action plugins need a context, and leave the facts that they set in it
    from ansible._internal._task import PendingChanges, TaskContext
except ImportError:
    TaskContext = None

try:  # since 2.19 a failure is a chain of events, and warnings reach a result through a context
    from ansible.module_utils._internal._event_utils import format_event_brief_message
    from ansible.utils.display import _DeferredWarningContext as WarningContext
except ImportError:
    try:  # since 2.21
        from ansible._internal._display_utils import DeferredWarningContext as WarningContext
    except ImportError:
        WarningContext = None


def each_string(value: Any, change: Callable[[str], str]) -> Any:
    """Apply a function to each string in a JSON value, keys left out, and those that quorate marks as data."""
    if isinstance(value, list):
        return [each_string(item, change) for item in value]
    if isinstance(value, dict):
        if value.keys() == {"\0"}:
            return as_data(value["\0"])
        return {key: each_string(item, change) for key, item in value.items()}
    return change(value) if isinstance(value, str) else value


def trusting(value: Any, literal: Any) -> Any:
    """Mark the strings in a value as data, but for those that the operator wrote: `literal` has them in the same places."""
    if isinstance(value, str) and value == literal:
        return as_template(value)
    if isinstance(value, list) and isinstance(literal, list) and len(value) == len(literal):
        return [trusting(item, written) for item, written in zip(value, literal)]
    if isinstance(value, dict) and isinstance(literal, dict):
        return {key: trusting(item, literal.get(key)) for key, item in value.items()}
    return each_string(value, as_data)


def secrets_in(value: Any) -> set[str]:
    """Return the known secrets that are in a value."""
    found: set[str] = set()

    def look(text: str) -> str:
        found.update(secret for secret in SECRETS if secret in text)
        return text

    each_string(value, look)
    if isinstance(value, dict):  # a number may be a secret too
        found.update(SECRETS.intersection(str(one) for one in value.values() if isinstance(one, (int, float))))
    return found


def as_json(value: Any) -> Any:
    """Convert what JSON does not have: a date to its ISO form, anything else to text."""
    return value.isoformat() if hasattr(value, "isoformat") else str(value)


def number_or_digits(digits: str) -> int | str:
    """Keep a whole number of more than 64 bits as text: quorate would read it as a float, and lose digits."""
    return int(digits) if len(digits) <= 20 and -(2**63) <= int(digits) < 2**64 else digits


CURRENT = threading.local()  # the request that a thread works on, whether it is a rehearsal, and its warnings
SECRETS: set[str] = set()  # all that modules have named so far: each is named only once
TURN = threading.Lock()  # held by the thread that runs Ansible's code: two of them fail in 2.18


class Quorate:
    """The other end of the two streams."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._numbers = itertools.count(1)
        self._waiting: dict[int, tuple[threading.Event, Json]] = {}

    def send(self, message: Json) -> None:
        line = json.dumps(message, default=as_json, allow_nan=False)
        if LONG_NUMBER.search(line):
            line = json.dumps(json.loads(line, parse_int=number_or_digits))
        with self._lock:
            ANSWERS.write(line + "\n")

    def ask(self, op: str, **fields: Any) -> Json:
        """Ask quorate to do something on the host, and wait for its reply."""
        number, event, reply = next(self._numbers), threading.Event(), {}
        self._waiting[number] = (event, reply)
        self.send({"call": number, "id": CURRENT.request, "op": op, **fields})
        TURN.release()  # other requests go on while the host works
        event.wait()
        TURN.acquire()
        if "unreachable" in reply:
            raise AnsibleConnectionFailure(reply["unreachable"])
        if "refused" in reply:
            raise AnsibleError(reply["refused"])
        return reply

    def receive(self, message: Json) -> None:
        event, reply = self._waiting.pop(message["reply"])
        reply.update(message)
        event.set()


class WarningCollector:
    """Takes the place of the queue through which Ansible's workers send their messages."""

    def send_display(self, method: str, *args: Any, **kwargs: Any) -> None:
        if "warning" in method or "deprecated" in method:
            message = args[0] if args else kwargs["msg"]
            text = message.event.msg if hasattr(message, "event") else str(message)
            getattr(CURRENT, "warnings", []).append(text)


QUORATE, PAYLOADS = Quorate(), Payloads()
LONG_NUMBER = re.compile(r"[ \[]-?\d{19}")  # may have more than 64 bits


class Variables:
    """The hosts' variables. Quorate is asked for them when a plugin may use them, and sends only what has changed."""

    ROOM = 32  # so many hosts' variables are kept

    def __init__(self) -> None:
        self._kept: dict[str, Json] = {}

    def of(self, host: str | None = None) -> Json | None:
        """Return the variables of the task's host, or of another one; None if there is no such host."""
        kept = dict(self._kept)  # other threads change it while quorate answers
        reply = QUORATE.ask("variables", host=host, known=list(kept))
        if (key := reply["key"]) is None:
            return None
        if not (found := kept.get(key)):
            sent = json.loads(reply["variables"])
            found = {**each_string(sent["vars"], as_template), **each_string(sent["facts"], as_data)}
        self._kept.pop(key, None)
        self._kept[key] = found  # the last is the newest
        while len(self._kept) > self.ROOM:
            del self._kept[next(iter(self._kept))]
        return dict(found)


VARIABLES = Variables()


class Hosts:
    """Takes the place of Ansible's inventory and variable manager, which `hostvars` asks."""

    localhost = None

    def __init__(self, variables: Json) -> None:
        own = variables.get("inventory_hostname")
        self.hosts = dict.fromkeys([*variables.get("groups", {}).get("all", []), *([own] if own else [])])

    def get_host(self, name: str) -> str | None:
        return name if name in self.hosts else None

    def get_vars(self, host: str, include_hostvars: bool) -> Json:
        return VARIABLES.of(host) or {}


class Connection(ConnectionBase):
    """A connection on which quorate does everything."""

    transport = _load_name = "ssh"  # so that action plugins find the options of an SSH connection
    has_pipelining = True

    def _connect(self) -> Connection:
        return self

    def exec_command(self, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> tuple[int, bytes, bytes]:
        fields: Json = {"command": cmd}
        module = PAYLOADS.split(in_data) if in_data else None
        if CURRENT.is_rehearsal:
            raise AnsibleConnectionFailure("nothing runs yet")
        if module:
            fields["module"] = module
        elif in_data:
            fields["stdin"] = base64.b64encode(in_data).decode()
        reply = QUORATE.ask("exec_command", **fields)
        return reply["rc"], base64.b64decode(reply["stdout"]), base64.b64decode(reply["stderr"])

    def put_file(self, in_path: str, out_path: str) -> None:
        QUORATE.ask("put_file", source=os.path.abspath(os.fsdecode(in_path)), dest=os.fsdecode(out_path))

    def fetch_file(self, in_path: str, out_path: str) -> None:
        QUORATE.ask("fetch_file", source=os.fsdecode(in_path), dest=os.path.abspath(os.fsdecode(out_path)))

    def reset(self) -> None:
        """Do nothing: quorate opens a lost connection again by itself."""

    def close(self) -> None:
        """Do nothing: the connection belongs to quorate."""


class Helper:
    """Answers the requests: each public method is an operation."""

    def __init__(self) -> None:
        plugins.init_plugin_loader()
        plugins.connection_loader.get("ssh", class_only=True)  # makes the options of ssh known
        Display()._final_q = WarningCollector()  # type: ignore[assignment]
        self._loader = DataLoader()
        self._folders: set[str] = set()

    def start(self, request: Json) -> Json:
        """Set the playbook's folder, in which its own collections and plugins are."""
        self._loader.set_basedir(request["playbook_dir"])
        AnsibleCollectionConfig.playbook_paths = [request["playbook_dir"]]  # for its collections/
        self._add(request["playbook_dir"])
        interpreter = constants.config.get_config_value("INTERPRETER_PYTHON")
        return {"ansible": ANSIBLE_VERSION, "python": sys.version.split()[0], "interpreter": interpreter}

    def add_modules(self, request: Json) -> None:
        """Look for modules in more folders."""
        for folder in request["folders"]:
            plugins.module_loader.add_directory(os.path.expanduser(folder))

    def learn(self, request: Json) -> None:
        """Add the plugins in the folders of roles."""
        for folder in request["folders"]:
            self._add(folder)

    def names(self, request: Json) -> list[str] | None:
        """Return the names of all plugins of one kind in a collection; None if it is not installed."""
        try:
            collection = importlib.import_module(f"ansible_collections.{request['collection']}")
        except ImportError:
            return None
        kinds = ["modules", "action"] if request["kind"] == "module" else [request["kind"]]
        folders = [Path(path, "plugins", kind) for path in collection.__path__ for kind in kinds]
        files = [file for folder in folders if folder.is_dir() for file in folder.iterdir()]
        return sorted({file.stem for file in files if file.suffix in (".py", ".yml") and file.stem[0] != "_"})

    def find(self, request: Json) -> Json | None:
        """Find a module, filter, test or lookup."""
        kind, name = request["kind"], request["name"]
        if kind != "module":
            return {"name": name} if self._has(kind, name) else None
        for full in [name] if "." in name else [f"{collection}.{name}" for collection in request["collections"]]:
            if self._redirected_action(full):  # only this name leads to both the module and its action plugin
                return {"name": full, "action": True}
            if plugins.module_loader.has_plugin(full):
                break
        for loader in (plugins.module_loader, plugins.action_loader):
            found = loader.find_plugin_with_context(name, collection_list=request["collections"])
            if found.resolved:
                own = plugins.action_loader.has_plugin(found.resolved_fqcn)
                return {"name": found.resolved_fqcn, "action": own or bool(found.action_plugin)}
        return None

    def group(self, request: Json) -> list[str] | None:
        """Return the modules of a group for `module_defaults`; None if there is no such group."""
        try:
            members = Play()._resolve_group(request["name"])[1]
        except AnsibleError:
            return None
        return list(dict.fromkeys(name for member in members for name in [member, *self._redirected_to(member)]))

    def same_action(self, request: Json) -> list[str]:
        """Return the names that share their `module_defaults` with this one, since they lead to one action plugin."""
        action = self._redirected_action(request["name"]) or request["name"]
        return [action, *self._redirected_to(action)]

    def takes_text(self, request: Json) -> bool:
        """Say whether the action plugin of a module takes free text."""
        return getattr(plugins.action_loader.get(request["name"], class_only=True), "supports_raw_params", False)

    def filter(self, request: Json) -> Any:
        """Apply a filter to a value."""
        variables = self._all_variables() if self._takes_context("filter", request["name"]) else {}
        return self._evaluate(f"value_ | {request['name']}(*args_, **kwargs_)", request, variables)

    def test(self, request: Json) -> Any:
        """Apply a test to a value."""
        variables = self._all_variables() if self._takes_context("test", request["name"]) else {}
        return self._evaluate(f"value_ is {request['name']}(*args_, **kwargs_)", request, variables)

    def lookup(self, request: Json) -> Any:
        """Look something up; the result is a list."""
        return self._evaluate(f"query({request['name']!r}, *args_, **kwargs_)", request, self._all_variables())

    def template(self, request: Json) -> Json:
        """Render a whole template, and return its value, or none if that is `omit`. `search_path` is for what it includes."""
        variables, environment = each_string(request["facts"], as_data), {"searchpath": request["search_path"]}
        options: Json = {key: request[key] for key in ("escape_backslashes", "overrides")}
        if OLD:
            variables["omit"] = OMIT
            if request["is_file"]:
                options["convert_data"] = False
            else:
                environment["environment_class"] = AnsibleNativeEnvironment
        templar = Templar(loader=self._loader, variables=variables).copy_with_new_env(**environment)
        try:
            result = to_plain(templar.template(as_template(request["text"]), **options))
        except ValueOmitted:
            return {}
        return {} if result == OMIT else {"value": result}

    def can_parse(self, request: Json) -> bool:
        """Say whether a template is well formed, with the extensions of Jinja that the configuration sets."""
        extensions = constants.config.get_config_value("DEFAULT_JINJA2_EXTENSIONS") or []
        if isinstance(extensions, str):  # up to 2.18
            extensions = [name for name in extensions.replace(" ", "").split(",") if name]
        try:
            jinja2.Environment(extensions=extensions).parse(request["text"])
        except jinja2.TemplateSyntaxError:
            return False
        return True

    def rehearse(self, request: Json) -> None:
        """Build the payload of a module without an action plugin of its own, before a host needs it."""
        nothing: Json = {"args": {}, "search_path": [], "check": False, "diff": False, "no_log": True, "is_plugin": False}
        with contextlib.suppress(AnsibleConnectionFailure):
            self.action({"name": request["name"], "host": "", "facts": {"ansible_python_interpreter": "python3"}, **nothing})

    def archive(self, request: Json) -> str:
        """Return an archive that a host does not have yet."""
        return base64.b64encode(PAYLOADS.archives[request["archive"]]).decode()

    def action(self, request: Json) -> Json:
        """Run a task: an action plugin, or a module by way of Ansible's action plugin for modules."""
        variables = self._all_variables() if request["is_plugin"] else {}
        variables.update(each_string(request["facts"], as_data))
        if NEW_SECRETS:
            _secret_masker.register_secret_texts(request.get("secrets", []))
        action, facts = self._action(request, variables), {}
        with contextlib.ExitStack() as stack:
            stack.callback(action.cleanup)
            said = stack.enter_context(WarningContext(variables={})) if WarningContext else None
            if TaskContext:
                task = TaskContext.create(task=action._task, task_vars=variables, host_name=request["host"])
                task.pending_changes = PendingChanges()
                facts = stack.enter_context(task).pending_changes.register_host_variables
            try:
                result = action.run(task_vars=variables)
            except (AnsibleActionFail, AnsibleActionSkip) as end:
                state = "skipped" if isinstance(end, AnsibleActionSkip) else "failed"
                result = {"msg": str(end), **end.result, state: True}
                result.pop("exception", None)
        for layer in facts.values():
            result.setdefault("ansible_facts", {}).update(layer)
        if event := getattr(result.get("exception"), "event", None):
            if not result.get("msg"):  # since 2.19 some messages are only here
                result["msg"] = f"Task failed: Module failed: {format_event_brief_message(event)}"
        if said:
            deprecations = said.get_deprecation_warnings()
            result["warnings"] = [*(result.get("warnings") or []), *said.get_warnings()]
            result["deprecations"] = [*(result.get("deprecations") or []), *deprecations]
            if constants.config.get_config_value("DEPRECATION_WARNINGS"):
                CURRENT.warnings.extend(deprecation.event.msg for deprecation in deprecations)
        if result.get("rc") not in (None, 0):
            result.setdefault("failed", True)
        result = to_plain(result)
        for key in ("warnings", "deprecations"):
            if isinstance(said := result.get(key), list):
                result[key] = [one for number, one in enumerate(said) if one not in said[:number]]
        return result

    def _add(self, folder: str) -> None:
        """Add the plugins in a playbook's or role's folder, once."""
        if folder not in self._folders:
            self._folders.add(folder)
            plugins.add_all_plugin_dirs(folder)

    def _redirected_action(self, name: str) -> str | None:
        """Return the action plugin to which a collection redirects the name of a module, if it has another name than the module."""
        if name.count(".") < 2 or name.startswith(BUILT_IN):
            return None
        module = plugins.module_loader.find_plugin_with_context(name, ignore_deprecated=True)
        if not module.resolved or module.action_plugin:
            return None
        action = plugins.action_loader.find_plugin_with_context(name, ignore_deprecated=True)
        return action.resolved_fqcn if action.resolved and action.resolved_fqcn != module.resolved_fqcn else None

    def _redirected_to(self, action: str) -> list[str]:
        """Return the modules that the collection of an action plugin redirects to it."""
        collection = ".".join(action.split(".")[:2])
        package = None if action.startswith(BUILT_IN) else sys.modules.get(f"ansible_collections.{collection}")
        routes = (getattr(package, "_collection_meta", {}).get("plugin_routing") or {}).get("action") or {}
        names = [f"{collection}.{name}" for name, route in routes.items() if (route or {}).get("redirect") == action]
        return [name for name in names if self._redirected_action(name) == action]

    def _has(self, kind: str, name: str) -> bool:
        loader = getattr(plugins, f"{kind}_loader")
        if kind == "lookup":
            return loader.has_plugin(name)
        with contextlib.suppress(KeyError):  # its collection is not installed
            own = getattr(jinja2.defaults, f"DEFAULT_{kind.upper()}S")
            return name in own or loader.get(name) is not None
        return False

    def _takes_context(self, kind: str, name: str) -> bool:
        """Say whether a filter or test can see variables: Jinja's `pass_context` leaves a mark on it."""
        plugin = getattr(plugins, f"{kind}_loader").get(name)
        mark = getattr(getattr(plugin, "j2_function", None), "jinja_pass_arg", None)
        return getattr(mark, "name", None) == "context"

    def _all_variables(self) -> Json:
        """Return the variables of the task's host, as Ansible gives them to plugins: not rendered."""
        variables = VARIABLES.of() or {}
        variables["vars"] = dict(variables)
        hosts = Hosts(variables)
        variables["hostvars"] = HostVars(hosts, hosts, self._loader)
        return variables

    def _evaluate(self, expression: str, request: Json, variables: Json) -> Any:
        operands = {f"{key}_": each_string(request[key], as_data) for key in ("value", "args", "kwargs")}
        templar = Templar(loader=self._loader, variables={**variables, **operands})
        if OLD:  # 2.18 turns the string "[1]" into a list, except in a list with something variable
            templar = templar.copy_with_new_env(environment_class=AnsibleNativeEnvironment)
            return to_plain(templar.template("{{ [(" + expression + "), x_ is defined] }}"))[0]
        return to_plain(templar.template(as_template("{{ " + expression + " }}")))

    def _action(self, request: Json, variables: Json) -> Any:
        """Load the action plugin for a task: its own, or the one that sends a module to the host."""
        name, loader = request["name"], self._loader
        if "-" in name:  # Ansible finds such a module only by its short name
            name = name.removeprefix("ansible.legacy.")
        play = Play.load({"name": "quorate", "hosts": "all", "gather_facts": False}, loader=loader)
        task = Task.load({"action": name}, block=Block(play=play), loader=loader)
        task.args = trusting(request["args"], request.get("literal"))  # rendered by quorate
        task.check_mode, task.diff, task.no_log = request["check"], request["diff"], request["no_log"]
        task.squash()  # or Ansible asks the play for each attribute, and its changes are lost
        folders = [*request["search_path"], loader.get_basedir()]
        task.get_search_path = lambda: folders
        connection = Connection(play_context := PlayContext(play=play))
        play_context.check_mode, play_context.diff = task.check_mode, task.diff  # some plugins look only here
        if variables.get("ansible_connection") == "local":
            connection.transport = "local"  # some plugins must not do the same to this machine
        connection.set_option("pipelining", True)
        connection._shell.set_options(var_options=variables)
        module = plugins.module_loader.find_plugin_with_context(name)
        if module.resolved and module.action_plugin:
            name = module.action_plugin
        elif not plugins.action_loader.has_plugin(name):
            if not module.resolved:
                raise AnsibleError(f"there is no module or action plugin {name!r}")
            name = "ansible.legacy.normal"
        own = {"task": task, "connection": connection, "play_context": play_context, "loader": loader}
        own["templar"] = Templar(loader=loader, variables=variables)
        return plugins.action_loader.get(name, **own, shared_loader_obj=plugins)


def answer(helper: Helper, request: Json) -> None:
    """Answer one request, whatever happens: the other hosts need the helper."""
    CURRENT.request, CURRENT.warnings, CURRENT.is_rehearsal = request["id"], [], request["op"] == "rehearse"
    secrets: set[str] = set()
    try:
        with TURN:
            try:
                result: Json = {"ok": getattr(helper, request["op"])(request)}
            finally:
                secrets.update(NEW_SECRETS.flush() if NEW_SECRETS else [])
                SECRETS.update(secrets)
                secrets.update(secrets_in(request.get("args")))
        json.dumps(result, default=as_json, allow_nan=False)
    except BaseException as error:  # plugins may even call sys.exit
        kinds = [kind for cause, kind in ERROR_KINDS.items() if isinstance(error, cause)] or ["failed"]
        result = {"error": {"kind": kinds[0], "type": type(error).__name__, "message": str(error)}}
    QUORATE.send({"id": request["id"], **result, "warnings": CURRENT.warnings, "secrets": sorted(secrets)})


def main() -> None:
    try:
        helper = Helper()
        gc.freeze()
        gc.enable()
        for line in REQUESTS:
            message = json.loads(line)
            if "reply" in message:
                QUORATE.receive(message)
            else:
                threading.Thread(target=answer, args=(helper, message), daemon=True).start()
    finally:
        shutil.rmtree(OWN_FOLDER, ignore_errors=True)
    os._exit(0)  # quorate waits for the end, and to tidy up Ansible's library takes a while


main()
