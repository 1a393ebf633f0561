"""What the clients saw. Nodes log no reads and few writes, so the evidence comes from the history."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise

from msgspec.structs import replace

from raftlab.checker.explaining.client_words import Utc, describe
from raftlab.checker.explaining.episodes.episode import Claim
from raftlab.checker.facts import Note
from raftlab.checker.times import to_unix_s
from raftlab.checker.words import clock, counted
from raftlab.history import PROBE, Operation

HISTORY = "history"  # as the source of a note


def noted(operation: Operation, to_utc: Utc) -> Note:
    """At the time of the response, if there was one."""
    sent = f", sent at {clock(to_utc(operation.call))}" if operation.return_ else ""
    text = f"{operation.name} (key {operation.key}{sent}): {describe(operation)}"
    return Note(to_utc(operation.return_ or operation.call), HISTORY, text)


def direct_requests(
    operations: Sequence[Operation], to_utc: Utc, *, follows_redirects: bool = False
) -> Iterator[tuple[str, Claim]]:
    """For each node that was asked directly, what became of the reads and of the writes."""
    alike: dict[tuple[str, bool], list[Operation]] = defaultdict(list)
    for operation in operations:
        if str(operation.client).startswith(PROBE):
            alike[str(operation.client).removeprefix(PROBE), operation.is_write].append(operation)

    for (node, is_write), sent in alike.items():
        served = [operation for operation in sent if operation.result == "ok"]
        requests = counted(len(sent), "write" if is_write else "read")
        example = noted((served or sent)[-1], to_utc)
        where = ", there or after a redirect" if served and follows_redirects else ""
        text = f"Clients sent {requests} to {node}, and {len(served) or 'none'} succeeded{where}."
        yield node, Claim(example.ts, text, (), (example,))


def longest_pause(acknowledged: Sequence[Operation], end: str, to_utc: Utc) -> Iterator[Claim]:
    """The writes are in the order of their responses. Only the time until `end` decides which pause is the longest."""

    def until_end_s(write: Operation) -> float:
        return to_unix_s(min(to_utc(write.return_ or write.call), end))

    if acknowledged[1:]:
        before, after = max(pairwise(acknowledged), key=lambda pair: until_end_s(pair[1]) - until_end_s(pair[0]))
        following = noted(after, to_utc)
        notes = noted(before, to_utc), replace(following, text=f"{following.text}; the next acknowledgment")
        text = f"The longest pause between two acknowledged write requests was {(after.end - before.end) / 1e9:.2f} s."
        yield Claim(notes[-1].ts, text, (), notes)
