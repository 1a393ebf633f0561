"""The files of a local cluster: `cluster.yaml`, `client.yaml` and the settings of each node."""

import itertools
import shlex
from collections.abc import Collection, Iterable, Sequence
from pathlib import Path

import msgspec
import yaml

from raft_zmq.client import config
from raft_zmq.errors import SettingsError
from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import ClientKeys, ClientRole
from raft_zmq.local.ports import HOST, free_ports
from raft_zmq.own_files import make_directory, replacing
from raft_zmq.yaml_file import read_yaml

type Setting = str | int | float | bool

CLUSTER_ID = "local"
ADMIN = "admin"  # the client of client.yaml, until it is revoked


class LocalNode(msgspec.Struct):
    """One node and its ports."""

    node_id: str
    client_port: int
    peer_port: int
    http_port: int
    joins: bool = False


class LocalCluster(msgspec.Struct):
    """The contents of cluster.yaml."""

    nodes: list[LocalNode]
    settings: dict[str, Setting] = {}
    settings_of: dict[str, dict[str, Setting]] = {}  # per-node settings, by ID
    bootstrapped: bool = False

    def node(self, node_id: str) -> LocalNode:
        """Return the node with this ID; raises SettingsError if there is none."""
        for node in self.nodes:
            if node.node_id == node_id:
                return node
        names = ", ".join(node.node_id for node in self.nodes)
        raise SettingsError(f"Unknown node {node_id!r}. The nodes are {names}.")


def numbered(count: int) -> list[str]:
    """Return default node IDs: n1, n2, …"""
    return [f"n{number}" for number in range(1, count + 1)]


def new_nodes(names: Sequence[str], others: Iterable[LocalNode] = ()) -> list[LocalNode]:
    """Choose free ports for new nodes, avoiding those of the cluster's other nodes."""
    taken = {port for node in others for port in (node.client_port, node.peer_port, node.http_port)}
    ports = free_ports(3 * len(names), taken)
    return [LocalNode(name, ports.pop(), ports.pop(), ports.pop()) for name in names]


def create(directory: Path, names: Sequence[str]) -> LocalCluster:
    """Write the files of a new cluster. Raises SettingsError if that would overwrite existing files."""
    try:
        make_directory(directory)
    except OSError as error:
        raise SettingsError(
            f"Cannot create the directory {directory}: {error.strerror}. Choose another one."
        ) from error
    for file in (directory / "client.yaml", *(directory / f"{name}.yaml" for name in names)):
        if file.exists():
            raise SettingsError(f"The new cluster would overwrite {file}. Choose another directory.")
    cluster = LocalCluster(new_nodes(names))
    save(directory, cluster)
    return cluster


def create_keys(directory: Path, revoked: Collection[str] = ()) -> None:
    """Create the keys directory, or upgrade one from an older version. Its admin gets a name that is not `revoked`."""
    keys = directory / "keys"
    if not keys.exists() or key_folder.is_outdated(keys):
        names = itertools.chain([ADMIN], (f"{ADMIN}-{number}" for number in itertools.count(2)))
        key_folder.generate(keys, {next(name for name in names if name not in revoked): ClientRole.ADMIN})


def load(directory: Path) -> LocalCluster:
    """Read cluster.yaml. Raises SettingsError."""
    path = directory / "cluster.yaml"
    if not path.exists():
        command = f"raftctl local up --dir {shlex.quote(str(directory))}"
        raise SettingsError(f"{directory} contains no cluster. Create one with `{command}`.")
    fix = "Restore the file, or create a new cluster in another directory."
    cluster: LocalCluster = read_yaml(path, LocalCluster, "The list of nodes", fix)
    return cluster


def save(directory: Path, cluster: LocalCluster) -> None:
    _write(directory / "cluster.yaml", yaml.safe_dump(msgspec.to_builtins(cluster), sort_keys=False))


def write_client_config(directory: Path, cluster: LocalCluster) -> None:
    """Write client.yaml with the addresses of all nodes and admin keys."""
    encrypted = cluster.settings.get("auth") != "none"
    client = config.ClientConfig(
        cluster_id=CLUSTER_ID,
        endpoints=tuple(config.Endpoint(node.node_id, f"{HOST}:{node.client_port}") for node in cluster.nodes),
        keys=_admin_keys(directory / "keys") if encrypted else None,
    )
    _write(directory / "client.yaml", config.to_yaml(client), mode=0o600)


def _admin_keys(keys: Path) -> ClientKeys:
    """Return the keys of ADMIN, or else those of the first client with the admin role."""
    admins = [name for name, record in key_folder.read_clients(keys).items() if record.role is ClientRole.ADMIN]
    return key_folder.load_client_keys(keys, admins[0] if admins and ADMIN not in admins else ADMIN)


def write_node_settings(directory: Path, cluster: LocalCluster, node: LocalNode) -> Path:
    """Write the settings file of a node, with absolute paths, and return its path."""
    directory = directory.resolve()
    initial = [member for member in cluster.nodes if not member.joins]
    settings = {
        "node_id": node.node_id,
        "cluster_id": CLUSTER_ID,
        "members": ",".join(f"{m.node_id}={HOST}:{m.peer_port}:{m.client_port}" for m in initial),
        "data_dir": str(directory / node.node_id),
        "bind_host": HOST,
        "client_port": node.client_port,
        "peer_port": node.peer_port,
        "http_port": node.http_port,
        "keys_dir": str(directory / "keys"),
        **cluster.settings,
        **cluster.settings_of.get(node.node_id, {}),
    }
    path = directory / f"{node.node_id}.yaml"
    _write(path, yaml.safe_dump(settings, sort_keys=False))
    return path


def _write(path: Path, text: str, mode: int = 0o644) -> None:
    with replacing(path, mode) as new:
        new.write_text(text, encoding="utf-8")
