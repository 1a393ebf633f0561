"""Change the keys of a running cluster."""

from tests.support.running_cluster import RunningCluster
from tests.support.waiting import wait_until


def replace(cluster: RunningCluster, name: str, text: str) -> None:
    """Change a file of the keys folder in one step, so that no node reads a part of it."""
    aside = cluster.directory / name
    aside.write_text(text)
    aside.rename(cluster.directory / "keys" / name)


def write(cluster: RunningCluster, name: str, text: str) -> None:
    """Change a file of the keys folder, and wait until every node has read it."""
    before = {node: changes(cluster, node) for node in cluster.names}
    replace(cluster, name, text)
    wait_until(lambda: all(changes(cluster, node) > before[node] for node in cluster.names), f"{name} to be read")


def changes(cluster: RunningCluster, node: str) -> int:
    return sum("keys have changed" in event["text"] for event in cluster.events(node, "message"))
