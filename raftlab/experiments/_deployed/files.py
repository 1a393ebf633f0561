"""Everything about a user's folder that can be checked without a cluster."""

from pathlib import Path
from typing import NamedTuple

from raft_zmq.errors import SettingsError
from raftlab.foreign._client_files import client_files
from raftlab.foreign._manifests import field_of, find_nodes, namespace_of, read_manifests
from raftlab.foreign._own_cluster import parse_reference
from raftlab.foreign.contract import RunningServer
from raftlab.foreign.file import read_running
from raftlab.foreign.guests import _require_linux

NODES = range(3, 10)  # fewer cannot lose one


class Deployment(NamedTuple):
    server: RunningServer
    manifests: list[Path]
    nodes: int


def read_deployment(file: Path) -> Deployment:
    """Read a server file with `manifests`, and the files that it names. Raises SettingsError."""
    server = read_running(file)
    manifests = [file.parent / name for name in server.manifests]

    objects = read_manifests(manifests)
    nodes = _checked_count(field_of(find_nodes(objects, server.pods), "spec", "replicas"))
    namespace_of(objects)

    for name in server.images:
        parse_reference(name)
    client_files(server, file.parent)
    _require_linux()
    return Deployment(server, manifests, nodes)


def _checked_count(replicas: int | None) -> int:
    count = 1 if replicas is None else replicas  # Kubernetes' default
    if count not in NODES:
        raise SettingsError(
            f"spec.replicas of the StatefulSet: expected {NODES[0]} to {NODES[-1]}, found {count!r}. The lab "
            "deletes a node, and the others must still be a majority."
        )
    return int(count)
