"""Runs Ansible's vars plugins for quorate, except `host_group_vars`, which quorate has itself.

The request is JSON on standard input. The answer is a list with one item for each base folder:
{"before": LAYER, "after": LAYER}. A layer is {"groups": {NAME: VARS}, "hosts": {NAME: VARS}}, from the plugins that
Ansible runs before or after `host_group_vars`.
"""

from __future__ import annotations

import json
import os
import sys
from typing import Any

REQUEST = json.load(sys.stdin)
ANSWER = os.fdopen(os.dup(1), "w", encoding="utf-8")
os.dup2(2, 1)  # plugins may print

from ansible.inventory.data import InventoryData  # noqa: E402
from ansible.inventory.host import Host  # noqa: E402
from ansible.parsing.dataloader import DataLoader  # noqa: E402
from ansible.plugins import loader as plugins  # noqa: E402
from ansible.utils.collection_loader import AnsibleCollectionConfig  # noqa: E402
from ansible.utils.vars import combine_vars  # noqa: E402
from ansible.vars.plugins import _plugin_should_run, _prime_vars_loader  # noqa: E402

Json = dict[str, Any]

try:  # since 2.19
    from ansible._internal._json._profiles._legacy import Encoder

    ENCODING: Json = {"cls": Encoder}
except ImportError:
    from ansible.parsing.ajson import AnsibleJSONEncoder

    ENCODING = {"cls": AnsibleJSONEncoder, "preprocess_unsafe": True}


def built_inventory() -> InventoryData:
    """Return the hosts and groups as the objects that plugins expect."""
    inventory = InventoryData()
    for name in REQUEST["groups"]:
        inventory.add_group(name)
    for name, variables in REQUEST["hosts"].items():
        inventory.add_host(name)
        inventory.hosts[name].vars.update(variables)
    for name, group in REQUEST["groups"].items():
        inventory.groups[name].vars.update(group["vars"])
        for member in group["members"]:
            inventory.add_child(name, member)
    return inventory


def layers(loader: DataLoader, base: Json, entities: dict[str, list[Any]]) -> Json:
    """Ask each plugin about each group and host, for one base folder."""
    found: Json = {side: {kind: {} for kind in entities} for side in ("before", "after")}
    stages = ["task"] if base["of_playbook"] else ["inventory", "task"]
    layer = found["before"]
    for name in list(plugins.vars_loader._plugin_instance_cache):
        if (plugin := plugins.vars_loader.get(name)) is None:
            continue
        if plugin.ansible_name == "ansible.builtin.host_group_vars":
            layer = found["after"]
        elif any(_plugin_should_run(plugin, stage) for stage in stages):
            for kind, members in entities.items():
                for entity in members:
                    try:
                        if variables := plugin.get_vars(loader, base["path"], [entity]):
                            layer[kind][entity.name] = combine_vars(layer[kind].get(entity.name, {}), variables)
                    except Exception as error:
                        sys.exit(f"`{plugin.ansible_name}` failed for {entity.name}: {' '.join(str(error).split())}")
    return found


def main() -> None:
    plugins.init_plugin_loader()
    AnsibleCollectionConfig.playbook_paths = [REQUEST["playbook_dir"]]
    for folder in REQUEST["folders"]:
        plugins.add_all_plugin_dirs(folder)
    _prime_vars_loader()
    loader, inventory = DataLoader(), built_inventory()
    loader.set_basedir(REQUEST["playbook_dir"])
    entities = {
        "groups": [inventory.groups[name] for name in REQUEST["wanted_groups"] if name in inventory.groups],
        "hosts": [inventory.hosts.get(name) or Host(name) for name in REQUEST["wanted_hosts"]],
    }
    with ANSWER:
        ANSWER.write(json.dumps([layers(loader, base, entities) for base in REQUEST["bases"]], **ENCODING))


main()
