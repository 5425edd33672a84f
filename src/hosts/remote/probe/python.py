"""Runs modules of Ansible on a host, one after the other, so that Python starts and reads its library once.

Each line on standard input is a call: {"begin": mark, "end": mark, "archive": name, "data": base64 or null, "script": text,
"environment": {...}, "folder": path or null, "lock": null or {"path": path, "run": name, "lost": text}}. Both outputs get the first mark, what the
module printed there, and the last mark with its exit code. Once another run has the lock, no module runs: standard error gets the text `lost` instead.
Needs Python 3.8.
"""

import atexit
import base64
import contextlib
import gc
import importlib
import json
import os
import resource  # noqa: F401  this and the next two are for the scripts
import runpy  # noqa: F401
import shutil
import signal
import sys
import tempfile
import traceback
import zipfile  # noqa: F401

ARCHIVES = {}  # open files, by name
SHARED = ("ansible.module_utils._internal.", "ansible.module_utils.common.")  # what all modules of one release have alike


def memory(name):
    """Return a file that is gone with this process, and on no disk where the kernel has such files."""
    try:
        return os.fdopen(os.memfd_create(name), "w+b")
    except (AttributeError, OSError):
        return tempfile.TemporaryFile()


def is_held(lock):
    """Whether the lock's first line about a run names this one."""
    try:
        with open(lock["path"], errors="replace") as file:
            holder = next((line for line in file if line.startswith("run=")), "")
    except OSError:
        return False
    return holder.rstrip("\n") == "run=" + lock["run"]


def run(archive, call):
    """Run the module in this process, which ends with it."""
    os.environ.update(call["environment"])
    if call["folder"] and os.access(call["folder"], os.X_OK):
        os.chdir(call["folder"])
    for name, package in list(sys.modules.items()):  # look into this module's archive first
        if name.startswith("ansible") and hasattr(package, "__path__"):
            package.__path__.insert(0, os.path.join(archive, *name.split(".")))
    sys.argv = ["-"]
    script = call["script"].replace("@ARCHIVE@", archive)
    exec(compile(script, "module", "exec"), {"__name__": "__main__", "__builtins__": __builtins__})


def child(archive, call, outputs, names):
    """Run the module with its own streams, and return its exit code. Write down what it has imported."""
    gc.freeze()
    gc.enable()
    known = set(sys.modules)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    for source, target in ((os.open(os.devnull, os.O_RDONLY), 0), (outputs[0].fileno(), 1), (outputs[1].fileno(), 2)):
        os.dup2(source, target)
    sys.stdin = os.fdopen(0, "r")
    code = 1
    try:
        run(archive, call)
        code = 0
    except SystemExit as end:
        if isinstance(end.code, (int, type(None))):
            code = end.code or 0
        else:
            print(end.code, file=sys.stderr)
    except BaseException:
        traceback.print_exc()
    atexit._run_exitfuncs()  # here modules remove their temporary folders
    names.write("\n".join(name for name in sys.modules if name.startswith(SHARED) and name not in known).encode())
    names.flush()
    return code & 255


def learn(names):
    """Import what a module has imported, so that the next one has it already."""
    names.seek(0)
    for name in names.read().decode().split():
        with contextlib.suppress(Exception):  # it may be in another archive
            importlib.import_module(name)


def answer(call):
    """Run one call and print its answer."""
    if call["data"] is not None:
        ARCHIVES[call["archive"]] = memory("archive")
        ARCHIVES[call["archive"]].write(base64.b64decode(call["data"]))
        ARCHIVES[call["archive"]].flush()
    archive = "/proc/%d/fd/%d" % (os.getpid(), ARCHIVES[call["archive"]].fileno())
    if "ansible" not in sys.modules:
        sys.path.insert(0, archive)
        import datetime  # noqa: F401  what nearly every module wants
        import ansible.module_utils.basic  # noqa: F401
    for number in (1, 2):
        os.write(number, call["begin"].encode())
    if call["lock"] and not is_held(call["lock"]):
        os.write(2, call["lock"]["lost"].encode())
        for number in (1, 2):
            os.write(number, ("%s125\n" % call["end"]).encode())
        return
    with memory("stdout") as out, memory("stderr") as err, memory("names") as names:
        pid = os.fork()
        if pid == 0:
            code = 1
            try:
                code = child(archive, call, (out, err), names)
                sys.stdout.flush()
                sys.stderr.flush()
            finally:
                os._exit(code)
        status = os.waitpid(pid, 0)[1]
        code = 128 + os.WTERMSIG(status) if os.WIFSIGNALED(status) else os.WEXITSTATUS(status)
        for number, file in ((1, out), (2, err)):
            file.seek(0)
            with os.fdopen(os.dup(number), "wb") as stream:
                shutil.copyfileobj(file, stream)
                stream.write(("%s%d\n" % (call["end"], code)).encode())
        learn(names)


def main():
    """Answer calls until there are no more."""
    gc.disable()  # this process keeps all that it has
    for line in sys.stdin:
        answer(json.loads(line))


main()
