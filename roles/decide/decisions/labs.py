"""The labs on kind on this machine, and who owns a cluster.

Each checkout has its own lab. The first one has the plain name, the second one the suffix -2, and so on.
Labels on the container of a lab's registry store its checkout and its port.
"""

import os
import re
from typing import NamedTuple

from roles.decide.decisions.machine import Machine
from roles.decide.decisions.request import RefusalError

OWNER = "raft-zmq-lab"  # in the labels of the lab's cluster and namespaces

_MAX_LABS = 99
_COLUMNS = '{{.Names}}|{{.Label "io.x-k8s.kind.cluster"}}|{{.Label "raft-zmq.port"}}|{{.Label "raft-zmq.checkout"}}'
_OWNERS_LABEL = re.compile(rf"(?<![\w./-])managed-by={OWNER}(?![\w.-])")


class Container(NamedTuple):
    """Only a node of kind has a `cluster`. Only a lab's registry has a `port` and a `checkout`."""

    name: str  # for a registry, the name of its lab
    cluster: str = ""
    port: str = ""
    checkout: str = ""


def list_containers(machine: Machine) -> list[Container]:
    return [parse(line) for line in machine.read("docker", "ps", "--all", f"--format={_COLUMNS}").splitlines()]


def parse(line: str) -> Container:
    name, *labels = line.split("|", 3)
    return Container(name.removesuffix("-registry"), *labels)


def select_lab(containers: list[Container], checkout: str, first_name: str, first_port: int) -> tuple[str, str]:
    """The name and the registry port of this checkout's lab. A new lab gets the first ones that are unused."""
    names = [first_name] + [f"{first_name}-{number}" for number in range(2, _MAX_LABS + 1)]
    ports = [str(first_port + offset) for offset in range(_MAX_LABS)]

    for container in containers:
        if container.checkout == checkout and container.name in names:
            return container.name, container.port

    used_names = {container.name for container in containers} | {container.cluster for container in containers}
    used_ports = {container.port for container in containers}
    name = next(name for name in names if name not in used_names)
    return name, next(port for port in ports if port not in used_ports)


def has_cluster(containers: list[Container], name: str) -> bool:
    return any(container.cluster == name for container in containers)


def lacks_registry(containers: list[Container], name: str) -> bool:
    """Whether a kind cluster has this name, but belongs to no lab."""
    return has_cluster(containers, name) and not any(container.name == name for container in containers)


def abandoned_labs(containers: list[Container]) -> list[str]:
    """The labs whose checkout this user cannot see, each as "name (checkout)". It may be moved, or only private."""
    labs = [container for container in containers if container.checkout]
    # Path.is_dir raises an error inside another user's private directory.
    return [f"{lab.name} ({lab.checkout})" for lab in labs if not os.path.isdir(lab.checkout)]  # noqa: PTH112


def nodes_of_own_cluster(machine: Machine, name: str) -> dict[str, str]:
    """Docker's state of each node; none if there is no such cluster. Raises RefusalError unless it is the lab's.

    kind writes the nodes' labels to a file that is readable on a stopped node too. Without it, the owner is unknown.
    """
    by_label = f"--filter=label=io.x-k8s.kind.cluster={name}"
    lines = machine.read("docker", "ps", "--all", by_label, "--format={{.Names}} {{.State}}").splitlines()
    if not lines:
        return {}

    if not _OWNERS_LABEL.search(machine.ask("docker", "cp", f"{name}-control-plane:/kind/kubeadm.conf", "-").stdout):
        raise RefusalError(
            f"kind cluster {name}: it already exists but does not belong to the lab, so it was left unchanged. "
            f"Choose another lab_cluster_name, or remove the cluster with `kind delete cluster --name {name}`."
        )
    return dict(line.split() for line in lines)
