"""Chunked snapshot transfer between nodes (Figure 13). A student's class sees only the result."""

from raft_zmq.core.messages import InstallSnapshot, SnapshotReply
from raftlab.learning import Entry
from raftlab.learning.runtime.log import to_core


class Outgoing:
    """The snapshots that a leader is sending, by receiver."""

    def __init__(self) -> None:
        self._offsets: dict[str, tuple[Entry, int]] = {}  # the last entry in the snapshot, and the next byte

    def send(self, to: str, term: int, snapshot: Entry) -> InstallSnapshot:
        """The next chunk of the latest snapshot for this follower. Calling it again resends the same chunk."""
        started, offset = self._offsets.get(to, (snapshot, 0))
        self._offsets[to] = (started, offset)
        return InstallSnapshot(
            term=term, last_index=started.index, last_term=started.term, membership=to_core(started).data, offset=offset
        )

    def acknowledged(self, sender: str, reply: SnapshotReply) -> bool:
        """Record a follower's progress, and return whether it expects another chunk."""
        started, offset = self._offsets.get(sender, (None, 0))
        if started is None or started.index != reply.last_index or offset == reply.next_offset:
            return False  # this includes duplicate replies, which would otherwise multiply the chunks
        self._offsets[sender] = (started, reply.next_offset)
        return True

    def forget(self, to: str) -> None:
        """Drop the transfer, because it has finished or the snapshot has been replaced."""
        self._offsets.pop(to, None)


class Incoming:
    """The snapshot that a follower is receiving."""

    def __init__(self) -> None:
        self._source = ("", 0, 0)
        self._next_offset = 0
        self.complete: InstallSnapshot | None = None  # the last chunk, while the node installs the snapshot

    def receive(self, sender: str, chunk: InstallSnapshot) -> bool:
        """Accept the chunk if it is the next expected one, and return whether it was."""
        source = (sender, chunk.last_index, chunk.last_term)
        if source != self._source:
            self._source, self._next_offset = source, 0
        if chunk.offset != self._next_offset:
            return False
        self._next_offset += len(chunk.data)
        self.complete = chunk if chunk.done else None
        return True

    def end(self) -> InstallSnapshot:
        """Finish the transfer, whether the snapshot was installed or found corrupt."""
        assert self.complete is not None
        chunk, self.complete = self.complete, None
        self._source, self._next_offset = ("", 0, 0), 0
        return chunk

    def reply(self, term: int, chunk: InstallSnapshot, installed: bool) -> SnapshotReply:
        return SnapshotReply(
            term=term,
            last_index=chunk.last_index,
            last_term=chunk.last_term,
            next_offset=0 if installed else self._next_offset,
            installed=installed,
            read_token=chunk.read_token,
        )
