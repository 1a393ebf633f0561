"""What the clients saw. Nodes log no reads and few writes, so the evidence comes from the history."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise

from raftlab.checker.explaining.client_words import Utc, describe
from raftlab.checker.explaining.episodes.episode import Claim
from raftlab.checker.facts import Note
from raftlab.checker.words import clock, counted
from raftlab.history import Operation

PROBE = "probe-"  # a client with this prefix asks only the node whose name follows, which the lab has usually cut off
HISTORY = "history"  # as the source of a note


def noted(operation: Operation, to_utc: Utc) -> Note:
    """At the time of the response, if there was one."""
    sent = f", sent at {clock(to_utc(operation.call))}" if operation.return_ else ""
    text = f"{operation.name} (key {operation.key}{sent}): {describe(operation)}"
    return Note(to_utc(operation.return_ or operation.call), HISTORY, text)


def direct_requests(operations: Sequence[Operation], to_utc: Utc) -> Iterator[tuple[str, Claim]]:
    """For each node that was asked directly, what it did with the reads and with the writes."""
    alike: dict[tuple[str, bool], list[Operation]] = defaultdict(list)
    for operation in operations:
        if str(operation.client).startswith(PROBE):
            alike[str(operation.client).removeprefix(PROBE), operation.is_write].append(operation)

    for (node, is_write), sent in alike.items():
        served = [operation for operation in sent if operation.result == "ok"]
        kind, verb = ("write", "acknowledged") if is_write else ("read", "served")
        text = f"{node} was sent {counted(len(sent), kind)} directly, and {verb} {len(served) or 'none'}."
        example = (served or sent)[-1]
        yield node, Claim(to_utc(example.call), text, (), (noted(example, to_utc),))


def longest_pause(acknowledged: Sequence[Operation], to_utc: Utc) -> Iterator[Claim]:
    """The writes are in the order of their responses."""
    if acknowledged[1:]:
        before, after = max(pairwise(acknowledged), key=lambda pair: pair[1].end - pair[0].end)
        notes = noted(before, to_utc), noted(after, to_utc)
        text = f"The longest pause between two acknowledged writes was {(after.end - before.end) / 1e9:.2f} s."
        yield Claim(notes[-1].ts, text, (), notes)
