"""Makes the files in inventory/group_vars/lab defaults, which apply with any inventory and rank below it.

Ansible has no such rank. As group variables, they would outrank the user's `all`. So this plugin gives the lab's host
the variables that no inventory defines.
"""

import os
import re
from functools import cache
from pathlib import Path
from typing import Any

from ansible import constants, context, release
from ansible.errors import AnsibleError
from ansible.inventory.group import Group
from ansible.inventory.host import Host
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.vars import BaseVarsPlugin
from ansible.utils.vars import load_extra_vars
from ansible.vars.plugins import get_vars_from_inventory_sources

DOCUMENTATION = """
name: lab_defaults
short_description: The lab's settings, below every inventory
description: Reads inventory/group_vars/lab of this checkout.
options:
  stage:
    description: Before each task, whatever run_vars_plugins says. Earlier, the defaults would become host variables.
    type: str
    default: task
"""

_OLDEST_ANSIBLE = (2, 22)
_PLAYBOOKS = Path(__file__).resolve().parents[1]
_ROOT = _PLAYBOOKS.parent
_FOLDER = _ROOT / "inventory" / "group_vars" / "lab"
_DEFAULT_FILES = [_FOLDER / name for name in ("lab.yml", "tools.yml")]
_CONNECTION_FILE = _FOLDER / "connection.yml"
# YAML reads 07070 as 3640. Only a file mode in the chart's values is meant to be octal.
_OCTAL = re.compile(r"[^#]*\w(?<![mM]ode):\s+(0+[1-7][0-7]+)(\s*[,}]|\s+#|\s*$)")


class VarsModule(BaseVarsPlugin):
    """Ansible calls this for the group `all`, for a host's other groups, and then for the host."""

    is_stateless = True  # Ansible keeps one instance

    def __init__(self) -> None:
        super().__init__()
        self._all: list[Group] = []  # an implicit localhost has the variables of this group, but is not a member
        self._is_searching = False

    def get_vars(self, loader: DataLoader, path: str, entities: list[Host | Group]) -> dict[str, Any]:
        """Return the defaults that a host of the lab lacks, and the settings in the environment."""
        _check_ansible_version()
        if self._is_searching or not entities:
            return {}

        entity = entities[0]
        if isinstance(entity, Group):
            if entity.name == "all":
                self._all = [entity]
                _hide_from_group_vars(loader)
            return {}

        if not _runs_the_lab(entity):
            return {}

        defined = self._defined_names(loader, entity)
        missing = {name: value for name, value in _defaults(loader).items() if name not in defined}
        from_environment = _from_environment(loader)
        given_for_this_run = sorted({*from_environment, *load_extra_vars(loader)})

        variables = missing | from_environment | {"lab_given_settings": given_for_this_run}
        if Path(path).resolve() == _PLAYBOOKS:
            return variables | _read(loader, _CONNECTION_FILE)
        return variables

    def _defined_names(self, loader: DataLoader, host: Host) -> set[str]:
        """The host's variables in the inventory, and in group_vars and host_vars beside it or beside the playbook."""
        groups = [*self._all, *host.get_groups()]
        sources = [*context.CLIARGS["inventory"], loader.get_basedir()]
        found = [entity.vars for entity in (*groups, host)]

        self._is_searching = True  # Ansible asks every plugin, including this one
        try:
            found.append(get_vars_from_inventory_sources(loader, sources, groups, "task"))
            found.append(get_vars_from_inventory_sources(loader, sources, [host], "task"))
        finally:
            self._is_searching = False

        return {name for variables in found for name in variables}


def _check_ansible_version() -> None:
    """Reject an old Ansible. No task can do this, because every task needs the variables first."""
    if tuple(map(int, release.__version__.split(".")[:2])) < _OLDEST_ANSIBLE:
        oldest = ".".join(map(str, _OLDEST_ANSIBLE))
        raise AnsibleError(
            f"The lab needs ansible-core {oldest} or newer, but this is {release.__version__}.\n"
            f"Run `make .venv && source .venv/bin/activate` in {_ROOT}, and try again."
        )


def _runs_the_lab(host: Host) -> bool:
    return host.name in constants.LOCALHOST or any(group.name == "lab" for group in host.get_groups())


def _from_environment(loader: DataLoader) -> dict[str, str]:
    """LAB_NODES sets lab_nodes. It outranks the inventory, or a copy of lab.yml would override LAB_CONVERGE."""
    settings = [name for name in _read(loader, _FOLDER / "lab.yml") if name.startswith("lab_")]
    return {name: value for name in settings if (value := os.environ.get(name.upper()))}


def _hide_from_group_vars(loader: DataLoader) -> None:
    """Empty the loader's cached copies, which Ansible uses as group variables if the lab's inventory is a source."""
    for file in _DEFAULT_FILES:
        cached = loader.load_from_file(str(file), cache="all", unsafe=True, trusted_as_template=True)
        if cached:
            cached.clear()


@cache
def _defaults(loader: DataLoader) -> dict[str, Any]:
    """The lab's files, overridden by any that the user has added beside them."""
    added_files = sorted(set(_FOLDER.glob("[!.]*.yml")) - {*_DEFAULT_FILES, _CONNECTION_FILE})

    defaults: dict[str, Any] = {}
    for file in (*_DEFAULT_FILES, *added_files):
        defaults |= _read(loader, file)
    return defaults


@cache
def _read(loader: DataLoader, file: Path) -> dict[str, Any]:
    for number, line in enumerate(file.read_text(encoding="utf-8", errors="replace").splitlines(), start=1):
        if found := _OCTAL.match(line):
            raise AnsibleError(
                f"{file}:{number}: {found[1]} would be an octal number. Remove the leading zero, or quote it if it is "
                "a string."
            )
    return loader.load_from_file(str(file), cache="none", unsafe=True, trusted_as_template=True) or {}
