"""Read the logs of a release's containers, and those of the nodes that have no container."""

from collections.abc import Iterable
from pathlib import Path

from raftlab.evidence.container_log import Output, read_outputs
from raftlab.evidence.containers import Container, former_container
from raftlab.evidence.journals import installed_at, read_journal, read_journal_from_volume
from raftlab.evidence.node_logs import read_saved
from raftlab.evidence.stretches import Stretch, merge
from raftlab.remote.kubernetes.objects import Object, is_pod_of
from raftlab.remote.kubernetes.release import Release


class ReleaseLogs:
    """Reads each log from all places that have lines of it.

    `kept` has the directories with the lines that the lab has read earlier. `down` names the nodes that do not run.
    """

    def __init__(self, release: Release, sets: list[Object], kept: list[Path], down: set[str]) -> None:
        self._release = release
        self._sets = sets
        self._saved = {path.stem: path for source in kept for path in source.glob("[!.]*.log")}
        self._down = down

    def sources(self, containers: Iterable[Container]) -> list[Container]:
        """The containers to read. If a node has none that has run, its lines are those of its former pods."""
        current = [container for container in containers if container.role != "node" or container.has_run]
        covered = {container.pod for container in current if container.role == "node"}
        others = (self._saved.keys() | self._down) - covered
        return [*current, *map(former_container, sorted(others))]

    def read(self, container: Container) -> list[Output]:
        if container.role != "node":
            return read_outputs(self._release, container, [])

        saved = read_saved(self._saved[container.pod]) if container.pod in self._saved else []
        return read_outputs(self._release, container, merge(saved, self._read_journal(container)))

    def _read_journal(self, node: Container) -> list[Stretch]:
        owner = next((nodes for nodes in self._sets if is_pod_of(nodes, node.pod)), None)
        if node.state == "running":
            return read_journal(self._release, node.pod, installed_at(owner) if owner else "")
        return read_journal_from_volume(self._release, owner, node.pod) if owner and node.pod in self._down else []
