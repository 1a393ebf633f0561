"""Write a node's events to stdout, one JSON object per line (docs/reference/log-events.md)."""

import io
import threading
from collections import deque
from collections.abc import Callable
from datetime import UTC, datetime
from typing import IO, Any, Final

import msgspec

from raft_zmq.events import Applied, Event, Level, LogLinesDropped, Message, NodeStarted, WriteEvent, name_of
from raft_zmq.observability.line_writer import LineWriter
from raft_zmq.sentences import sentence
from raft_zmq.wire.node_messages import LoggedEvent

LEVELS: Final[tuple[Level, ...]] = ("debug", "info", "warning", "error")
RECENT_EVENTS: Final = 50  # events per node shown on the cluster page
FLUSH_S: Final = 1.0  # how long a stopping node waits for its log to be read
_encode: Final = msgspec.json.Encoder().encode


class EventLog:
    """Writes each event as one line, from any thread. If the stream is not read, it drops lines instead of blocking."""

    def __init__(self, node_id: str, level: Level = "info", stream: IO[bytes] | io.RawIOBase | None = None) -> None:
        self.copy_line: Callable[[bytes], None] = lambda _line: None  # must not block
        self._node_id = node_id
        self._least = LEVELS.index(level)
        stream = stream or io.FileIO(1, "w", closefd=False)  # no buffer, so that a killed process loses no line
        self._writer = LineWriter(stream, self._gap_line)
        self._lock = threading.Lock()
        self._term = 0
        self._recent: deque[dict[str, Any]] = deque(maxlen=RECENT_EVENTS)

    def emit(self, event: Event, term: int | None = None) -> None:
        """Write the event. `term` is passed once at startup; None means the latest term logged so far.

        Core events carry their term and are written after it is synced, so no line shows a term that a crash could undo
        (Figure 2: currentTerm is updated on stable storage first).
        """
        self._write(event, event.level, term)

    def message(self, level: Level, text: str) -> None:
        """Write a message that has no event of its own."""
        self._write(Message(text=text), level, None)

    def recent(self) -> tuple[LoggedEvent, ...]:
        """Return the latest lines as sentences, the oldest first."""
        with self._lock:
            lines = tuple(self._recent)
        return tuple(LoggedEvent(line["ts"], line["level"], sentence(line)) for line in lines)

    @property
    def dropped_lines(self) -> int:
        return self._writer.dropped

    def flush(self) -> None:
        """Give a slow reader a moment to take the queued lines, before the process exits."""
        self._writer.flush(FLUSH_S)

    def _write(self, event: Event, level: Level, term: int | None) -> None:
        term = getattr(event, "term", term)
        with self._lock:
            self._term = max(self._term, term or 0)
            if LEVELS.index(level) < self._least:
                return
            line = self._line(event, level, self._term if term is None else term)
            # The page already shows the log position, and must not show keys or values: it has no authentication.
            if not isinstance(event, Applied | WriteEvent):
                self._recent.append(line)

            encoded = _encode(line) + b"\n"
            self._writer.write(encoded)
            self.copy_line(encoded)

    def _gap_line(self, lines: int) -> bytes:
        """Return the log line that says how many lines were dropped.

        It is written at every log level, because a reader must know that the log is incomplete.
        """
        event = LogLinesDropped(lines=lines)
        return _encode(self._line(event, event.level, self._term)) + b"\n"

    def _line(self, event: Event, level: Level, term: int) -> dict[str, Any]:
        fields = msgspec.structs.asdict(event)
        if isinstance(event, NodeStarted) and event.lost_bytes < 0:
            del fields["lost_bytes"]

        return {
            "ts": datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ"),
            "level": level,
            "event": name_of(type(event)),
            "node": self._node_id,
            "term": term,
            **fields,
        }
