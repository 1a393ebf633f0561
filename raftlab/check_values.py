"""`python -m raftlab.check_values`, with which the playbooks check a release before they delete the previous one.

The chart, the nodes and Kubernetes each know other mistakes, so all three are asked.
"""

import json
import sys
import tempfile
from pathlib import Path
from typing import Any

import click
import yaml

from raft_zmq import settings
from raft_zmq.client import command_line
from raft_zmq.errors import SettingsError
from raftlab.remote import programs
from raftlab.remote.kubernetes.release import Release, release_name_option, release_options

Values = dict[str, Any]

SETTINGS_FILE = "raft.yaml"  # in the chart's ConfigMap
INVALID = " is invalid: "  # in the API server's response, as opposed to a conflict or a missing permission


def render(release: Release, chart: Path, values: Values) -> str:
    """The release's manifests. Raises SettingsError if the chart rejects the values."""
    command = ["helm", "template", release.name, str(chart), f"--namespace={release.namespace}", "--values=-"]
    done = programs.run(command, input=json.dumps(values))
    if done.returncode:
        raise SettingsError(done.stderr.strip())
    return done.stdout


def check_node_settings(manifests: str, values: Values) -> None:
    """Raise SettingsError if a node of this checkout would not start. Another image may have other settings."""
    tag = str(values["image"]["tag"] or "src-")
    if not tag.startswith("src-"):
        return

    environment = {each["name"]: each["value"] for each in values.get("extraEnv") or () if "value" in each}
    maps = [found for found in yaml.safe_load_all(manifests) if found and found["kind"] == "ConfigMap"]
    text = next(found["data"][SETTINGS_FILE] for found in maps if SETTINGS_FILE in found["data"])

    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, SETTINGS_FILE)
        file.write_text(text, encoding="utf-8")
        try:
            settings.load({}, environment, file)
        except SettingsError as error:
            raise SettingsError(str(error).replace(f"file {file}", "under `raft`")) from None


def check_objects(release: Release, manifests: str) -> None:
    """Raise SettingsError if the cluster finds an object invalid. Without a running cluster, this finds nothing."""
    dry_run = ["create", "--dry-run=server", "--validate=false", "--request-timeout=10s", "--filename=-"]
    done = programs.run([*release.command, *dry_run], input=manifests)
    if invalid := [line for line in done.stderr.splitlines() if INVALID in line]:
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
