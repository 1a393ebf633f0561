"""The filter that lists what a user can do after a run that has passed."""

import shlex
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

Lab = Mapping[str, Any]  # `validate_lab` in tasks/main.yml
Step = tuple[str, str]  # the label and the command

LABEL_COLUMNS = 18
CONTINUED = " \\\n" + " " * (LABEL_COLUMNS + 4)


def next_steps(lab: Lab) -> str:
    lines = ["Next steps", *(f"  {label:{LABEL_COLUMNS}}{command}" for label, command in _steps(lab))]
    if lab["context"]:
        lines.insert(0, f"The lab installed the Helm release {lab['release']} in namespace {lab['namespace']}.")
    return "\n".join(lines)


def _steps(lab: Lab) -> Iterator[Step]:
    yield "Open the report", lab["report_file"]
    if lab["path_command"]:
        yield "Get the commands", lab["path_command"]
    yield "Read the logs", f"raftlab log {shlex.quote(str(Path(lab['report_file']).parent))}"

    if lab["context"]:
        yield from _steps_on_kubernetes(lab)
    elif lab["platform"] == "local" and lab["nodes_run"]:
        yield "Use the cluster", "raftctl --config build/local/client.yaml status"
    elif lab["platform"] == "local":
        yield "Start the nodes", "raftctl local up --dir build/local"

    yield "Remove the lab", lab["destroy_command"]


def _steps_on_kubernetes(lab: Lab) -> Iterator[Step]:
    release, namespace = lab["release"], lab["namespace"]
    pod = f"{release}-0" if "raft" in release else f"{release}-raft-0"  # as the chart names it
    upgrade = f"helm upgrade {release} ./chart -n {namespace}"
    registry = "" if lab["platform"] == "kind" else f"{CONTINUED}--set image.registry={lab['registry']}"

    yield "Select the lab", f"kubectl config use-context {shlex.quote(lab['context'])}"
    yield "Use the cluster", f"kubectl exec {pod} -n {namespace} -- raftctl status"
    yield "Change a setting", f"{upgrade}{CONTINUED}--reset-then-reuse-values --set raft.log_level=info"
    yield "Add a release", f"helm install demo ./chart -n demo --create-namespace{registry}"


class FilterModule:
    """Ansible loads the filters from a class with this name."""

    def filters(self) -> dict[str, Callable[[Lab], str]]:
        return {"validate_next_steps": next_steps}
