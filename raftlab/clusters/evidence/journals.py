"""Read a node's journal, which is the copy of its recent log lines that it keeps on its volume.

Processes that held entries before the release was installed are left out. The result is empty if the journal cannot be
read, as with a missing permission.
"""

from contextlib import suppress
from pathlib import PurePosixPath

from raft_zmq.errors import RaftLabError
from raft_zmq.storage.journal import JOURNAL_FILE
from raftlab.clusters.evidence.containers import NODE_CONTAINER
from raftlab.clusters.evidence.stretches import Stretch, since, split_journal
from raftlab.clusters.kubernetes.kind_volumes import read_from_claim
from raftlab.clusters.kubernetes.objects import Object
from raftlab.clusters.kubernetes.pods import settings_of
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.parsers.timestamps import in_utc

_MOUNT = "/var/lib/raft"
_PRINT_JOURNAL = f'cat "${{RAFT_DATA_DIR:-{_MOUNT}/data}}/{JOURNAL_FILE}"'


def installed_at(nodes: Object) -> str:
    """Return the UTC time at which the nodes' StatefulSet was created. Its volumes may be older."""
    return in_utc(nodes["metadata"].get("creationTimestamp", ""))


def read_journal(release: Release, pod: str, installed: str = "") -> list[Stretch]:
    """Read the journal through the node's running container."""
    text, error = release.capture("exec", pod, f"--container={NODE_CONTAINER}", "--", "sh", "-c", _PRINT_JOURNAL)
    return [] if error else _stretches(text, installed)


def read_journal_from_volume(release: Release, nodes: Object, pod: str) -> list[Stretch]:
    """Read the journal without a container, which is possible only on kind. `nodes` is the pod's StatefulSet."""
    path = _path_in_volume(release, nodes) if release.is_on_kind else None
    return _stretches(read_from_claim(release, f"data-{pod}", path), installed_at(nodes)) if path else []


def _path_in_volume(release: Release, nodes: Object) -> PurePosixPath | None:
    """Where the nodes write their journals now. One in an earlier data directory would only look complete."""
    with suppress(RaftLabError):
        journal = PurePosixPath(settings_of(release, nodes).get("data_dir", ""), JOURNAL_FILE)
        return journal.relative_to(_MOUNT) if journal.is_relative_to(_MOUNT) else None
    return None


def _stretches(text: str, installed: str) -> list[Stretch]:
    return list(filter(None, since(installed, split_journal(text))))
