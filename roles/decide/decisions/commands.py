"""The commands that a run suggests. Without the run's own settings, one could delete the data of any lab."""

import json
import os
import re
import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from roles.decide.decisions.machine import ACTIVATE
from roles.decide.decisions.request import ROOT

Settings = Mapping[str, Any]

# lab.yml reads these from the environment. They have these values if it says nothing.
_WITHOUT_ENVIRONMENT = {"lab_raft": "", "lab_server": ""}
_WHERE_THE_LAB_IS = (
    "lab_platform",
    "lab_cluster_name",
    "lab_kube_context",
    "lab_registry",
    "lab_namespace",
    "lab_release",
)
_SHORT_NAMES = {"lab_raft": "RAFT", "lab_server": "SERVER"}
# The argument of `-e`, if it sets one variable. The Makefile passes a template.
_ONE_SETTING = re.compile(r"(\w+)=(\S*|\{\{[^{}]*\}\})")


def changed_from(settings: Settings, in_file: Settings) -> Settings:
    """The settings that a run without options would not have. `in_file` is lab.yml, with its templates as text."""
    usual = {
        name: _WITHOUT_ENVIRONMENT.get(name, value) if "{{" in str(value) else value for name, value in in_file.items()
    }
    changed = {
        name: settings[name] for name in usual if name in settings and _text(settings[name]) != _text(usual[name])
    }
    changed.pop("lab_run_id", None)  # a name can be used only once
    return changed


def uses_make() -> bool:
    """Whether the user has run the lab's Makefile. Another project may have one of its own."""
    return bool(os.environ.get("MAKELEVEL")) and Path.cwd() == ROOT


def make(target: str) -> str:
    return f"make {target}" if Path.cwd() == ROOT else f"make -C {_path('.')} {target}"


def playbook(*names: str) -> str:
    """The command for these playbooks, in a shell in the user's directory."""
    return " ".join(["ansible-playbook", *map(_path, names)])


def activation(tools_dir: Path) -> str:
    """What puts the lab's commands on PATH; "" if they are there."""
    if os.environ.get("VIRTUAL_ENV") == str(ACTIVATE.parent.parent):
        return ""
    if ACTIVATE.is_file():
        return f"source {shlex.quote(str(ACTIVATE).removeprefix(f'{Path.cwd()}/'))}"
    return f"export PATH={shlex.quote(str(tools_dir))}:$PATH" if tools_dir.is_dir() else ""


def repeat(changed: Settings, values_file: str) -> str:
    """The command is saved in the run's directory, so it refers to the chart's values, which may hold secrets."""
    settings = {name: values_file if name == "lab_chart_values" else value for name, value in changed.items()}
    return _with_make("make lab", settings) if uses_make() else _with_options(playbook("site.yml"), settings)


def start_over(changed: Settings, values_file: str, platform: str, converges: bool) -> str:
    """The fastest run with new data. A correct Raft cannot repair what a broken one has stored."""
    new_data = {"lab_converge": False} if converges else {}  # omitting it would not override lab.yml or the environment
    command = repeat({**changed, **new_data}, values_file)
    return f"{command} {skipping(['cluster'])}" if platform == "kind" else command


def skipping(tags: Sequence[str]) -> str:
    return f"{'SKIP_TAGS' if uses_make() else '--skip-tags'}={','.join(tags)}"


def destroy(changed: Settings) -> str:
    settings = {name: value for name, value in changed.items() if name in _WHERE_THE_LAB_IS}
    if uses_make():
        return _with_make("make destroy", settings)
    return _with_options(playbook("playbooks/destroy.yml"), settings)


def restore(changed: Settings, destination: Settings) -> str:
    """The caller adds the file."""
    settings = {name: value for name, value in changed.items() if name in _WHERE_THE_LAB_IS and name != "lab_namespace"}
    return _with_options(f"{_ansible_playbook()} {_path('playbooks/restore.yml')}", {**settings, **destination})


def collect(context: str, changed: Settings) -> str:
    release = {name: value for name, value in changed.items() if name in ("lab_namespace", "lab_release")}
    program = f"{_ansible_playbook()} {_path('playbooks/collect_logs.yml')} {_path('playbooks/validate.yml')}"
    return _with_options(program, {"kube_context": context, **release})


def corrected(selection: Settings, settings: Settings) -> str:
    """This run's command line, with `selection` instead of the cluster that it names.

    It keeps every other option, such as --check, and the settings in the environment, such as LAB_CONVERGE.
    """
    # On its platform, the other playbooks of the run still need lab_kube_context.
    needed = {"lab_kube_context"} if settings["lab_platform"] == "kubernetes" else set()
    names_of_clusters = {"kube_context", "lab_kube_context"} - needed

    kept = {name: settings[name] for name in settings if _is_in_environment(name) and name not in names_of_clusters}
    added = {**kept, **selection}

    arguments = _without_settings(sys.argv[1:], names_of_clusters | set(added))
    return _with_options(f"{_ansible_playbook()} {shlex.join(arguments)}", added)


def _ansible_playbook() -> str:
    """The program as the user's shell finds it. Only `make` has .venv on its PATH."""
    return shlex.quote(os.path.relpath(sys.argv[0])) if os.environ.get("MAKELEVEL") else "ansible-playbook"


def _path(in_checkout: str) -> str:
    return shlex.quote(os.path.relpath(ROOT / in_checkout))


def _is_in_environment(setting: str) -> bool:
    return any(map(os.environ.get, (setting, setting.upper(), _SHORT_NAMES.get(setting, ""))))


def _without_settings(arguments: Sequence[str], names: set[str]) -> Iterator[str]:
    """Omit each `-e name=value` with one of these names. Any other form stays, and a later `-e` overrides it."""
    remaining = iter(arguments)
    for argument in remaining:
        if argument not in ("-e", "--extra-vars"):
            yield argument
            continue

        value = next(remaining)
        setting = _ONE_SETTING.fullmatch(value)
        if not setting or setting[1] not in names:
            yield from (argument, value)


def _with_make(program: str, settings: Settings) -> str:
    variables = [f"{name}={shlex.quote(_text(value).replace('$', '$$'))}" for name, value in settings.items()]
    return " ".join([program, *variables])


def _with_options(program: str, settings: Settings) -> str:
    return " ".join([program, *(_extra_variable(name, _text(value)) for name, value in settings.items())])


def _extra_variable(name: str, text: str) -> str:
    """Ansible splits `name=value` again after the shell has, so any text but a plain word is passed as JSON."""
    is_plain = shlex.quote(text) == text
    return f"-e {name}={text}" if is_plain else f"-e {shlex.quote(json.dumps({name: text}, ensure_ascii=False))}"


def _text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)
