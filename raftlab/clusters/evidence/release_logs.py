"""Read the logs of a release's containers, and those of the nodes that have no container."""

from collections.abc import Iterable
from pathlib import Path

from raftlab.clusters.evidence.container_log import Output, read_outputs
from raftlab.clusters.evidence.containers import Container, former_container
from raftlab.clusters.evidence.journals import installed_at, read_journal, read_journal_from_volume
from raftlab.clusters.evidence.node_logs import read_saved
from raftlab.clusters.evidence.stretches import Stretch, ends_with_stop, merge
from raftlab.clusters.kubernetes.objects import Object, is_pod_of
from raftlab.clusters.kubernetes.release import Release


class ReleaseLogs:
    """Reads each log from all places that have lines of it.

    `kept` has the directories with the lines that the lab has read earlier. `down` names the nodes that do not run,
    and `running` those that have just responded.
    """

    def __init__(
        self, release: Release, sets: list[Object], kept: list[Path], down: set[str], running: set[str]
    ) -> None:
        self._release = release
        self._sets = sets
        self._saved = {path.stem: path for source in kept for path in source.glob("[!.]*.log")}
        self._down = down
        self._running = running

    def sources(self, containers: Iterable[Container]) -> list[Container]:
        """The containers to read. If a node has none that has run, its lines are those of its former pods."""
        current = [container for container in containers if container.role != "node" or container.has_run]
        covered = {container.pod for container in current if container.role == "node"}
        others = (self._saved.keys() | self._down) - covered
        return [*current, *map(former_container, sorted(others))]

    def read(self, container: Container) -> tuple[Container, list[Output]]:
        """Return the lines, and whose they are. Kubernetes may still list a container that has stopped and is gone."""
        if container.role != "node":
            return container, read_outputs(self._release, container, [])

        journal = self._read_journal(container)
        outputs = self._read_node(container, journal)
        may_be_gone = container.state != "deleted" and container.pod not in self._running
        if outputs and outputs[-1].error and may_be_gone:
            journal = journal or self._read_volume(container.pod)
            if journal and ends_with_stop(journal[-1]):
                container = former_container(container.pod)
                outputs = self._read_node(container, journal)
        return container, outputs

    def _read_node(self, node: Container, journal: list[Stretch]) -> list[Output]:
        saved = read_saved(self._saved[node.pod]) if node.pod in self._saved else []
        outputs = read_outputs(self._release, node, merge(saved, journal))

        may_have_run_since = node.state == "deleted" and node.pod in self._down and not journal
        if saved and may_have_run_since:
            outputs.append(Output(None, [], "the node has no container, and its journal cannot be read"))
        return outputs

    def _read_journal(self, node: Container) -> list[Stretch]:
        if node.state == "running":
            return read_journal(self._release, node.pod, max(map(installed_at, self._sets), default=""))
        return self._read_volume(node.pod) if node.pod in self._down else []

    def _read_volume(self, pod: str) -> list[Stretch]:
        owner = next((nodes for nodes in self._sets if is_pod_of(nodes, pod)), None)
        return read_journal_from_volume(self._release, owner, pod) if owner else []
