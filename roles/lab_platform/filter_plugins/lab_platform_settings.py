"""The rules for the lab's settings. `-e` passes any of them as a string."""

import os
import re
from collections.abc import Iterator, Mapping
from typing import TypedDict


class Settings(TypedDict):
    """As in meta/argument_specs.yml."""

    platform: str
    nodes: object
    workers: object
    converge: object
    run_id: str
    chart_values: object
    kube_context: str
    registry: str
    raft: str
    server: str


def errors(settings: Settings) -> list[str]:
    """One message for each rule that the settings break."""
    return [*_value_errors(settings), *_chart_errors(settings["chart_values"]), *_location_errors(settings)]


def _value_errors(settings: Settings) -> Iterator[str]:
    if settings["platform"] not in ("auto", "kind", "kubernetes", "local"):
        yield (
            f"lab_platform: expected auto, kind, kubernetes or local, found '{settings['platform']}'. "
            "Set LAB_PLATFORM in the environment or use -e lab_platform=…."
        )
    if not re.match("[1-9][0-9]?$", str(settings["nodes"])):
        yield f"lab_nodes: expected a whole number from 1 to 99, found '{settings['nodes']}'."
    if not re.match("[0-9]$", str(settings["workers"])):
        yield f"lab_cluster_workers: expected a whole number from 0 to 9, found '{settings['workers']}'."
    if str(settings["converge"]).lower() not in ("true", "yes", "1", "false", "no", "0"):  # a typo must delete nothing
        yield f"lab_converge: expected true or false, found '{settings['converge']}'."
    if not re.match("[A-Za-z0-9][A-Za-z0-9._-]*$", str(settings["run_id"])) or settings["run_id"] == "latest":
        yield (
            "lab_run_id: expected letters, digits, '.', '_' and '-', and not 'latest', which refers to the most recent "
            f"run, found '{settings['run_id']}'. If you omit lab_run_id, the current time is used."
        )


def _chart_errors(values: object) -> Iterator[str]:
    if not isinstance(values, Mapping):
        yield (
            f"lab_chart_values: expected a mapping as in chart/values.yaml or a file with one, found '{values}'. "
            """Example: -e '{"lab_chart_values": {"storage": {"size": "4Gi"}}}'."""
        )
        return

    client = values.get("client")
    name = client.get("name") if isinstance(client, Mapping) else None
    if name and name != "client":  # the lab waits for the pod `client`
        yield (
            f"lab_chart_values: expected client.name to be client, found '{name}'. "
            "Remove client.name, or install the chart with helm."
        )


def _location_errors(settings: Settings) -> Iterator[str]:
    context, registry = settings["kube_context"], settings["registry"]
    if settings["platform"] == "kubernetes" and not (context and registry):
        yield (
            "lab_platform kubernetes: expected lab_kube_context and lab_registry, "
            f"found '{context or ''}' and '{registry or ''}'. Set them in inventory/group_vars/lab/lab.yml: "
            "a context from `kubectl config get-contexts`, and a registry that the cluster can pull from."
        )

    raft, server = settings["raft"], settings["server"]
    if _is_missing(raft):
        yield f"RAFT: expected a Python file or a program, but there is no file '{raft}'."
    if _is_missing(server):
        yield f"SERVER: expected a file created by `raftlab server new`, but there is no file '{server}'."


def _is_missing(file: str) -> bool:
    return file != "" and not os.path.isfile(file)  # noqa: PTH113  # Path.is_file raises in a private directory


class FilterModule:
    """Ansible loads this filter with the role."""

    def filters(self) -> dict[str, object]:
        return {"lab_platform_errors": errors}
