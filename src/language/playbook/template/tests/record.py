#!/usr/bin/env python3
"""Records again what Ansible makes of the expressions in a file such as `newest.json`.

Usage: record.py ANSIBLE_PLAYBOOK FILE...

Each row of a file is an expression and its value, or the expression alone if Ansible refuses it. All expressions of a file are
evaluated in one playbook run on this machine, with the variables in `variables.json` and the files in `books`.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent


def task(number: int, expression: str) -> dict[str, Any]:
    """Return the task that evaluates one expression."""
    return {
        "ansible.builtin.debug": {"msg": "{{ " + expression + " }}"},
        "register": f"row_{number}",
        "ignore_errors": True,
        "no_log": False,
    }


def record(program: str, file: Path) -> None:
    """Evaluate the expressions of a file, and write it with their values."""
    expressions: list[str] = [row[0] for row in json.loads(file.read_text())]
    variables: dict[str, Any] = json.loads((HERE / "variables.json").read_text())
    rows = [f"row_{number}" for number in range(len(expressions))]
    with tempfile.TemporaryDirectory() as folder:
        results = Path(folder, "results.json")
        content = "{{ [" + ", ".join(rows) + "] | to_json }}"
        tasks = [task(number, expression) for number, expression in enumerate(expressions)]
        tasks.append({"ansible.builtin.copy": {"content": content, "dest": str(results)}})
        play = {"hosts": "localhost", "gather_facts": False, "vars": variables, "tasks": tasks}
        book = HERE / "books" / "recorded.yml"
        book.write_text(json.dumps([play]))
        try:
            interpreter = f"ansible_python_interpreter={sys.executable}"
            command = [program, "-i", "localhost,", "-c", "local", "-e", interpreter, str(book)]
            subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        finally:
            book.unlink()
        found: list[dict[str, Any]] = json.loads(results.read_text())
    lines = []
    for expression, result in zip(expressions, found, strict=True):
        row = [expression] if result.get("failed") else [expression, result.get("msg")]
        lines.append(json.dumps(row, ensure_ascii=False))
    file.write_text("[\n" + ",\n".join(lines) + "\n]\n")


if __name__ == "__main__":
    for name in sys.argv[2:]:
        record(sys.argv[1], Path(name))
