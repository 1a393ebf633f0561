"""From a request to the dictionary `lab`: what all steps have in common, and the function for each."""

import os
import sys
from collections.abc import Callable
from dataclasses import asdict
from importlib.util import find_spec
from pathlib import Path

from roles.decide.decisions import (
    cluster,
    commands,
    deployment,
    inputs,
    labs,
    operations,
    preparation,
    release,
    site,
    testing,
    typos,
)
from roles.decide.decisions import target as targets
from roles.decide.decisions.lab import Lab
from roles.decide.decisions.machine import RAFTCTL
from roles.decide.decisions.request import ROOT, Memory, MisdirectedError, Nodes, RefusalError, Request
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target

STEPS: dict[str, Callable[[Run, Target], Lab]] = {
    "preflight": preparation.preflight,
    "build": preparation.build,
    "simulate": testing.simulate,
    "cluster": cluster.create,
    "deploy": deployment.deploy,
    "scenario": testing.scenario,
    "collect_logs": testing.collect_logs,
    "validate": testing.validate,
    "experiment": testing.experiment,
    "destroy": cluster.destroy,
    "tools": preparation.install_tools,
    "publish": preparation.publish,
    "check": testing.check,
    "drill": testing.drill,
    "backup": operations.backup,
    "restore": operations.restore,
    "scale": operations.scale,
    "upgrade": operations.upgrade,
}

_STEPS_WITHOUT_PACKAGES = {"tools", "scale", "upgrade"}
_STEPS_THAT_CHANGE_ANY_NODES = {"restore", "scale", "upgrade", "experiment"}
_PACKAGES = ("raftlab", "msgspec")  # raftlab alone is also found in the checkout


def decide(request: Request, memory: Memory) -> Lab:
    """A refusal is part of the result, because the role prints the notes first."""
    run = Run(request, memory)
    try:
        lab = _decide_step(run) if site.enter_step(run) else Lab(skipped=True)
    except RefusalError as refusal:
        lab = Lab(refusal=str(refusal).strip())
        if isinstance(refusal, MisdirectedError):
            run.outdated_files.clear()

    lab.setdefault("refusal", "")
    outdated_files = [str(file) for file in run.outdated_files if file.is_symlink() or file.is_file()]
    return lab | Lab(notes=run.notes, changes=run.changes, outdated_files=outdated_files, memory=asdict(memory))


def _decide_step(run: Run) -> Lab:
    _require_packages(run.request)
    _outdate_result(run)
    if problems := typos.problems(run.request.all_variables):
        raise RefusalError(" ".join(problems))

    # A step without a cluster checks the target of the next one that has one, because it may be the run's first.
    first_with_cluster = next((step for step in run.steps if step not in targets.STEPS_WITHOUT_CLUSTER), run.step)
    target = targets.find(run, first_with_cluster)
    _announce(run, target)
    if target.is_lab:
        run.memory.lab_platform, run.memory.lab_context = target.platform, target.context

    if run.step != "preflight":  # which first looks for the tools
        inputs.check(run, target)
    lab = _common(run, target) | STEPS[run.step](run, target)
    if run.step in _STEPS_THAT_CHANGE_ANY_NODES:
        run.memory.nodes = Nodes()
    return lab


def _outdate_result(run: Run) -> None:
    """A run that tests again can fail before it has collected logs. The previous verdict must not look like its own."""
    steps = set(run.steps)
    link = run.machine.latest_link
    if link.is_symlink() and (steps & {"deploy", "scenario"} or steps >= {"simulate", "collect_logs"}):
        run.outdated_files.append(link)
        run.memory.previous_logs = str(link.readlink())


def _require_packages(request: Request) -> None:
    """An Ansible that was installed with pipx or apt lacks them."""
    is_excused = request.step in _STEPS_WITHOUT_PACKAGES and not request.variables.get("lab_raft")
    if not is_excused and not all(map(find_spec, _PACKAGES)):
        raise MisdirectedError(
            f"This Ansible runs with {sys.executable}, which lacks the lab's packages. "
            f"Run `make .venv && source .venv/bin/activate` in {ROOT}, and try again."
        )


def _announce(run: Run, target: Target) -> None:
    """Print the run's first target, and then each new cluster or release."""
    announced = run.memory.announced_target
    without_cluster = {
        "simulate": "the simulators",
        "validate": f"the logs in {os.path.relpath(testing.logs_to_validate(run))}",
        "publish": f"the registry {run.settings.registry}",
        "tools": str(run.machine.tools_dir),
    }
    if run.step in without_cluster and announced:
        return

    description = without_cluster.get(run.step) or targets.describe(run, run.step, target)
    if not announced.endswith(description):
        run.notes.insert(0, f"Target: {description}")
        run.memory.announced_target = description


def _common(run: Run, target: Target) -> Lab:
    machine, settings = run.machine, run.settings
    return Lab(
        platform=target.platform,
        context=target.context,
        namespace=settings.namespace,
        release=settings.release,
        kubectl=targets.kubectl(run, target),
        helm=targets.helm(run, target),
        raftctl=RAFTCTL,
        nodes_selector=release.nodes_selector(run),
        release_options=targets.release_options(run, target),
        environment=machine.environment(f"{target.cluster or settings.cluster_name}-registry"),
        nodes=settings.nodes,
        raft=settings.raft and os.path.realpath(settings.raft),
        server=settings.server and os.path.realpath(settings.server),
        owner=labs.OWNER,
        root=str(ROOT),
        users_dir=str(Path.cwd()),
        build_dir=str(machine.build_dir),
        local_dir=str(machine.local_dir),
        chart_dir=str(machine.chart_dir),
        tools_dir=str(machine.tools_dir),
        logs_dir=str(machine.artifacts_dir / settings.run_id),
        latest_link=str(machine.latest_link),
        activation_command=commands.activation(machine.tools_dir),
        destroy_command=commands.destroy(run.changed_settings),
    )
