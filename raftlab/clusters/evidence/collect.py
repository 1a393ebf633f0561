"""Collect the logs and the state of a release, and describe them in evidence.json."""

import contextlib
import operator
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import click

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.clusters.evidence.allowed import allowed_finding
from raftlab.clusters.evidence.cluster_state import state_files
from raftlab.clusters.evidence.containers import is_client_hook, list_containers, runs_node
from raftlab.clusters.evidence.pod_survey import ask_nodes, with_diagnosis, without_pods
from raftlab.clusters.evidence.release_logs import ReleaseLogs
from raftlab.clusters.evidence.saving import save_files
from raftlab.clusters.evidence.settling import Settling
from raftlab.clusters.evidence.survey import after_any_election
from raftlab.clusters.kubernetes.diagnosis.finding import Finding
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError
from raftlab.clusters.kubernetes.objects import Object
from raftlab.clusters.kubernetes.pods import list_nodes, node_pods, own_objects, releases_in_cluster
from raftlab.clusters.kubernetes.release import Release
from raftlab.clusters.kubernetes.release_diagnosis import diagnose_nodes
from raftlab.verdict.explaining.remedy import PLAYBOOKS
from raftlab.verdict.parsers.evidence_file import Diagnosis, Manifest, Period, write_manifest
from raftlab.verdict.parsers.standing import Standing, working_leaders
from raftlab.verdict.reading.gather import CLUSTER_FOLDER, FAULTS_FOLDER
from raftlab.verdict.words import utc

PARALLEL_COMMANDS = 8
SELECT_RELEASE = "Select the release with -e kube_context=…, -e lab_namespace=… and -e lab_release=…"
_DIAGNOSIS_FILE = "diagnosis.txt"


def collect(
    release: Release,
    name: str,
    folder: Path,
    removed: Path,
    period: Period | None = None,
    cause: DeploymentError | None = None,
    *,
    wait_s: float = 0,
    show: Callable[[str], None] = click.echo,
) -> Manifest:
    """Fill `folder`. Raises RaftLabError if the release has no objects.

    `removed` has the lines that the lab has read earlier. `cause` has ended a wait for the release, or
    explains the problems in `period`. Pods that are starting or stopping get up to `wait_s`.
    """
    release = release.named(name)
    sets = list_nodes(release)
    selector = _select_objects(release, sets)

    settling = Settling(release, sets, selector, wait_s, show)
    standings = after_any_election(lambda: ask_nodes(release, settling.wait()))
    sets, pods, now = settling.sets, settling.pods, utc(settling.seen_s)

    kept = [] if period else _kept_folders(pods, removed)
    running = {node.node for node in standings if node.state == "running"}
    logs = ReleaseLogs(release, sets, kept, _down(release, sets, pods, standings), running)
    with_client = period is None and not _has_earlier_client(pods, sets)
    containers = logs.sources(list_containers(pods, with_client))

    (folder / CLUSTER_FOLDER).mkdir(parents=True, exist_ok=True)
    state = state_files(release, selector, [*pods, *sets])
    with ThreadPoolExecutor(PARALLEL_COMMANDS) as pool:
        diagnosis = pool.submit(_diagnose, release, [] if period or cause else sets)
        outputs = pool.map(logs.read, containers)
        for file_name, text in zip(state, pool.map(operator.call, state.values()), strict=True):
            (folder / CLUSTER_FOLDER / file_name).write_text(text, encoding="utf-8")

    findings = list(map(allowed_finding, cause.findings if cause else diagnosis.result()))
    standings = [with_diagnosis(release, node, findings) for node in standings]
    standings += [node for found in sets for node in without_pods(release, found, pods, standings, findings)]

    readable = {container: output for container, output in outputs if output}
    scenarios = [source / FAULTS_FOLDER for source in kept]
    manifest = Manifest(
        context=release.context,
        namespace=release.namespace,
        release=name,
        collected=now,
        files=save_files(readable, scenarios, folder, now),
        period=period,
        diagnosis=_save_diagnosis(release, findings if cause else _fatal(findings, standings), folder),
        standings=tuple(standings),
    )
    write_manifest(folder, manifest)
    return manifest


def _select_objects(release: Release, sets: list[Object]) -> str:
    """Return the kubectl option that selects the release's objects. Raises SettingsError if it has none."""
    nodes = [found["spec"]["template"] for found in sets] or node_pods(release)
    if not nodes:
        raise SettingsError(
            f"expected pods of the release {release.name} in namespace {release.namespace} of {release.context}, found "
            f"none. {_other_releases(release)}"
        )
    return own_objects(release, nodes[0])


def _other_releases(release: Release) -> str:
    """Say how to select a release that exists."""
    options = [f"`-e lab_namespace={space} -e lab_release={name}`" for space, name in releases_in_cluster(release)]
    if options:
        return f"To select a release that this cluster has, add {' or '.join(options)}."
    return f"{SELECT_RELEASE}, or install it with `ansible-playbook {PLAYBOOKS}/deploy.yml`."


def _down(release: Release, sets: list[Object], pods: list[Object], standings: list[Standing]) -> set[str]:
    """The nodes that have no running container, with or without a pod."""
    absent = [node for found in sets for node in without_pods(release, found, pods, standings)]
    return {node.node for node in (*standings, *absent) if node.state == "down"}


def _diagnose(release: Release, sets: list[Object]) -> list[Finding]:
    with contextlib.suppress(RaftLabError):  # the logs are useful even without a diagnosis
        return diagnose_nodes(release, sets[0]) if len(sets) == 1 else []
    return []


def _fatal(findings: list[Finding], standings: list[Standing]) -> list[Finding]:
    """The findings that keep the deployment from working. A working majority does not need the nodes that are down."""
    down = {f"pod/{node.node}" for node in standings if node.state == "down"}
    tolerated = down if working_leaders(standings) else set()
    return [found for found in findings if not found.may_heal and found.target not in tolerated]


def _save_diagnosis(release: Release, findings: list[Finding], folder: Path) -> Diagnosis | None:
    """Write why the deployment cannot work. The playbooks end with that explanation."""
    if not findings:
        return None

    saved = DeploymentError(release, findings)
    (folder / _DIAGNOSIS_FILE).write_text(f"{saved}\n", encoding="utf-8")
    return Diagnosis(summary=findings[0].sentence(), command=saved.command)


def _has_earlier_client(pods: list[Object], sets: list[Object]) -> bool:
    """Whether the client pod tested an earlier installation. As a hook, it survives `helm uninstall`."""
    ran = [pod["metadata"]["creationTimestamp"] for pod in pods if is_client_hook(pod)]
    return bool(ran) and any(ran[0] < nodes["metadata"]["creationTimestamp"] for nodes in sets)


def _kept_folders(pods: list[Object], removed: Path) -> list[Path]:
    """Return the directories below `removed` in which the lab keeps earlier evidence about these nodes.

    The lab files its evidence under the StatefulSet's UID, so that of an earlier installation is left out.
    """
    owners = {owner["uid"] for pod in filter(runs_node, pods) for owner in pod["metadata"].get("ownerReferences", ())}
    return [removed / owner for owner in owners]
