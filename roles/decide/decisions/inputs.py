"""Checks of all that a run will need, because its later steps delete the previous lab."""

import json
import os
import re
import sys
from pathlib import Path

from roles.decide.decisions import deployment, images, labs, values
from roles.decide.decisions.request import RefusalError
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target, release_options


def check(run: Run, target: Target) -> None:
    """Raise RefusalError for the first input with which this step or a later one would fail."""
    if not (run.is_in_site and run.memory.has_checked_inputs):
        _check_all(run, target)
        run.memory.has_checked_inputs = True


def _check_all(run: Run, target: Target) -> None:
    steps, settings = set(run.steps), run.settings
    if target.platform == "kind":
        _check_cluster(run, target)
    if steps & {"preflight", "collect_logs", "check"}:
        _check_run_id(run)
    if settings.server and steps & {"preflight", "experiment"}:
        _check_server(run, target)
    if target.platform == "local":
        _check_local_values(run)
        return

    if settings.raft.endswith(".py") and steps & {"preflight", "build", "publish"}:  # a program may be only for Linux
        deployment.check_raft(run)
    if "deploy" in steps and "build" not in steps and not values.by_path(run.changed_values).get("image.tag"):
        images.require_built(run, target)
    if "deploy" in steps or ("preflight" in steps and not settings.server):
        _check_values(run, target)


def _check_run_id(run: Run) -> None:
    folder = run.machine.artifacts_dir / run.settings.run_id
    if folder.exists():
        raise RefusalError(
            f"lab_run_id: {folder} already exists from an earlier run. Choose another name, or omit lab_run_id."
        )


def _check_server(run: Run, target: Target) -> None:
    server = run.settings.server
    if target.platform != "kind" and re.search(rb"(?m)^manifests\s*:", Path(server).read_bytes()):
        raise RefusalError(
            f"SERVER: {server} has manifests. This needs Docker, because the lab applies them only in its own kind "
            f"cluster, but the platform is {target.platform}. Start Docker, and use LAB_PLATFORM=kind."
        )
    if target.platform != "local":
        program = [sys.executable, "-m", "raftlab.servers.check_server"]
        experiment = run.request.variables.get("experiment", "all")
        run.machine.read(*program, os.path.realpath(server), f"--experiment={experiment}")


def _check_local_values(run: Run) -> None:
    if not run.changed_values or not {"preflight", "deploy", "restore"} & set(run.steps):
        return

    from raft_zmq.observability.log import LEVELS  # an Ansible without the lab's packages also imports this file

    level = values.local_log_level(run.changed_values)
    if level not in LEVELS:
        raise RefusalError(
            f"lab_chart_values: expected raft.log_level to be one of {', '.join(LEVELS)}, found '{level}'."
        )
    if ignored := values.ignored_locally(run.changed_values):
        run.notes.append(f"Local nodes have no chart, so they ignore these lab_chart_values: {', '.join(ignored)}.")


def _check_cluster(run: Run, target: Target) -> None:
    """Its owner is the first question, whatever the step does there."""
    states = set(labs.nodes_of_own_cluster(run.machine, target.cluster).values())
    if "deploy" in run.later_steps and "cluster" not in run.steps and states != {"running"}:
        raise RefusalError(
            f"This run omits the step `cluster`, but the kind cluster {target.cluster} is not running "
            f"({', '.join(sorted(states)) or 'not found'}). "
            "Run the same command without SKIP_TAGS, --skip-tags or --tags."
        )


def _check_values(run: Run, target: Target) -> None:
    """Ask the chart, the nodes' own parser and the cluster."""
    settings = run.settings
    if conflicts := list(values.conflicts(run.changed_values, run.default_values, settings.raft, settings.nodes)):
        raise RefusalError(" ".join(conflicts))

    chart_values = values.merged(deployment.chart_values(run, target), {"client": {"enabled": "scenario" in run.steps}})
    if chart_values["replicas"] != settings.nodes:
        run.notes.append(f"lab_chart_values sets replicas to {chart_values['replicas']}, which overrides lab_nodes.")

    program = [
        sys.executable,
        "-m",
        "raftlab.clusters.kubernetes.check_values",
        *release_options(run, target),
        str(run.machine.chart_dir),
    ]
    done = run.machine.ask(*program, text=json.dumps(chart_values, default=str))
    if done.returncode:
        raise RefusalError(f"The release {settings.release} cannot be installed with these settings.\n{done.stderr}")
