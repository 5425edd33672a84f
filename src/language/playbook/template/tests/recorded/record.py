#!/usr/bin/env python3
"""Records again what Ansible makes of the template files in a list. Run it with a Python that has ansible-core.

Usage: record.py LIST...

The first line of a list has the variables. Each other line is a case: `text` is the template, and `ansible` is the file
that Ansible makes, or null if it fails. Where quorate is known to differ, `quorate` has its outcome.
"""

import json
import sys
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import init_plugin_loader
from ansible.template import Templar, trust_as_template


def rendered(text: str, variables: dict[str, Any]) -> str | None:
    """Return the file that the module `template` would make."""
    templar = Templar(loader=DataLoader(), variables=variables)
    try:
        made = templar.template(trust_as_template(text), escape_backslashes=False, overrides={"trim_blocks": True})
    except AnsibleError:
        return None
    return "" if made is None else str(made)


def record(file: Path) -> None:
    """Write a list again with Ansible's outcomes."""
    first, *lines = file.read_text().rstrip("\n").split("\n")
    cases = [json.loads(line) for line in lines]
    for case in cases:
        case["ansible"] = rendered(case["text"], json.loads(first))
    file.write_text("\n".join([first, *(json.dumps(case, ensure_ascii=False) for case in cases)]) + "\n")


if __name__ == "__main__":
    init_plugin_loader()
    for name in sys.argv[1:]:
        record(Path(name))
