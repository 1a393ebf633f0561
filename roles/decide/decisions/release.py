"""What Helm and Kubernetes know about an existing release."""

import json
from typing import Any

from roles.decide.decisions import changes
from roles.decide.decisions.lab import StatefulSet
from roles.decide.decisions.request import RefusalError
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target, helm, kubectl
from roles.decide.decisions.values import Values


def installed(run: Run, target: Target) -> changes.Document:
    """Helm's record of the newest revision, or {}."""
    try:
        return dict(json.loads(run.machine.read(*helm(run, target), "status", run.settings.release, "--output=json")))
    except RefusalError as error:
        if "release: not found" in str(error):
            return {}
        raise


def differences(run: Run, target: Target, old: changes.Document, values: Values, options: list[str]) -> list[str]:
    """What an upgrade with these values would change. Raises RefusalError if the chart rejects it."""
    upgrade = ["upgrade", run.settings.release, str(run.machine.chart_dir), "--values=-", *options]
    dry_run = [*helm(run, target), *upgrade, "--dry-run=server", "--output=json"]
    new = json.loads(run.machine.read(*dry_run, text=json.dumps(values, default=str)))

    in_manifests = list(changes.describe_changes(old, new))
    return in_manifests or list(changes.describe_drift(run.machine, kubectl(run, target), new["manifest"]))


def require_kubernetes(target: Target) -> None:
    if target.platform == "local":
        raise RefusalError(
            "Expected a release on Kubernetes, found a lab with local processes. Use `raftctl` or site.yml for those, "
            "or select a context from `kubectl config get-contexts` with -e kube_context=NAME."
        )


def nodes_selector(run: Run) -> str:
    return f"app.kubernetes.io/instance={run.settings.release},app.kubernetes.io/component=server"


def find_nodes(run: Run, target: Target) -> StatefulSet | None:
    require_kubernetes(target)
    selector = f"--selector={nodes_selector(run)}"
    listed = run.machine.read(*kubectl(run, target), "get", "statefulset", selector, "--output=json")
    found = only_nodes(json.loads(listed)["items"])
    if not found:
        return None

    containers = found["spec"].get("template", {}).get("spec", {}).get("containers", [])
    image = next((container["image"] for container in containers if container["name"] == "raft"), "")
    name = found["metadata"]["name"]
    raftctl = [*kubectl(run, target), "exec", "--stdin", f"statefulset/{name}", "--container=raft", "--", "raftctl"]
    return StatefulSet(name=name, replicas=found["spec"]["replicas"], image=image, raftctl=raftctl)


def require_nodes(run: Run, target: Target) -> StatefulSet:
    if nodes := find_nodes(run, target):
        return nodes
    raise RefusalError(
        f"Expected the release {run.settings.release} in namespace {run.settings.namespace} of {target.context}, "
        "found none. Select it with -e kube_context=…, -e lab_namespace=… and -e lab_release=…."
    )


def only_nodes(sets: list[dict[str, Any]]) -> dict[str, Any]:
    """The nodes' StatefulSet, or {}. Other charts in the release may also have the component `server`."""
    found = [each for each in sets if "raft-zmq/replicas" in each["metadata"].get("annotations", {})]
    if len(found) > 1:
        names = ", ".join(each["metadata"]["name"] for each in found)
        raise RefusalError(f"Expected one Raft cluster in the release, found {names}. Use helm and raftctl for these.")
    return found[0] if found else {}
