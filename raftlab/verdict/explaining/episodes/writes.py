"""The writes of the recorded clients, and those that only the nodes' logs show."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import groupby

from raft_zmq.events import Applied, Event, LeaderElected, NodeStarted, WriteCommitted
from raftlab.verdict.explaining.episodes.episode import Episode, Statement, claim, episode
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.configurations import configurations
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.times import FIRST_ENTRIES, to_unix_s, to_utc, unix_s, utc_offset_s
from raftlab.verdict.words import clock, counted, in_order, listed

NAMED_MAX = 3  # writes in an episode
LOGGED_S = 0.5  # a follower logs a commit this long after the response, at most
SESSION_S = 2.0  # a client opens and closes its session with entries that its history does not record
DUTY = "A write is committed once a majority has stored it, and all nodes apply the same entries (§5.3)."

Progress = Line[Applied] | Line[WriteCommitted]


def recorded_writes(run: Run) -> Episode | None:
    operations = run.histories.operations
    if not operations:
        return None

    in_utc = to_utc(run)
    begin = in_utc(operations[0].call)
    end = in_utc(max(operation.return_ or operation.call for operation in operations))
    _, has_same_clock = utc_offset_s(run)
    when = f"From {clock(begin)} to {clock(end)}" if has_same_clock else "At a time that is only estimated here"
    requests = f"{when}, the test client sent {counted(len(operations), 'request')}"
    acknowledged = sum(operation.is_write and operation.result == "ok" for operation in operations)
    claims = [Statement(begin, f"{requests}, and the cluster acknowledged {counted(acknowledged, 'write')}.", ())]

    leaders = [line for line in run.of(LeaderElected) if has_same_clock and line.ts <= begin]
    if latest := max(leaders, key=lambda line: line.term, default=None):
        claims.append(Statement(begin, f"At the start, {latest.event.leader_id} led term {latest.term}.", ()))

    later = [line for line in run.of(Applied) if line.ts >= end and line.event.index >= acknowledged]
    claims += _agreement(later, "Afterward, {} had applied the same entries up to {}.")
    return Episode("The client's writes", DUTY, begin, end, tuple(claims))


def last_agreement(run: Run) -> Iterator[Statement]:
    """Yield a claim that the nodes agree up to the last entry that all have applied, if their digests show it."""
    highest = [max((line.event.index for line in log.events if has(line, Applied)), default=0) for log in run.logs]
    index = min(highest, default=0)
    lines = [line for line in run.of(Applied) if line.event.index == index]
    return _agreement(lines, "{} applied the same entries in the same order, as their digests at entry {} show.")


def _agreement(lines: Sequence[Line[Applied]], wording: str) -> Iterator[Statement]:
    """The first entry for which several nodes logged the same digest, if there is one."""
    by_digest: dict[tuple[int, str], dict[str, Line[Applied]]] = defaultdict(dict)
    for line in lines:
        by_digest[line.event.index, line.event.digest].setdefault(line.node, line)

    shared = [position for position, by_node in by_digest.items() if len(by_node) > 1]
    if shared:
        index, digest = min(shared)
        by_node = by_digest[index, digest]
        latest_first = sorted(by_node.values(), key=lambda line: line.ts, reverse=True)
        yield claim(wording.format(listed(in_order(by_node)), index), *latest_first)


def other_writes(run: Run, borders: Sequence[str], recorded: tuple[str, str] | None) -> Iterator[Episode]:
    """One episode for the writes between each two `borders`, except during the period that is `recorded`."""
    lines = list(_progress(run))
    if recorded:
        lines = [line for line in lines if not _is_of_the_client(line, *recorded)]

    ordered = sorted([*borders, *(recorded or ())])
    for _, between in groupby(lines, lambda line: bisect_left(ordered, line.ts)):
        yield _of_progress(list(between))


def _is_of_the_client(line: Progress, begin: str, end: str) -> bool:
    margin_s = SESSION_S if isinstance(line.event, Applied) else LOGGED_S
    return to_unix_s(begin) - margin_s <= unix_s(line) <= to_unix_s(end) + margin_s


def _of_progress(lines: Sequence[Progress]) -> Episode:
    writes = [line for line in lines if isinstance(line.event, WriteCommitted)]
    claims = [
        claim(f"At {clock(line.ts)}, {line.node} committed entry {line.raw['index']}: {line.raw['command']}.", line)
        for line in writes[:NAMED_MAX]
    ]
    if writes[NAMED_MAX:] or not writes:
        last = lines[-1]
        unnamed = "" if writes else " Only the log level debug shows which of them are writes."
        text = f"By {clock(last.ts)}, more entries were committed, up to {last.event.index}.{unnamed}"
        claims.append(claim(text, last))
    return episode("Writes" if writes else "New entries", DUTY, claims)._replace(begin=lines[0].ts)


def _progress(run: Run) -> Iterator[Progress]:
    """The lines that first show new entries, other than a leader's no-op and configurations."""
    own_entries = sorted({*_first_of_each_term(run), *(line.event.index for line in configurations(run))})
    at_debug = {(line.node, line.process) for line in run.of(WriteCommitted)}

    highest = FIRST_ENTRIES
    for line in sorted(run.of(Event), key=lambda line: line.ts):
        if has(line, NodeStarted):  # it replays entries, which may be from before these logs
            highest = max(highest, line.event.last_log_index)
        elif has(line, WriteCommitted) and line.event.index > highest:
            highest = line.event.index
            yield line
        elif has(line, Applied) and line.event.index > highest:
            own = bisect_right(own_entries, line.event.index) - bisect_right(own_entries, highest)
            if line.event.index - highest > own and (line.node, line.process) not in at_debug:
                yield line
            highest = line.event.index


def _first_of_each_term(run: Run) -> list[int]:
    first: dict[int, int] = {}
    for line in run.of(Applied):
        first[line.event.entry_term] = min(line.event.index, first.get(line.event.entry_term, line.event.index))
    return list(first.values())
