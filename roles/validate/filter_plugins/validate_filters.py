"""The filter for the end of a run that has passed: what the user can do next."""

import json
import os
import shlex
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

Lab = Mapping[str, Any]
Step = tuple[str, str]  # the label and the command

LABEL_COLUMNS = 18
FAILOVER = "writes at an isolated leader"  # a situation in raftlab/experiments/fault_scenario/situations.py


def next_steps(lab: Lab) -> list[str]:
    release = f" (Helm release {lab['release']} in namespace {lab['namespace']})" if lab["context"] else ""
    rows = [f"  {label:{LABEL_COLUMNS}}{command}" for label, command in _steps(lab)]
    return [f"Next steps{release}", *rows]


def _steps(lab: Lab) -> Iterator[Step]:
    local_dir = shlex.quote(os.path.relpath(lab["local_dir"]))
    yield "Open the report", shlex.quote(os.path.relpath(Path(lab["logs_dir"], "report.html")))
    if lab["activation_command"]:
        yield "Get the commands", lab["activation_command"]
    yield "Read the logs", _log_command(lab)

    if lab["context"]:
        yield from _steps_on_kubernetes(lab)
    elif lab["platform"] == "local" and (lab["keeps_nodes"] or _were_left_running(lab)):
        yield "Use the cluster", f"raftctl --config {local_dir}/client.yaml status"
    elif lab["platform"] == "local":
        yield "Start the nodes", f"raftctl local up --dir {local_dir}"

    collected_from = _read(lab, "evidence.json").get("context", "")
    if collected_from in ("", lab["context"]):  # otherwise, the release may not be the lab's
        yield "Remove the lab", lab["destroy_command"]


def _read(lab: Lab, name: str) -> Any:
    file = Path(lab["logs_dir"], name)
    return json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}


def _were_left_running(lab: Lab) -> bool:
    """Whether the logs are of running local nodes. A run that tests them stops them after the collection."""
    leader = (_read(lab, "verdict.json").get("ending") or {}).get("leader")
    has_tested = _read(lab, "request.json").get("command")
    return bool(leader) and not has_tested


def _log_command(lab: Lab) -> str:
    """One failover fits on two screens, and the output ends with a list of the other situations."""
    reached = _read(lab, "situations.json").get("reached", [])
    titles = [situation["title"] for situation in reached if situation.get("begin")]

    command = f"raftlab log {shlex.quote(os.path.relpath(lab['logs_dir']))}"
    if titles:
        command += f" -s {titles.index(FAILOVER) + 1 if FAILOVER in titles else 1}"
    return f"{command} --elections"


def _steps_on_kubernetes(lab: Lab) -> Iterator[Step]:
    release, namespace = lab["release"], lab["namespace"]
    pod = f"{release}-0" if "raft" in release else f"{release}-raft-0"  # as the chart names it
    ending = _read(lab, "verdict.json").get("ending") or {}
    if ending.get("reasons"):  # that pod may be one that does not work
        pod = ending.get("leader") or pod

    yield "Select the lab", f"kubectl config use-context {shlex.quote(lab['context'])}"
    yield "Use the cluster", f"kubectl exec {pod} -n {namespace} -- raftctl status"


class FilterModule:
    """Ansible loads the filters from a class with this name."""

    def filters(self) -> dict[str, object]:
        return {"validate_next_steps": next_steps}
