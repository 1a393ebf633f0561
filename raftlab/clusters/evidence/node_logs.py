"""Read all lines of a release's nodes, including those that Kubernetes no longer has.

A log is a list of stretches. A stretch is a list of consecutive lines; between two stretches, lines may be missing.
"""

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import chain, groupby
from pathlib import Path

from raftlab.clusters.evidence.containers import NODE_CONTAINER
from raftlab.clusters.evidence.journals import read_journal
from raftlab.clusters.evidence.stretches import (
    Stretch,
    begins_with_start,
    events_in,
    first_event,
    last_recovery,
    merge,
    since,
)
from raftlab.clusters.kubernetes.pod_logs import PodLog, read_log, read_runs
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.parsers.lines import once, read_lines

_LAST_LINES_S = 5  # time for a deleted pod to stop


def read_node(release: Release, pod: str, installed: str = "") -> tuple[list[Stretch], str]:
    """Read a node's journal and the logs of its previous and current container, and merge them.

    Also returns the error message if the current container's log cannot be read, and otherwise "".
    """
    journal = read_journal(release, pod, installed)
    runs = read_runs(release, pod, NODE_CONTAINER)
    live = list(map(_whole_lines, runs))
    if begins_with_start(live[-1]):
        live = [list(chain(*live))]
    return merge(journal, live), runs[-1].error


def read_saved(path: Path) -> list[Stretch]:
    """Read a log file that `NodeLogs` has saved; empty if the file does not exist.

    An empty line separates the stretches. Repeated parts are skipped, since older versions may have saved a log twice.
    """
    lines = (text for _, text in once(read_lines(path, blank=True))) if path.exists() else ()
    return [list(stretch) for has_text, stretch in groupby(lines, bool) if has_text]


def text_of(*stretches: Stretch) -> str:
    return "".join(f"{line}\n" for line in chain(*stretches))


def _whole_lines(log: PodLog) -> Stretch:
    """Split a log into lines, leaving out blank ones and an unfinished last one."""
    return [line.rstrip() for line in log.text.split("\n")[:-1] if line.strip()]


class NodeLogs:
    """Reads the nodes' logs repeatedly, and accumulates their lines in `folder`, in one file for each pod.

    The lines are saved at once, because a node may crash or lose its volume afterward. Once `read` has found that the
    cluster was recovered or restored, `texts` and `recent` leave out the processes that served the earlier cluster.
    """

    def __init__(self, release: Release, folder: Path, installed: str = "") -> None:
        self._release = release
        self._folder = folder
        self._installed = installed
        self._recovered = ""  # when the cluster was last recovered or restored
        self._known = {path.stem: read_saved(path) for path in folder.glob("[!.]*.log")}

    def texts(self) -> dict[str, str]:
        """Return each node's log as read so far, by pod name, including removed nodes. This fetches nothing."""
        return {pod: text_of(*since(self._recovered, stretches)) for pod, stretches in self._known.items()}

    def read(self, pods: Sequence[str]) -> None:
        """Fetch and save the new lines of these pods in parallel, and note when the cluster was last recovered."""
        _for_each(pods, self._catch_up)
        self._recovered = last_recovery(chain(*self._known.values()))

    def read_until_stopped(self, pods: Sequence[str]) -> None:
        """Try to get the last lines of pods that are being deleted, in case no journal will have them."""
        options = ("--follow", f"--request-timeout={_LAST_LINES_S}s")
        _for_each(pods, lambda pod: self._add(pod, [self._read_current(pod, *options)]))

    def recent(self, pod: str) -> list[str]:
        """Fetch the pod's new lines, and return its whole log so far, as one string for each stretch without a gap.

        This usually takes one request. If the container's log begins with an event that has not been read before, as
        after a restart, the journal and the previous container's log are fetched too.
        """
        lines = self._read_current(pod)
        first = first_event(lines)
        if first and first not in events_in(chain(*self._known.get(pod, []))):
            self._read_all(pod)
        self._add(pod, [lines])
        return list(map(text_of, since(self._recovered, self._known[pod])))

    def _catch_up(self, pod: str) -> None:
        """Fetch the pod's new lines. If lines may be missing, also read its journal and its previous container."""
        known = self._known.get(pod, [])
        has_no_gap = len(known) == 1 and begins_with_start(known[0])
        lines = self._read_current(pod) if has_no_gap else []
        if lines and first_event(lines) in events_in(known[0]):
            self._add(pod, [lines])
        else:
            self._read_all(pod)

    def _read_current(self, pod: str, *options: str) -> Stretch:
        """Return the log of the pod's current container, without saving it. `options` are for `kubectl logs`."""
        return _whole_lines(read_log(self._release, pod, NODE_CONTAINER, *options))

    def _read_all(self, pod: str) -> None:
        """Fetch and save the pod's journal, and the logs of its previous and current container."""
        stretches, _ = read_node(self._release, pod, self._installed)
        self._add(pod, stretches)

    def _add(self, pod: str, stretches: list[Stretch]) -> None:
        """Merge these lines into the pod's known log, and replace its file atomically."""
        self._known[pod] = merge(self._known.get(pod, []), stretches)

        temporary = self._folder / f"{pod}.tmp"
        temporary.write_text("\n".join(map(text_of, self._known[pod])), encoding="utf-8", errors="surrogateescape")
        temporary.replace(self._folder / f"{pod}.log")


def _for_each(pods: Sequence[str], read: Callable[[str], None]) -> None:
    with ThreadPoolExecutor(max(1, len(pods))) as pool:
        list(pool.map(read, pods))
