"""The steps that create and remove the lab's kind cluster."""

import re

from roles.decide.decisions import images, labs, namespaces, teardown
from roles.decide.decisions.lab import Cluster, Lab
from roles.decide.decisions.request import Nodes, RefusalError
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target, place

_KUBERNETES_NAMESPACES = ("default", "kube-node-lease", "kube-public", "kube-system", "local-path-storage")


def create(run: Run, target: Target) -> Lab:
    """With lab_converge, an existing cluster is kept. Otherwise, it is replaced."""
    if target.platform != "kind":
        return run.skip(f"The {target.platform} platform does not need a kind cluster.")

    nodes = labs.nodes_of_own_cluster(run.machine, target.cluster)
    is_new = not (nodes and run.settings.converge)
    registry = images.plan_registry(run, target)
    deletions = teardown.Plan(run, target)
    idle_nodes = {}

    if is_new:
        _check_namespace_name(run.settings.namespace)
        run.memory.nodes = Nodes(place(run, target), are_absent=True)
        if nodes:
            deletions.delete_kind_cluster(nodes)
    else:
        _check_size(run, target, len(nodes) - 1)
        idle_nodes = {
            node: "unpause" if state == "paused" else "start" for node, state in nodes.items() if state != "running"
        }

    lab = Lab(
        registry=registry,
        teardown=deletions.finish(),
        cluster=Cluster(
            name=target.cluster, workers=run.settings.cluster_workers, is_new=is_new, idle_nodes=idle_nodes
        ),
        namespace_needs="create" if is_new else "nothing",
        checkout=run.machine.checkout,
    )
    if is_new or idle_nodes:
        run.changes.append(f"Would {'create' if is_new else 'resume'} the kind cluster {target.cluster}.")
    return lab


def _check_namespace_name(name: str) -> None:
    if not re.fullmatch("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", name) or name in _KUBERNETES_NAMESPACES:
        raise RefusalError(
            "lab_namespace: expected up to 63 lowercase letters, digits and '-', and none of "
            f"{', '.join(_KUBERNETES_NAMESPACES)}, found '{name}'."
        )


def _check_size(run: Run, target: Target, workers: int) -> None:
    if workers != run.settings.cluster_workers:
        raise RefusalError(
            f"kind cannot resize a cluster: {target.cluster} has {workers} workers, but lab_cluster_workers is "
            f"{run.settings.cluster_workers}. Change the setting, or run without lab_converge, which deletes the data."
        )


def destroy(run: Run, target: Target) -> Lab:
    """A lab on this machine outlives the removal of one on another cluster."""
    if run.settings.platform == "auto" and target.platform == "local" and run.machine.kind_file.exists():
        raise RefusalError(
            "The lab is a kind cluster, which cannot be removed without Docker. "
            "Make `docker version` work, then try again."
        )

    deletions = teardown.Plan(run, target)
    if target.platform == "kubernetes":
        deletions.delete_release(namespaces.check_owner(run, target).origin)
    else:
        deletions.delete_local_nodes()
    registries = []
    if target.platform == "kind":
        registries = [
            f"{each.name}-registry" for each in run.containers if each.checkout and each.name == target.cluster
        ]
        _name_abandoned_labs(run)
        if nodes := labs.nodes_of_own_cluster(run.machine, target.cluster):
            deletions.delete_kind_cluster(nodes)

    lab = Lab(teardown=deletions.finish(), image_registry=target.registry, registries=registries)
    run.changes.append(f"Would remove the lab's generated files and images on {target.platform}.")
    run.memory.nodes, run.memory.pushed_to = Nodes(), ""
    return lab


def _name_abandoned_labs(run: Run) -> None:
    if abandoned := labs.abandoned_labs(run.containers):
        run.notes.append(
            f"These labs belong to directories that you cannot see: {', '.join(abandoned)}. They may belong to another "
            "user. If you moved or deleted a lab's directory, remove the lab with `kind delete cluster --name LAB` and "
            "`docker rm --force --volumes LAB-registry`."
        )
