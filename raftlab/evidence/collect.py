"""Collect the logs and the state of a release, and describe them in evidence.json."""

import json
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.checker.gather import FAULTS_FOLDER
from raftlab.checker.manifest import LogFile, Manifest, Period, write_manifest
from raftlab.checker.words import utc
from raftlab.evidence.container_log import capture, save_log
from raftlab.evidence.containers import (
    CLUSTER_FOLDER,
    NODE_CONTAINER,
    Container,
    is_client_hook,
    list_containers,
    runs_node,
)
from raftlab.remote.pods import Object
from raftlab.remote.release import Release

PARALLEL_COMMANDS = 8
SELECT_RELEASE = "Select the release with -e kube_context=…, -e lab_namespace=… and -e lab_release=…"


def list_objects(release: Release, name: str, kind: str) -> list[Object]:
    listed = release.kubectl("get", kind, f"--selector=app.kubernetes.io/instance={name}", "--output=json")
    return list(json.loads(listed)["items"])


def collect(release: Release, name: str, folder: Path, removed: Path, period: Period | None = None) -> Manifest:
    """Fill `folder`. `removed` has the logs of pods that the lab deleted. Raises RaftLabError if there are no pods."""
    now = utc(time.time())
    pods = list_objects(release, name, "pods")
    if not pods:
        raise SettingsError(
            f"expected pods of the release {name} in namespace {release.namespace} of {release.context}, found "
            f"none. {SELECT_RELEASE}, or install it with `ansible-playbook playbooks/deploy.yml`."
        )

    kept = [] if period else _kept_folders(pods, removed)
    saved = {path.name: path for source in kept for path in source.glob("*.log")}
    with_client = period is None and not _has_earlier_client(release, name, pods)
    containers = list(list_containers(pods, with_client))
    for path in sorted(saved.keys() - {container.path for container in containers}):
        containers.append(Container(saved[path].stem, NODE_CONTAINER, "node", path, "deleted"))

    def save(container: Container) -> LogFile:
        return save_log(release, container, saved.get(container.path), folder, now)

    (folder / CLUSTER_FOLDER).mkdir(parents=True, exist_ok=True)
    for source in kept:
        for file in source.glob(f"{FAULTS_FOLDER}/*"):
            shutil.copy(file, folder)

    commands = _state_commands(release, name)
    with ThreadPoolExecutor(PARALLEL_COMMANDS) as pool:
        files = pool.map(save, containers)
        for file_name, text in zip(commands, pool.map(_output_or_error, commands.values()), strict=True):
            (folder / CLUSTER_FOLDER / file_name).write_text(text, encoding="utf-8")

    manifest = Manifest(
        context=release.context,
        namespace=release.namespace,
        release=name,
        collected=now,
        files=tuple(files),
        period=period,
    )
    write_manifest(folder, manifest)
    return manifest


def _has_earlier_client(release: Release, name: str, pods: list[Object]) -> bool:
    """Whether the client pod tested an earlier installation. As a hook, it survives `helm uninstall`."""
    clients = [pod for pod in pods if is_client_hook(pod)]
    if not clients:
        return False

    ran = clients[0]["metadata"]["creationTimestamp"]
    sets = (found for found in list_objects(release, name, "statefulsets") if runs_node(found["spec"]["template"]))
    return any(ran < found["metadata"]["creationTimestamp"] for found in sets)


def _kept_folders(pods: list[Object], removed: Path) -> list[Path]:
    """The lab files its evidence under the StatefulSet's UID, so that of an earlier installation is left out."""
    owners = {owner["uid"] for pod in filter(runs_node, pods) for owner in pod["metadata"].get("ownerReferences", ())}
    return [removed / owner for owner in owners]


def _state_commands(release: Release, name: str) -> dict[str, list[str]]:
    helm = ["helm", f"--kube-context={release.context}", f"--namespace={release.namespace}"]
    return {
        "describe.txt": [*release.command, "describe", "statefulsets,pods,services,pvc,poddisruptionbudgets"],
        "events.txt": [*release.command, "get", "events", "--sort-by=.lastTimestamp"],
        "nodes.txt": [*release.command, "get", "nodes", "--output=wide"],
        "versions.yaml": [*release.command, "version", "--output=yaml"],
        "values.yaml": [*helm, "get", "values", "--all", name],
        "versions-helm.txt": ["helm", "version"],
    }


def _output_or_error(command: list[str]) -> str:
    try:
        return "".join(capture(command))
    except SettingsError as error:  # the logs are useful even without Helm
        return str(error)
