"""What a run says about its target, and the commands that it suggests, with the settings that were changed for it."""

import json
import os
import re
import shlex
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

Settings = Mapping[str, Any]

# lab.yml reads these from the environment. They have these values if it says nothing.
WITHOUT_ENVIRONMENT = {"lab_raft": "", "lab_server": ""}
WHERE_THE_LAB_IS = (
    "lab_platform",
    "lab_cluster_name",
    "lab_kube_context",
    "lab_registry",
    "lab_namespace",
    "lab_release",
)
_ROOT = Path(__file__).resolve().parents[2]
_SHORT_NAMES = {"lab_raft": "RAFT", "lab_server": "SERVER"}
# The argument of `-e`, if it sets one variable. The Makefile passes a template.
_ONE_SETTING = re.compile(r"(\w+)=(\S*|\{\{[^{}]*\}\})")


def describe_target(target: Sequence[str], platform_asked: str = "") -> str:
    """`target` is [context] or [context, namespace, release]."""
    context, *release = target
    if not context:
        return "lab_kube_context, which is empty" if platform_asked == "kubernetes" else "local nodes"
    if not release:
        return f"context {context}"

    namespace, name = release
    return f"release {name} in namespace {namespace} of context {context}"


def recorded_kind_context(build_dir: str) -> str:
    """The context of the kind cluster that this checkout has created, or ""."""
    file = Path(build_dir, "kind.yaml")
    config = yaml.safe_load(file.read_bytes()) if file.exists() else None
    return f"kind-{config.get('name', 'raft-lab')}" if config else ""


def collected_context(run_dir: str) -> str:
    """The context from which a run's logs were collected, or ""."""
    file = Path(run_dir, "evidence.json")
    return str(json.loads(file.read_bytes()).get("context", "")) if file.exists() else ""


def path_command(activate: str, tools_dir: str) -> str:
    """What puts the lab's commands on PATH; "" if they are there. `activate` exists in a virtual environment."""
    if os.environ.get("VIRTUAL_ENV") == str(Path(activate).parent.parent):
        return ""
    if Path(activate).is_file():
        return f"source {shlex.quote(activate.removeprefix(f'{Path.cwd()}/'))}"
    return f"export PATH={shlex.quote(tools_dir)}:$PATH" if Path(tools_dir).is_dir() else ""


def changed_from(settings: Settings, in_file: Settings) -> Settings:
    """The settings that a run without options would not have. `in_file` is lab.yml, with its templates as text."""
    usual = {
        name: WITHOUT_ENVIRONMENT.get(name, value) if "{{" in str(value) else value for name, value in in_file.items()
    }
    changed = {name: value for name, value in settings.items() if _text(value) != _text(usual[name])}
    changed.pop("lab_run_id", None)  # a name can be used only once
    return changed


def repeat_command(changed: Settings, uses_make: bool, values_file: str) -> str:
    """The command is saved in the run's directory, so it refers to the chart's values, which may hold secrets."""
    settings = {name: values_file if name == "lab_chart_values" else value for name, value in changed.items()}
    return _command("make lab" if uses_make else f"ansible-playbook {_path('site.yml')}", settings, uses_make)


def start_over_command(changed: Settings, uses_make: bool, values_file: str, platform: str, converges: bool) -> str:
    """The fastest run with new data. A correct Raft cannot repair what a broken one has stored."""
    new_data = {"lab_converge": False} if converges else {}  # omitting it would not override lab.yml or the environment
    command = repeat_command({**changed, **new_data}, uses_make, values_file)
    if platform != "kind":
        return command
    return f"{command} SKIP_TAGS=cluster" if uses_make else f"{command} --skip-tags cluster"


def destroy_command(changed: Settings, uses_make: bool) -> str:
    settings = {name: value for name, value in changed.items() if name in WHERE_THE_LAB_IS}
    program = "make destroy" if uses_make else f"ansible-playbook {_path('playbooks/destroy.yml')}"
    return _command(program, settings, uses_make)


def restore_command(changed: Settings) -> str:
    """The caller adds the file, and the namespace to restore it into."""
    settings = {name: value for name, value in changed.items() if name in WHERE_THE_LAB_IS and name != "lab_namespace"}
    return _command(f"{_ansible_playbook()} {_path('playbooks/restore.yml')}", settings, uses_make=False)


def collect_command(context: str, changed: Settings) -> str:
    release = {name: value for name, value in changed.items() if name in ("lab_namespace", "lab_release")}
    program = f"{_ansible_playbook()} {_path('playbooks/collect_logs.yml')} {_path('playbooks/validate.yml')}"
    return _command(program, {"kube_context": context, **release}, uses_make=False)


def corrected_command(selection: Settings, settings: Settings) -> str:
    """This run's command line, with `selection` instead of the cluster that it names.

    It keeps every other option, such as --check, and the settings in the environment, such as LAB_CONVERGE.
    """
    # On its platform, the other playbooks of the run still need lab_kube_context.
    needed = {"lab_kube_context"} if settings["lab_platform"] == "kubernetes" else set()
    names_of_clusters = {"kube_context", "lab_kube_context"} - needed

    kept = {name: settings[name] for name in settings if _is_in_environment(name) and name not in names_of_clusters}
    added = {**kept, **selection}

    arguments = _without_settings(sys.argv[1:], names_of_clusters | set(added))
    return _command(f"{_ansible_playbook()} {shlex.join(arguments)}", added, uses_make=False)


def _ansible_playbook() -> str:
    """The program as the user's shell finds it. Only `make` has .venv on its PATH."""
    return shlex.quote(os.path.relpath(sys.argv[0])) if os.environ.get("MAKELEVEL") else "ansible-playbook"


def _path(in_checkout: str) -> str:
    """The path for a shell in the user's directory, which may be that of another Ansible project."""
    return shlex.quote(os.path.relpath(_ROOT / in_checkout))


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


def _command(program: str, settings: Settings, uses_make: bool) -> str:
    option = _make_variable if uses_make else _extra_variable
    return " ".join([program, *(option(name, _text(value)) for name, value in settings.items())])


def _make_variable(name: str, text: str) -> str:
    return f"{name}={shlex.quote(text.replace('$', '$$'))}"


def _extra_variable(name: str, text: str) -> str:
    """Ansible splits `name=value` again after the shell has, so any text but a plain word is passed as JSON."""
    is_plain = shlex.quote(text) == text
    return f"-e {name}={text}" if is_plain else f"-e {shlex.quote(json.dumps({name: text}, ensure_ascii=False))}"


def _text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


class FilterModule:
    """Ansible loads these filters with the playbooks."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {
            "lab_path_command": path_command,
            "lab_changed_from": changed_from,
            "lab_repeat_command": repeat_command,
            "lab_start_over_command": start_over_command,
            "lab_destroy_command": destroy_command,
            "lab_restore_command": restore_command,
            "lab_collect_command": collect_command,
            "lab_corrected_command": corrected_command,
            "lab_describe_target": describe_target,
            "lab_recorded_kind_context": recorded_kind_context,
            "lab_collected_context": collected_context,
        }
