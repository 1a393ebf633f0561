"""Join the overlapping copies of a node's log: from Kubernetes, from its journal, and from the lab's earlier readings.

A stretch is a list of lines between which none is missing. Copies are aligned by the events that they share, and not by
time, because a clock may step.
"""

from collections.abc import Container, Iterable, Iterator
from contextlib import suppress
from itertools import chain

import msgspec

from raft_zmq.events import ClusterRecovered, Event, NodeStarted, NodeStopped, StorageRepaired, name_of
from raftlab.verdict.inferences.empty_disks import index_held
from raftlab.verdict.inferences.gaps import has_run_between
from raftlab.verdict.parsers.node_events import Line, decode_line

Stretch = list[str]

_EVENT_BEGIN = '{"ts":'


def event_in(line: str) -> str:
    """The line without kubectl's timestamp or a torn line before it; "" if it has no event."""
    _, begin, rest = line.rpartition(_EVENT_BEGIN)
    return begin + rest if begin else ""


def events_in(lines: Iterable[str]) -> Iterator[str]:
    return filter(None, map(event_in, lines))


def first_event(lines: Iterable[str]) -> str:
    return next(events_in(lines), "")


def continuing_events(stretches: list[Stretch]) -> set[str]:
    """Return the events that follow another event of their stretch, so that no line is missing just before them."""
    return {event for stretch in stretches for event in list(events_in(stretch))[1:]}


def begins_with_start(lines: Stretch) -> bool:
    return _is_start(_decode(first_event(lines)))


def ends_with_stop(lines: Stretch) -> bool:
    last = _decode(first_event(reversed(lines)))
    return last is not None and isinstance(last.event, NodeStopped)


def split_journal(text: str) -> list[Stretch]:
    """Split a node's journal into stretches, wherever lines may be missing.

    A crash may cost the last lines. Its signs are a torn line, and a start in a term that no line had reached.

    New entries after a clean shutdown are the sign of a process that kept no journal.
    """
    stretches: list[Stretch] = [[]]
    term = 0
    previous = None
    for written in text.split("\n")[:-1]:
        line = _decode(written)
        is_torn = event_in(written) != written
        skips_process = previous and line and has_run_between(previous, line)
        if line is None or is_torn or skips_process or (_is_start(line) and line.term > term):
            stretches.append([])
        if line:
            stretches[-1].append(event_in(written))
            term = line.term if _is_start(line) else max(term, line.term)
            previous = line
    return list(filter(None, stretches))


def merge(older: list[Stretch], newer: list[Stretch]) -> list[Stretch]:
    """Merge two overlapping copies of a log, keeping each line once.

    A stretch begins only at an event whose predecessor neither copy has.
    """
    continuing = continuing_events([*older, *newer])

    stretches: list[Stretch] = [[]]
    has_event = False
    for line in _interleave(list(chain(*older)), list(chain(*newer))):
        if event := event_in(line):
            if has_event and event not in continuing:
                stretches.append([])
            has_event = True
        stretches[-1].append(line)
    return list(filter(None, stretches))


def _interleave(older: list[str], newer: list[str]) -> Iterator[str]:
    """Between two shared events, the lines of the older copy come first."""
    positions = {event: position for position, line in enumerate(older) if (event := event_in(line))}
    taken = 0
    unshared: list[str] = []
    for line in newer:
        position = positions.get(event_in(line))
        if position is None:
            unshared.append(line)
        elif position >= taken:
            yield from _union(older[taken:position], unshared)
            yield older[position]
            taken, unshared = position + 1, []
    yield from _union(older[taken:], unshared)


def _union(older: list[str], newer: list[str]) -> list[str]:
    known = set(older)
    return older + [line for line in newer if line not in known]


def split_at(
    own: Container[str], upcoming: Container[str], stretches: list[Stretch]
) -> tuple[list[Stretch], list[Stretch]]:
    """The lines before a container's run, and the rest. Stretches without any event are left out.

    `own` are the events of that run, and `upcoming` also includes those of the later runs.
    """
    lines = list(chain(*stretches))
    count = next((position for position, line in enumerate(lines) if event_in(line) in upcoming), len(lines))

    if count < len(lines) and event_in(lines[count]) not in own:  # a later process must keep its beginning
        continuing = continuing_events(stretches)
        while count and event_in(lines[count]) in continuing and not begins_with_start([lines[count]]):
            count -= 1

    before, rest = _split(stretches, count)
    return list(filter(first_event, before)), rest


def after(events: Container[str], stretches: list[Stretch]) -> list[Stretch]:
    """The lines after the last of these events."""
    numbers = (number for number, line in enumerate(chain(*stretches), 1) if event_in(line) in events)
    return _split(stretches, max(numbers, default=0))[1]


def _split(stretches: list[Stretch], count: int) -> tuple[list[Stretch], list[Stretch]]:
    """The first `count` lines, and the rest. Both have one item for each stretch."""
    before, rest = [], []
    for stretch in stretches:
        before.append(stretch[:count])
        rest.append(stretch[count:])
        count = max(0, count - len(stretch))
    return before, rest


def last_recovery(stretches: Iterable[Stretch]) -> str:
    """When the cluster was last recovered or restored, according to the lines of all its nodes; "" if never."""
    candidates = (_decode(line) for line in chain(*stretches) if name_of(ClusterRecovered) in line)
    return max((line.ts for line in candidates if line and isinstance(line.event, ClusterRecovered)), default="")


def since(begin: str, stretches: list[Stretch]) -> list[Stretch]:
    """Leave out the processes that held entries before this time. A stretch may become empty.

    They served an earlier cluster, whose terms and entries may contradict those of the current one.
    """
    count = _count_earlier(begin, chain(*stretches)) if begin else 0
    return _split(stretches, count)[1]


def _count_earlier(begin: str, lines: Iterable[str]) -> int:
    count = start = 0
    is_earlier = False
    for position, line in enumerate(map(_decode, lines)):
        if _is_start(line):
            start, is_earlier = position, False
        if line and line.ts == begin and isinstance(line.event, ClusterRecovered):
            return start

        is_earlier |= bool(line and line.ts < begin and index_held(line))
        count = position + 1 if is_earlier else count
    return count


def _decode(line: str) -> Line[Event] | None:
    with suppress(msgspec.ValidationError):
        return decode_line(event_in(line))
    return None


def _is_start(line: Line[Event] | None) -> bool:
    return line is not None and isinstance(line.event, StorageRepaired | NodeStarted)
