"""Check a release's values. The playbooks run this module with `python -m` before they delete the previous release.

The chart, the nodes and Kubernetes each know other mistakes, so all three are asked. Only a certain mistake
is rejected: what cannot be decided here shows when the nodes start.
"""

import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import click
import yaml

from raft_zmq import settings
from raft_zmq.client import command_line
from raft_zmq.errors import SettingsError
from raftlab.clusters import programs
from raftlab.clusters.kubernetes import helm
from raftlab.clusters.kubernetes.release import Release, release_name_option, release_options

Values = dict[str, Any]

SETTINGS_FILE = "raft.yaml"  # in the chart's ConfigMap
DRY_RUN_TIMEOUT_S = 10  # for all objects together, because a paused cluster lets each request time out
# A rejected field, as opposed to a conflict, a policy or a permission. kubectl may list the causes on further lines.
INVALID_OBJECT = re.compile(r"^.* is invalid: (?!:).*(?:\n\* .*)*", re.MULTILINE)
ALLOCATED = "already allocated"  # a port or an address, which the release that will be replaced may hold


def render(release: Release, chart: Path, values: Values) -> str:
    """The release's manifests. Raises SettingsError if the chart rejects the values."""
    command = helm.command(release, "template", release.name, str(chart), "--values=-")
    done = programs.run(command, input=json.dumps(values))
    if done.returncode:
        raise SettingsError(done.stderr.strip())
    return done.stdout


def check_node_settings(manifests: str, values: Values) -> None:
    """Raise SettingsError if a node of this checkout would not start. Another image may have other settings."""
    image = values["image"]
    if not str(image["tag"] or "src-").startswith("src-") or image.get("server", {}).get("digest"):
        return

    maps = [found for found in yaml.safe_load_all(manifests) if found and found["kind"] == "ConfigMap"]
    text = next(found["data"][SETTINGS_FILE] for found in maps if SETTINGS_FILE in found["data"])

    variables = [each for each in values.get("extraEnv") or () if each["name"].startswith(settings.ENVIRONMENT_PREFIX)]
    environment = {variable["name"]: variable["value"] for variable in variables if _is_literal(variable)}
    is_complete = all(map(_is_literal, variables)) and not values.get("extraEnvFrom")
    only = set() if is_complete else _independent_settings(text, environment)

    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, SETTINGS_FILE)
        file.write_text(text, encoding="utf-8")
        try:
            settings.load({}, environment, file, only)
        except SettingsError as error:
            raise SettingsError(str(error).replace(f"file {file}", "under `raft`")) from None


def _is_literal(variable: Values) -> bool:
    """Whether the manifest has the final value of an environment variable.

    The kubelet resolves `valueFrom` and $(NAME) when the pod starts.
    """
    return "value" in variable and "$(" not in str(variable["value"])


def _independent_settings(file_text: str, environment: Values) -> set[str]:
    """Return the names of the settings in the file and the environment, except `members`.

    Without `members`, the node's parser does not compare settings with each other.
    """
    in_environment = {name.removeprefix(settings.ENVIRONMENT_PREFIX).lower() for name in environment}
    return {*yaml.safe_load(file_text), *in_environment} - {"members"}


def check_objects(release: Release, manifests: str) -> None:
    """Raise SettingsError if the cluster finds an object invalid. Without a running cluster, this finds nothing."""
    dry_run = ["create", "--dry-run=server", "--validate=false", "--filename=-"]
    try:
        done = programs.run([*release.command, *dry_run], input=manifests, timeout=DRY_RUN_TIMEOUT_S)
    except subprocess.TimeoutExpired:
        return

    if invalid := [error for error in INVALID_OBJECT.findall(done.stderr) if ALLOCATED not in error]:
        raise SettingsError("\n".join(invalid))


@click.command()
@click.argument("chart", type=click.Path(path_type=Path))
@release_options
@release_name_option
def check_values(chart: Path, context: str, namespace: str, release: str) -> None:
    """Fail if CHART cannot be installed with the values on standard input, which are JSON."""
    values, place = json.load(sys.stdin), Release(context, namespace, release)

    manifests = render(place, chart, values)
    check_node_settings(manifests, values)
    check_objects(place, manifests)


if __name__ == "__main__":
    command_line.run(check_values, "lab_chart_values")
