"""The lab's settings, and their rules. `-e` passes any of them as a string."""

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

import yaml

from roles.decide.decisions import values, values_file
from roles.decide.decisions.request import ROOT, RefusalError, Request

FILE = "inventory/group_vars/lab/lab.yml"

# Not read from that file, where a misspelled name would count as a setting.
NUMBERS = ("lab_nodes", "lab_cluster_workers", "lab_registry_port")
NAMES = (
    *NUMBERS,
    "lab_platform",
    "lab_converge",
    "lab_cluster_name",
    "lab_namespace",
    "lab_release",
    "lab_kube_context",
    "lab_registry",
    "lab_base_image",
    "lab_base_python",
    "lab_chart_values",
    "lab_raft",
    "lab_server",
    "lab_run_id",
)

_TRUE, _FALSE = ("true", "yes", "1"), ("false", "no", "0")
_RULES = {  # the pattern of a value, and its description
    "lab_platform": ("auto|kind|kubernetes|local", "auto, kind, kubernetes or local"),
    "lab_nodes": ("[1-9][0-9]?", "a whole number from 1 to 99"),
    "lab_cluster_workers": ("[0-9]", "a whole number from 0 to 9"),
    "lab_registry_port": ("[1-9][0-9]{0,4}", "a port"),
    "lab_converge": (f"(?i){'|'.join(_TRUE + _FALSE)}", "true or false"),  # a typo must delete nothing
    "lab_run_id": ("(?!latest$)[A-Za-z0-9][A-Za-z0-9._-]*", "letters, digits, '.', '_' and '-', and not 'latest'"),
}


@dataclass(frozen=True)
class Settings:
    """As lab.yml describes them, without the prefix."""

    platform: str
    converge: bool
    cluster_name: str
    namespace: str
    release: str
    nodes: int
    cluster_workers: int
    kube_context: str
    registry: str
    registry_port: int
    base_image: str
    base_python: str
    chart_values: values.Values
    raft: str
    server: str
    run_id: str


def read(request: Request) -> Settings:
    """Raises RefusalError for the first setting that breaks a rule."""
    variables = request.variables
    if missing := [name for name in NAMES if name not in variables]:
        raise RefusalError(f"{missing[0]} has no value. Put its line back into {os.path.relpath(ROOT / FILE)}.")
    if request.step == "scale" and variables["lab_nodes"] is None:
        raise RefusalError("Choose the number of nodes with -e lab_nodes=5.")

    texts = {name: "" if variables[name] is None else str(variables[name]) for name in NAMES}
    for name, (pattern, expected) in _RULES.items():
        if not re.fullmatch(pattern, texts[name]):
            raise RefusalError(f"{name}: expected {expected}, found '{texts[name]}'.")

    parsed: dict[str, Any] = texts | {name: int(texts[name]) for name in NUMBERS}
    parsed["lab_converge"] = texts["lab_converge"].lower() in _TRUE
    parsed["lab_chart_values"] = _chart_values(request)
    return Settings(**{name.removeprefix("lab_"): value for name, value in parsed.items()})


def _chart_values(request: Request) -> values.Values:
    given = request.variables["lab_chart_values"]
    found = values_file.read(given, request.read_file) if isinstance(given, str) else given
    if not isinstance(found, Mapping):
        raise RefusalError(
            f"lab_chart_values: expected a mapping as in chart/values.yaml or a file with one, found '{given}'. "
            """Example: -e '{"lab_chart_values": {"storage": {"size": "4Gi"}}}'."""
        )
    return found


def check_for_lab(settings: Settings) -> None:
    """The rules that do not matter for a release on the user's own cluster."""
    if settings.platform == "kubernetes" and not (settings.kube_context and settings.registry):
        raise RefusalError(
            "lab_platform kubernetes: expected lab_kube_context and lab_registry, "
            f"found '{settings.kube_context}' and '{settings.registry}'. Set them in {FILE}: "
            "a context from `kubectl config get-contexts`, and a registry that the cluster can pull from."
        )

    client_name = values.by_path(settings.chart_values).get("client.name")
    if client_name and client_name != "client":  # the lab waits for the pod `client`
        raise RefusalError(
            f"lab_chart_values: expected client.name to be client, found '{client_name}'. "
            "Remove client.name, or install the chart with helm."
        )

    if _is_missing(settings.raft):
        raise RefusalError(f"RAFT: expected a Python file or a program, but there is no file '{settings.raft}'.")
    if _is_missing(settings.server):
        raise RefusalError(
            f"SERVER: expected a file created by `raftlab server new`, but there is no file '{settings.server}'."
        )


def _is_missing(file: str) -> bool:
    return file != "" and not os.path.isfile(file)  # noqa: PTH113  # Path.is_file raises in a private directory


def in_file() -> dict[str, Any]:
    """lab.yml, with its templates as text."""
    return dict(yaml.safe_load((ROOT / FILE).read_bytes()))
