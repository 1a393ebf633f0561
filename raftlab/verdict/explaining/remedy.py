"""The commands that resolve an inconclusive verdict."""

import os
import shlex
from pathlib import Path

from raftlab.verdict.explaining.ending import active_faults
from raftlab.verdict.facts import Run
from raftlab.verdict.parsers.evidence_file import Manifest
from raftlab.verdict.verdict import Ending, Remedy

_IN_CHECKOUT = Path(__file__).parents[3] / "playbooks"
# An installed package has no playbooks beside it, and runs in the lab's directory.
PLAYBOOKS = shlex.quote(os.path.relpath(_IN_CHECKOUT)) if (_IN_CHECKOUT / "check.yml").exists() else "playbooks"
CHECK = f"ansible-playbook {PLAYBOOKS}/check.yml"
COLLECT = f"ansible-playbook {PLAYBOOKS}/collect_logs.yml {PLAYBOOKS}/validate.yml"


def check_command(context: str, namespace: str, release: str, playbooks: str = CHECK) -> str:
    settings = {"kube_context": context, "lab_namespace": namespace, "lab_release": release}
    # Ansible splits each setting again after the shell has, so a value with spaces needs two levels of quotes.
    options = [shlex.quote(f"{name}={shlex.quote(value)}") for name, value in settings.items()]
    return " -e ".join([playbooks, *options])


def remedies(run: Run, ending: Ending | None, *, lines_may_return: bool) -> tuple[Remedy, ...]:
    """The shortest way to a verdict. With `lines_may_return`, the missing lines are only out of reach for now."""
    repeat = run.request.command or run.repeat  # without a violation, the data is not damaged
    misses_situations = run.fault_scenario and run.fault_scenario.missed  # new logs would not test them
    is_down = ending and ending.state == "down"
    is_local_lab = run.manifest and run.manifest.directory  # it stops its nodes after the collection
    needs_new_run = misses_situations or (is_down and is_local_lab)

    if run.manifest and not (needs_new_run and repeat):
        if is_down:
            return (*_for_outage(run, run.manifest), Remedy("Then check again", _repeat_check(run.manifest)))
        if run.altered_files:
            return (Remedy("Restore the files, or collect them again", _repeat_check(run.manifest)),)
        if not run.manifest.directory and lines_may_return and not run.period:
            return _for_unread_lines(run.manifest)
        if not run.manifest.directory:
            return _for_release(run.manifest, repeat)
    if repeat:
        return (Remedy("Repeat the run", repeat),)

    if is_down:
        return (Remedy("Once a majority works, save the logs again and check them", "raftlab verify DIR"),)

    again = Remedy("Add the missing evidence to the directory, and check it again", "raftlab verify DIR")
    if not run.logs:
        return (again,)
    return again, Remedy("Or check a Helm release with new evidence", CHECK)


def _for_outage(run: Run, manifest: Manifest) -> list[Remedy]:
    """The commands that bring the cluster back, or else the one that says what it lacks."""
    running = [node.node for node in manifest.standings if node.state == "running"]
    faulty = dict.fromkeys(node for fault in active_faults(run) for node in fault.nodes if node in running)

    found = _for_nodes(manifest)
    for node in faulty:
        found.append(Remedy(f"Clear the faults of {node}", _raftctl(manifest, node, "fault", node, "clear")))
    return found or _for_repair(manifest)


def _for_nodes(manifest: Manifest) -> list[Remedy]:
    """The commands for the nodes that do not run, and for a deployment that cannot work."""
    purposes = {command: purpose for purpose, command in (node.fix for node in manifest.standings if node.fix)}
    if manifest.diagnosis:
        purposes.setdefault(manifest.diagnosis.command, "Look at the deployment")
    return [Remedy(purpose, command) for command, purpose in purposes.items()]


def _for_repair(manifest: Manifest) -> list[Remedy]:
    """The command that shows the nodes' status, in a pod that the collector could reach.

    Kubernetes also lists the containers of a stopped machine as running.
    """
    responding = [node.node for node in manifest.standings if node.state == "running"]
    running = [file for file in manifest.files if file.role == "node" and file.state == "running"]
    readable = [file.pod for file in running if not (file.runs and file.runs[-1].error)]

    pods = responding or readable
    return [Remedy("Find out which nodes need repair, and how", _raftctl(manifest, pod, "status")) for pod in pods[:1]]


def _raftctl(manifest: Manifest, node: str, *arguments: str) -> str:
    if manifest.directory:
        return shlex.join(["raftctl", f"--config={manifest.directory}/client.yaml", *arguments])
    return _kubectl(manifest, "exec", node, "--", "raftctl", *arguments)


def _kubectl(manifest: Manifest, *arguments: str) -> str:
    return shlex.join(["kubectl", f"--context={manifest.context}", f"--namespace={manifest.namespace}", *arguments])


def _repeat_check(manifest: Manifest) -> str:
    if manifest.directory:
        return f"{COLLECT} -e lab_platform=local"
    return check_command(manifest.context, manifest.namespace, manifest.release, CHECK if manifest.period else COLLECT)


def _for_unread_lines(manifest: Manifest) -> tuple[Remedy, ...]:
    release = manifest.context, manifest.namespace, manifest.release
    look = Remedy("Find out which pod or machine is away", _kubectl(manifest, "get", "pods,nodes", "--output=wide"))
    return (
        *(_for_nodes(manifest) or [look]),
        Remedy("Once all pods can start, collect the logs again", check_command(*release, COLLECT)),
        Remedy("If lines are still missing then, check with new evidence", check_command(*release)),
    )


def _for_release(manifest: Manifest, repeat: str) -> tuple[Remedy, ...]:
    down = any(node.state == "down" for node in manifest.standings)
    found = _for_nodes(manifest)
    if not down and manifest.period and not _all_responded(manifest):
        found += _for_repair(manifest)

    release = manifest.context, manifest.namespace, manifest.release
    found.append(Remedy("Check the release with new evidence", check_command(*release)))
    if repeat and not manifest.period:
        found.append(Remedy("Or repeat the whole run, which deletes the lab's data unless it converges", repeat))
    return tuple(found)


def _all_responded(manifest: Manifest) -> bool:
    assert manifest.period is not None
    responded = {seen.node for seen in manifest.period.observations}
    return bool(responded) and responded >= set(manifest.period.members)
