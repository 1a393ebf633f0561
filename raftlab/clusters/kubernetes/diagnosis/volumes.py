"""Data that is not on a persistent volume."""

from collections.abc import Iterator
from pathlib import PurePosixPath

from raftlab.clusters.kubernetes.diagnosis.finding import CERTAIN, Finding, target_of
from raftlab.clusters.kubernetes.diagnosis.objects import Objects
from raftlab.clusters.kubernetes.objects import Object, containers_of, name_of

DELETED_WITH_THE_POD = ("emptyDir", "ephemeral")
NO_VOLUME = "The nodes have no persistent volume, so a deleted pod loses its data."


def data_without_a_volume(objects: Objects) -> Iterator[Finding]:
    for nodes in objects.node_owners() if objects.data_dir else ():
        mounts = [mount for each in containers_of(nodes["spec"]["template"]) for mount in each.get("volumeMounts", ())]
        if finding := _not_persistent(nodes, mounts, objects.data_dir):
            yield finding


def _not_persistent(nodes: Object, mounts: list[Object], data_dir: str) -> Finding | None:
    claims = [name_of(claim) for claim in nodes["spec"].get("volumeClaimTemplates", ())]
    volumes = {volume["name"]: volume for volume in nodes["spec"]["template"]["spec"].get("volumes", ())}

    above = [mount for mount in mounts if PurePosixPath(data_dir).is_relative_to(mount["mountPath"])]
    used = max(above, key=lambda mount: len(mount["mountPath"]))["name"] if above else ""
    kind = next((kind for kind in DELETED_WITH_THE_POD if kind in volumes.get(used, ())), "")
    if used in claims or (used and not kind):
        return None

    found = f"is on the {kind} volume {used}" if used else "is not on any volume"
    elsewhere = [f"{mount['name']} is mounted at {mount['mountPath']}" for mount in mounts if mount["name"] in claims]
    return Finding(
        problem=NO_VOLUME,
        target=target_of(nodes),
        field="spec.template.spec.containers[].volumeMounts" if claims else "spec.volumeClaimTemplates",
        evidence="; the claim ".join([f"The data directory {data_dir} {found}", *elsewhere]),
        fix=(
            f"Mount the claim {claims[0]} at {data_dir}, or at a directory above it."
            if claims
            else f"Add a claim template, and mount it at {data_dir} or above. Kubernetes cannot add one to an existing "
            "StatefulSet, so install it again."
        ),
        timeout_s=CERTAIN,
    )
