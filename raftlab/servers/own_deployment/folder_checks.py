"""Everything about a user's folder that can be checked without a cluster."""

from pathlib import Path
from typing import NamedTuple

from raftlab.clusters.kubernetes.objects import name_of
from raftlab.servers.manifests.inspection import count_nodes, find_nodes, namespace_of
from raftlab.servers.manifests.rendering import RenderedManifest, objects_of, render_all
from raftlab.servers.pods.client_files import client_files
from raftlab.servers.pods.kind_cluster import parse_reference
from raftlab.servers.pods.lab_pods import require_linux
from raftlab.servers.server_yaml.reading import read_running
from raftlab.servers.server_yaml.server_format import RunningServer


class FolderContents(NamedTuple):
    """What a folder would deploy."""

    server: RunningServer
    manifests: list[RenderedManifest]
    nodes: int


def read_deployment(file: Path) -> FolderContents:
    """Read a server file with `manifests`, and the files that it names. Raises SettingsError."""
    server = read_running(file)
    manifests = render_all(server, file.parent)

    objects = objects_of(manifests)
    workloads = find_nodes(objects, server.pods)
    nodes = count_nodes(workloads)
    namespace_of(objects, server.namespace)
    for found in workloads:
        if found["kind"] == "Deployment":  # which gives its node its name
            server.port_of(name_of(found))

    for name in server.images:
        parse_reference(name)
    client_files(server, file.parent)
    require_linux()
    return FolderContents(server, manifests, nodes)
