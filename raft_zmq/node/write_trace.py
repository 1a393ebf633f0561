"""With `log_level=debug`, log how a sample of client writes is appended, committed and applied.

The sample is the first writes of each term and after each pause. Connected nodes therefore choose the same writes, and
steady load adds no lines.
"""

import math
from collections.abc import Sequence

import msgspec

from raft_zmq import events
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.observability.log import EventLog
from raft_zmq.wire.commands import SessionCommand, decode_client_command
from raft_zmq.wire.descriptions import describe

SAMPLE_WRITES = 10
PAUSE_S = 0.5


class WriteTrace(msgspec.Struct, eq=False):
    """Follows each sampled write until it is applied, or replaced by another leader's entry or snapshot."""

    log: EventLog
    _commands: dict[int, str] = {}  # descriptions of the sampled writes that are not yet applied, by index
    _remaining: int = 0  # writes that the current sample may still take
    _entry_term: int = 0
    _appended_s: float = -math.inf

    def appended(self, entries: Sequence[Entry], now_s: float) -> None:
        """Sample the client writes among these entries, and log that they were appended.

        `entries` are synced, and replace the log from their first index on.
        """
        if self._commands:
            self._commands = {index: text for index, text in self._commands.items() if index < entries[0].index}
        if now_s >= self._appended_s + PAUSE_S:
            self._remaining = SAMPLE_WRITES
        self._appended_s = now_s

        for entry in entries:
            if entry.term != self._entry_term:
                self._entry_term = entry.term
                self._remaining = SAMPLE_WRITES
            if self._remaining and _is_write(entry):
                self._remaining -= 1
                self._commands[entry.index] = describe(entry.data) or "an operation of a custom state machine"
                self._emit(events.WriteAppended, [entry])

    def committed(self, entries: Sequence[Entry]) -> None:
        if self._commands:
            self._emit(events.WriteCommitted, entries)

    def applied(self, entries: Sequence[Entry]) -> None:
        if self._commands and entries:
            self._emit(events.WriteApplied, entries)
            self._commands = {index: text for index, text in self._commands.items() if index > entries[-1].index}

    def _emit(self, kind: type[events.WriteEvent], entries: Sequence[Entry]) -> None:
        for entry in entries:
            if command := self._commands.get(entry.index):
                self.log.emit(kind(index=entry.index, entry_term=entry.term, command=command))


def _is_write(entry: Entry) -> bool:
    return entry.kind == EntryKind.COMMAND and isinstance(decode_client_command(entry.data), SessionCommand)
