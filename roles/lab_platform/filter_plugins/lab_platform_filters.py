"""The labs on this machine, from the lines that `docker ps` prints in tasks/main.yml."""

import os
from typing import NamedTuple, TypedDict

MAX_LABS = 99
_CHARTS_REGISTRY = "localhost:5001"  # valid in every lab cluster


class Container(NamedTuple):
    """Only a node of kind has a `cluster`. Only a lab's registry has a `port` and a `checkout`."""

    name: str  # for a registry, the name of its lab
    cluster: str = ""
    port: str = ""
    checkout: str = ""


class Addresses(TypedDict):
    """Where the lab's cluster and its registry are."""

    context: str
    registry: str  # from this machine
    registry_inside: str  # from the pods


def _parse(line: str) -> Container:
    name, *labels = line.split("|", 3)
    return Container(name.removesuffix("-registry"), *labels)


def select_lab(lines: list[str], checkout: str, first_name: str, first_port: int | str) -> dict[str, str]:
    """The name and the registry port of this checkout's lab. A new lab gets the first ones that are unused."""
    containers = [_parse(line) for line in lines]
    names = [first_name] + [f"{first_name}-{number}" for number in range(2, MAX_LABS + 1)]
    ports = [str(int(first_port) + offset) for offset in range(MAX_LABS)]

    for container in containers:
        if container.checkout == checkout and container.name in names:
            return {"name": container.name, "port": container.port}

    used_names = {container.name for container in containers} | {container.cluster for container in containers}
    used_ports = {container.port for container in containers}
    return {
        "name": next(name for name in names if name not in used_names),
        "port": next(port for port in ports if port not in used_ports),
    }


def addresses(platform: str, *, cluster: str, port: str, kube_context: str, kube_registry: str) -> Addresses:
    """Local nodes have none."""
    if platform == "kind":
        return Addresses(context=f"kind-{cluster}", registry=f"localhost:{port}", registry_inside=_CHARTS_REGISTRY)
    if platform == "kubernetes":
        return Addresses(context=kube_context, registry=kube_registry, registry_inside=kube_registry)
    return Addresses(context="", registry="", registry_inside="")


def has_cluster(lines: list[str], name: str) -> bool:
    return any(_parse(line).cluster == name for line in lines)


def lacks_registry(lines: list[str], name: str) -> bool:
    """Whether a kind cluster has this name, but belongs to no lab."""
    return has_cluster(lines, name) and not any(_parse(line).name == name for line in lines)


def abandoned_labs(lines: list[str]) -> list[str]:
    """The labs whose checkout this user cannot see, each as "name (checkout)"."""
    labs = [container for container in map(_parse, lines) if container.checkout]
    # Path.is_dir raises an error inside another user's private directory.
    return [f"{lab.name} ({lab.checkout})" for lab in labs if not os.path.isdir(lab.checkout)]  # noqa: PTH112


class FilterModule:
    """Ansible loads these filters with the role."""

    def filters(self) -> dict[str, object]:
        return {
            "lab_platform_select_lab": select_lab,
            "lab_platform_addresses": addresses,
            "lab_platform_has_cluster": has_cluster,
            "lab_platform_lacks_registry": lacks_registry,
            "lab_platform_abandoned_labs": abandoned_labs,
        }
