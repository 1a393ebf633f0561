"""The commands that a run suggests, with the settings that were changed for it."""

import json
import shlex
from collections.abc import Callable, Mapping
from typing import Any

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
    return _command("make lab" if uses_make else "ansible-playbook site.yml", settings, uses_make)


def start_over_command(changed: Settings, uses_make: bool, values_file: str, platform: str, converges: bool) -> str:
    """The fastest run with new data. A correct Raft cannot repair what a broken one has stored."""
    new_data = {"lab_converge": False} if converges else {}  # omitting it would not override lab.yml or the environment
    command = repeat_command({**changed, **new_data}, uses_make, values_file)
    if platform != "kind":
        return command
    return f"{command} SKIP_TAGS=cluster" if uses_make else f"{command} --skip-tags cluster"


def destroy_command(changed: Settings, uses_make: bool) -> str:
    settings = {name: value for name, value in changed.items() if name in WHERE_THE_LAB_IS}
    return _command("make destroy" if uses_make else "ansible-playbook playbooks/destroy.yml", settings, uses_make)


def restore_command(changed: Settings) -> str:
    """The caller adds the file, and the namespace to restore it into."""
    settings = {name: value for name, value in changed.items() if name in WHERE_THE_LAB_IS and name != "lab_namespace"}
    return _command("ansible-playbook playbooks/restore.yml", settings, uses_make=False)


def release_command(playbooks: str, context: Mapping[str, Any], release: str, changed: Settings) -> str:
    """The command for a release that the user has installed. `context` is an entry of the kubeconfig."""
    helms_namespace = context["context"].get("namespace") or "default"
    settings = {
        "kube_context": context["name"],
        "lab_namespace": changed.get("lab_namespace", helms_namespace),
        "lab_release": release,
    }
    return _command(f"ansible-playbook {playbooks}", settings, uses_make=False)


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
            "lab_changed_from": changed_from,
            "lab_repeat_command": repeat_command,
            "lab_start_over_command": start_over_command,
            "lab_destroy_command": destroy_command,
            "lab_restore_command": restore_command,
            "lab_release_command": release_command,
        }
