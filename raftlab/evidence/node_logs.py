"""Read all lines of a release's nodes, including those that Kubernetes no longer has."""

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import chain, groupby
from pathlib import Path

from raft_zmq.storage.journal import JOURNAL_FILE
from raftlab.checker.formats.lines import once, read_lines
from raftlab.checker.formats.timestamps import in_utc
from raftlab.evidence.containers import NODE_CONTAINER
from raftlab.evidence.stretches import (
    Stretch,
    begins_with_start,
    events_in,
    first_event,
    last_recovery,
    merge,
    since,
    split_journal,
)
from raftlab.remote.kubernetes.objects import Object
from raftlab.remote.kubernetes.pod_logs import Log, read_log, read_runs
from raftlab.remote.kubernetes.release import Release

_PRINT_JOURNAL = f'cat "${{RAFT_DATA_DIR:-/var/lib/raft/data}}/{JOURNAL_FILE}"'
_LAST_LINES_S = 5  # time for a deleted pod to stop


def installed_at(nodes: Object) -> str:
    """When this StatefulSet was created. Its volumes may be older."""
    return in_utc(nodes["metadata"].get("creationTimestamp", ""))


def read_journal(release: Release, pod: str, installed: str = "") -> list[Stretch]:
    """Empty if it cannot be read, as with an older release, a missing permission or a crash loop."""
    text, error = release.capture("exec", pod, f"--container={NODE_CONTAINER}", "--", "sh", "-c", _PRINT_JOURNAL)
    return [] if error else list(filter(None, since(installed, split_journal(text))))


def read_node(release: Release, pod: str, installed: str = "") -> tuple[list[Stretch], str]:
    """The journal and the container's logs, and the error if its current log cannot be read."""
    journal = read_journal(release, pod, installed)
    runs = read_runs(release, pod, NODE_CONTAINER)
    live = list(map(_whole_lines, runs))
    if begins_with_start(live[-1]):
        live = [list(chain(*live))]
    return merge(journal, live), runs[-1].error


def read_saved(path: Path) -> list[Stretch]:
    """An empty line separates the stretches. Older versions may have saved a log twice."""
    lines = (text for _, text in once(read_lines(path, blank=True))) if path.exists() else ()
    return [list(stretch) for has_text, stretch in groupby(lines, bool) if has_text]


def text_of(*stretches: Stretch) -> str:
    return "".join(f"{line}\n" for line in chain(*stretches))


def _whole_lines(log: Log) -> Stretch:
    return [line.rstrip() for line in log.text.split("\n")[:-1] if line.strip()]


class NodeLogs:
    """Keeps every line that the lab has read in `folder`, because a node may crash or lose its volume afterward."""

    def __init__(self, release: Release, folder: Path, installed: str = "") -> None:
        self._release = release
        self._folder = folder
        self._installed = installed
        self._recovered = ""
        self._known = {path.stem: read_saved(path) for path in folder.glob("*.log")}

    def texts(self) -> dict[str, str]:
        """What has been read of each node, including those that were removed."""
        return {pod: text_of(*since(self._recovered, stretches)) for pod, stretches in self._known.items()}

    def read(self, pods: Sequence[str]) -> None:
        _for_each(pods, self._catch_up)
        self._recovered = last_recovery(chain(*self._known.values()))

    def read_until_stopped(self, pods: Sequence[str]) -> None:
        """Try to get the last lines of pods that are being deleted, in case no journal will have them."""
        options = ("--follow", f"--request-timeout={_LAST_LINES_S}s")
        _for_each(pods, lambda pod: self._add(pod, [self._read_current(pod, *options)]))

    def recent(self, pod: str) -> list[str]:
        """The text of each stretch so far. This takes one request, unless the container is new."""
        lines = self._read_current(pod)
        first = first_event(lines)
        if first and first not in events_in(chain(*self._known.get(pod, []))):
            self._read_all(pod)
        self._add(pod, [lines])
        return list(map(text_of, since(self._recovered, self._known[pod])))

    def _catch_up(self, pod: str) -> None:
        """Read the pod's new lines. Its journal and its previous container matter only if lines may be missing."""
        known = self._known.get(pod, [])
        has_no_gap = len(known) == 1 and begins_with_start(known[0])
        lines = self._read_current(pod) if has_no_gap else []
        if lines and first_event(lines) in events_in(known[0]):
            self._add(pod, [lines])
        else:
            self._read_all(pod)

    def _read_current(self, pod: str, *options: str) -> Stretch:
        return _whole_lines(read_log(self._release, pod, NODE_CONTAINER, *options))

    def _read_all(self, pod: str) -> None:
        stretches, _ = read_node(self._release, pod, self._installed)
        self._add(pod, stretches)

    def _add(self, pod: str, stretches: list[Stretch]) -> None:
        self._known[pod] = merge(self._known.get(pod, []), stretches)

        temporary = self._folder / f"{pod}.tmp"
        temporary.write_text("\n".join(map(text_of, self._known[pod])), encoding="utf-8", errors="surrogateescape")
        temporary.replace(self._folder / f"{pod}.log")


def _for_each(pods: Sequence[str], read: Callable[[str], None]) -> None:
    with ThreadPoolExecutor(max(1, len(pods))) as pool:
        list(pool.map(read, pods))
