"""The step `deploy`. By default, it replaces the nodes. With lab_converge, it changes them only if they differ."""

import hashlib
import json
import os
import sys

import yaml

from roles.decide.decisions import images, namespaces, release, site, teardown, tools, values
from roles.decide.decisions.changes import Document
from roles.decide.decisions.lab import Deployment, Lab, NamespaceNeeds
from roles.decide.decisions.machine import RAFTCTL
from roles.decide.decisions.request import Nodes, RefusalError
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target, known_nodes, place

_TESTING_STEPS = ("scenario", "collect_logs", "validate")
_CLIENT_ARGUMENTS = [
    "run",
    "--config=/etc/raft-client/client.yaml",
    "--history=/history/history.jsonl",
    "--kill-leader=raftctl fault $LEADER kill --for 1",  # the clients are running by the time raftctl has started
]


def deploy(run: Run, target: Target) -> Lab:
    lab = _local_nodes(run, target) if target.platform == "local" else _release(run, target)

    is_up_to_date = lab["deployment"]["is_up_to_date"]
    if not is_up_to_date:
        run.outdated_files.append(run.machine.pass_file)

    lab["valid_logs"] = ""
    if is_up_to_date and (passed_run := _passed_run(run)):
        lab["valid_logs"] = run.memory.previous_logs or passed_run
        _omit_the_tests(run)
    return lab


def _passed_run(run: Run) -> str:
    """The directory of the run in which the same nodes have passed, unless their code now fails in the simulator."""
    file, safety_tests = run.machine.pass_file, run.request.variables.get("simulate_result", {})
    if not file.exists() or safety_tests.get("violations") or safety_tests.get("missing"):
        return ""

    digest, _, folder = file.read_text(encoding="utf-8").strip().partition(" ")
    return folder if digest == run.memory.nodes.digest and (file.parent / folder).is_dir() else ""


def _omit_the_tests(run: Run) -> None:
    site.omit(run, _TESTING_STEPS)
    run.notes.append(
        "The nodes are up to date and have already passed the tests. "
        f"To test them again, add `--tags {','.join(_TESTING_STEPS)}`."
    )


def _digest(*parts: object) -> str:
    return hashlib.sha256(json.dumps(parts, sort_keys=True, default=str).encode()).hexdigest()


def chart_values(run: Run, target: Target) -> dict[str, object]:
    """In increasing precedence: the lab's values, the user's, and those that the lab requires."""
    own = {
        "replicas": run.settings.nodes,
        # The content of this tag never changes.
        "image": {
            "registry": target.registry_inside,
            "tag": images.tag(run, target),
            "pullPolicy": "IfNotPresent",
        },
        # For the fault scenario, and so that students can follow a write in the logs
        "raft": {"fault_injection": True, "log_level": "debug"},
        "client": {"args": _CLIENT_ARGUMENTS},
    }
    return values.merged(own, values.marked(run.changed_values), {"client": {"enabled": False, "name": "client"}})


def _release(run: Run, target: Target) -> Lab:
    settings = run.settings
    are_absent = known_nodes(run, target).are_absent
    is_kept = settings.converge and not are_absent

    deletions = teardown.Plan(run, target)
    namespace = namespaces.Namespace("created", is_claimed=True) if are_absent else namespaces.check_owner(run, target)
    if not (are_absent or is_kept):
        deletions.delete_release(namespace.origin)

    installed = release.installed(run, target) if is_kept else {}
    wanted = values.merged(values.set_with_helm(installed.get("config") or {}), chart_values(run, target))
    options = tools.helm_upgrade_options(run) if is_kept else []
    is_up_to_date = _is_up_to_date(run, target, installed, wanted, options)
    digest = _digest(place(run, target), images.content_hash([""], run.machine.chart_dir), wanted)
    run.memory.nodes = Nodes(place(run, target), digest, are_new=not is_kept)

    lab = Lab(
        teardown=deletions.finish(),
        namespace_needs=_namespace_needs(namespace, deletions),
        checkout=run.machine.checkout,
        deployment=Deployment(is_up_to_date=is_up_to_date, chart_values=wanted, helm_options=options),
    )
    if not is_up_to_date:
        verb = "install or upgrade" if is_kept else "install"
        run.changes.append(f"Would {verb} the release {settings.release} in namespace {settings.namespace}.")
    return lab


def _namespace_needs(namespace: namespaces.Namespace, deletions: teardown.Plan) -> NamespaceNeeds:
    if namespace.origin == "missing" or deletions.namespace:
        return "create"
    return "claim" if deletions.release or not namespace.is_claimed else "nothing"


def _is_up_to_date(run: Run, target: Target, installed: Document, wanted: values.Values, options: list[str]) -> bool:
    """The step `scenario` enables the client, which is no difference."""
    if not installed or installed["info"]["status"] != "deployed":
        return False

    has_client = values.by_path(installed.get("config") or {}).get("client.enabled", False)
    compared = values.merged(wanted, {"client": {"enabled": has_client}})
    return not release.differences(run, target, installed, compared, options)


def _local_nodes(run: Run, target: Target) -> Lab:
    machine = run.machine
    if not run.settings.converge:
        return replace_local_nodes(run, target)

    if not machine.has_local_nodes and (machine.local_dir / "client.yaml").exists():
        raise RefusalError(
            f"The nodes cannot be kept, because {machine.local_dir}/cluster.yaml is missing. Restore that file, or "
            "stop any running nodes with `kill` and run without lab_converge, which saves their data and replaces them."
        )
    nothing = teardown.Plan(run, target).finish()
    return Lab(teardown=nothing, deployment=_local_deployment(run, target, is_kept=machine.has_local_nodes))


def replace_local_nodes(run: Run, target: Target) -> Lab:
    deletions = teardown.Plan(run, target)
    deletions.delete_local_nodes()
    if deletions.local_nodes and run.settings.raft:  # `raftctl local up` checks it too, but then the old data is gone
        check_raft(run)
    return Lab(teardown=deletions.finish(), deployment=_local_deployment(run, target, is_kept=False))


def check_raft(run: Run) -> None:
    program = [sys.executable, "-m", "raftlab.learning.check_raft"]
    run.machine.read(*program, os.path.realpath(run.settings.raft))


def _local_deployment(run: Run, target: Target, is_kept: bool) -> Deployment:
    machine, nodes = run.machine, run.settings.nodes
    wanted = Deployment(log_level=values.local_log_level(run.changed_values), raft_hash=images.raft_hash(run))
    # It includes a hash of the sources. Other nodes are stopped after their tests, so nothing is compared with them.
    version = machine.read(*RAFTCTL, "--version").split()[-1] if run.settings.converge else ""

    wanted["is_up_to_date"] = is_kept and _are_running(run, wanted, version)
    digest = _digest(machine.local_dir, nodes, version, wanted["raft_hash"])
    run.memory.nodes = Nodes(place(run, target), digest, are_new=not is_kept)
    if not wanted["is_up_to_date"]:
        run.changes.append(f"Would start {nodes} nodes in {machine.local_dir}.")
    return wanted


def _are_running(run: Run, wanted: Deployment, version: str) -> bool:
    folder = run.machine.local_dir
    survey = run.machine.ask(*RAFTCTL, f"--config={folder}/client.yaml", "--timeout-s=3", "status", "--json").stdout
    versions = [node["status"]["version"] for node in json.loads(survey or "[]") if node["status"]]

    saved = yaml.safe_load((folder / "cluster.yaml").read_bytes()) or {}
    raft_file = folder / "own-raft"
    return (
        versions == [version] * run.settings.nodes
        and saved.get("settings", {}).get("log_level") == wanted["log_level"]
        and (raft_file.read_text(encoding="utf-8") if raft_file.exists() else "") == wanted["raft_hash"]
    )
