"""The diagnosis of a release of the chart."""

from collections.abc import Callable, Collection
from functools import partial

import click

from raft_zmq.waiting import wait
from raftlab.clusters.kubernetes.diagnosis import diagnose
from raftlab.clusters.kubernetes.diagnosis.finding import Finding
from raftlab.clusters.kubernetes.diagnosis.objects import Objects
from raftlab.clusters.kubernetes.diagnosis.reading import read_objects
from raftlab.clusters.kubernetes.diagnosis.watching import watch
from raftlab.clusters.kubernetes.objects import Object, is_rolled_out, name_of, statuses_of
from raftlab.clusters.kubernetes.pod_states import POLL_S, get_pods
from raftlab.clusters.kubernetes.pods import find_nodes, own_objects, settings_of
from raftlab.clusters.kubernetes.release import TIMEOUT_S, Release

# The client, `helm test` and the backups report their own results.
NEEDED = "app.kubernetes.io/component in (server,init,keygen)"


def wait_for_nodes(
    release: Release,
    nodes: Object,
    timeout_s: float,
    show: Callable[[str], None] = click.echo,
    *,
    verifies: bool = True,
    ends_on: Collection[str] = (),
) -> list[Finding]:
    """Wait until the rollout is complete. Raises PodsError, and does so at once for the problems in `ends_on`.

    With `verifies`, the objects must then be free of mistakes. Returns what looks wrong but may be intended.
    """

    def are_ready(limit_s: float) -> bool:
        rollout = ("rollout", "status", f"statefulset/{name_of(nodes)}", f"--timeout={limit_s:g}s")
        release.kubectl(*rollout, timeout_s=limit_s + TIMEOUT_S, accept=1)
        return is_rolled_out(find_nodes(release))

    read = _reader(release, nodes, _data_dir(release, nodes) if verifies else "")
    return watch(release, read, are_ready, timeout_s, verifies=verifies, ends_on=ends_on, show=show)


def wait_until_running(release: Release, nodes: Object, timeout_s: float, show: Callable[[str], None]) -> None:
    """Wait until all nodes pass their startup probe, which needs no Raft cluster. Raises PodsError."""
    selection = f"{own_objects(release, nodes['spec']['template'])},app.kubernetes.io/component=server"

    def are_running() -> bool:
        statuses = [status for pod in get_pods(release, selection) for status in statuses_of(pod)]
        running = [status for status in statuses if status["name"] == "raft" and status.get("started")]
        return len(running) >= int(nodes["spec"]["replicas"])

    read = partial(read_objects, release, _needed(release, nodes))
    watch(release, read, partial(wait, are_running, pause_s=POLL_S), timeout_s, show=show)


def diagnose_nodes(release: Release, nodes: Object) -> list[Finding]:
    """All that is known against the release right now."""
    return diagnose(_reader(release, nodes, _data_dir(release, nodes))())


def service_of(nodes: Object) -> str:
    """The name of the clients' Service."""
    return f"service-{name_of(nodes)}"


def _data_dir(release: Release, nodes: Object) -> str:
    data_dir = str(settings_of(release, nodes).get("data_dir", ""))
    return data_dir if data_dir.startswith("/") else ""


def _reader(release: Release, nodes: Object, data_dir: str) -> Callable[[], Objects]:
    return partial(read_objects, release, _needed(release, nodes), data_dir, service=service_of(nodes))


def _needed(release: Release, nodes: Object) -> str:
    """The kubectl option that selects the nodes, and the Jobs for which they may be waiting."""
    return f"{own_objects(release, nodes['spec']['template'])},{NEEDED}"
