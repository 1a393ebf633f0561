"""Select events by node, key, kind and time. A selection that cannot match is an error that lists what exists."""

import datetime
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from raft_zmq import events as logged
from raft_zmq.errors import SettingsError
from raft_zmq.wire.descriptions import describe_bytes
from raftlab.clusters.log_command.sources import Event
from raftlab.verdict.explaining.situations import NEVER, Chapter
from raftlab.verdict.times import DAY_S, to_unix_s
from raftlab.verdict.words import in_order, utc

KEYS_LISTED_MAX = 20
HALF_MS_S = 0.0005  # displayed times are rounded
ELECTION_EVENTS = frozenset(
    logged.name_of(kind)
    for kind in (
        logged.BecameFollower,
        logged.BecamePreCandidate,
        logged.BecameCandidate,
        logged.VoteGranted,
        logged.VoteRefused,
        logged.BecameLeader,
        logged.LeaderElected,
        logged.SteppedDown,
        logged.TransferStarted,
    )
)
_ELECTION_WORDS = re.compile(r"\b(?:elect|leader|candidate|follower|vot[ei]|primary|promot)", re.IGNORECASE)
_COMMANDS = (  # as raft_zmq.wire.descriptions.describe writes them, such as "put color=blue"
    r"(?:put|cas) {key}=.*",
    r"append {key}\+=.*",
    r"incr {key} by -?\d+",
    r"(?:delete|\w+ lock) {key}",
    r"transact (?:.*, )?{key}(?:, .*)?",
)


class EventFilter(NamedTuple):
    """An event must meet all conditions. The defaults select everything."""

    nodes: Sequence[str] = ()
    key: str = ""
    only_elections: bool = False
    begin: str = ""
    end: str = NEVER

    def of(self, events: Iterable[Event]) -> Iterator[Event]:
        """The selected events, each after the heading of its situation."""
        heading = None
        for event in events:
            if event["event"] == "situation":
                heading = event
            elif self.begin <= event["ts"] < self.end and self._matches(event):
                if heading:
                    yield heading
                heading = None
                yield event

    def _matches(self, event: Event) -> bool:
        if not event["node"]:  # a fault explains elections on any node, but is about no key
            return not self.key
        if self.nodes and event["node"] not in self.nodes:
            return False
        if self.only_elections and not _is_about_election(event):
            return False
        return not self.key or _is_about_key(event, self.key)


def _is_about_election(event: Event) -> bool:
    """Whether the event concerns an election.

    The output of a system under test is plain text, so only its words can tell.
    """
    if event["event"] == "message":
        return bool(_ELECTION_WORDS.search(str(event.get("text"))))
    return event["event"] in ELECTION_EVENTS


def _is_about_key(event: Event, key: str) -> bool:
    if event["event"] == "message":
        return bool(re.search(rf"(?<!\w){re.escape(key)}(?!\w)", str(event.get("text"))))

    # Keys and values may contain the separators, so a command can have several readings. Any of them counts.
    logged_key = re.escape(describe_bytes(key.encode(errors="surrogateescape")))
    command = str(event.get("command", ""))
    return any(re.fullmatch(form.format(key=logged_key), command) for form in _COMMANDS)


def _keys_of(event: Event) -> list[str]:
    """The keys in the likeliest reading of the command."""
    command = str(event.get("command", ""))
    if command.startswith("transact "):
        return command.removeprefix("transact ").split(", ")
    return [found[1] for form in _COMMANDS if (found := re.fullmatch(form.format(key="(.+?)"), command))]


def check_nodes(wanted: Sequence[str], nodes: Sequence[str]) -> None:
    """Raise SettingsError if a wanted node is not among `nodes`."""
    if unknown := [node for node in wanted if node not in nodes]:
        raise SettingsError(f"There is no node {unknown[0]}. The nodes are: {', '.join(nodes)}.")


def check_key(key: str, events: Sequence[Event]) -> None:
    """Raise SettingsError if a key is given and no event mentions it."""
    if not key or any(_is_about_key(event, key) for event in events):
        return

    keys = in_order({name for event in events for name in _keys_of(event)})
    if not keys:
        raise SettingsError(f"No line mentions the key {key}. These nodes have logged no writes.")

    shown = sorted(keys, key=lambda name: key not in name)[:KEYS_LISTED_MAX]  # similar keys first
    more = f" and {len(keys) - len(shown)} more" if len(keys) > len(shown) else ""
    raise SettingsError(
        f"No line mentions the key {key}. Nodes log only a sample of the writes, here to: {', '.join(shown)}{more}."
    )


def find_situation(wanted: str, situations: Mapping[int, Chapter]) -> Chapter:
    """Return the situation whose number is `wanted`, or whose title contains it.

    Raises SettingsError unless exactly one matches.
    """
    if not situations:
        raise SettingsError("This log has no situations and no faults. Select a time span with --from and --to.")

    found = {
        number: situation
        for number, situation in situations.items()
        if (str(number) == wanted if wanted.isdigit() else wanted.lower() in situation.title.lower())
    }
    if len(found) != 1:
        problem = "Several situations match" if found else "No situation matches"
        raise SettingsError(f"{problem} {wanted!r}. Choose one by its number:\n{listing(found or situations)}")
    return next(iter(found.values()))


def listing(situations: Mapping[int, Chapter]) -> str:
    return "\n".join(f"{number:4}  {situation.title}" for number, situation in situations.items())


def span(since: str, until: str, zero_s: float) -> tuple[str, str]:
    """The timestamps for --from and --to, including all events that are displayed with these times."""
    begin = _timestamp(since, zero_s, -HALF_MS_S) if since else ""
    end = _timestamp(until, zero_s, HALF_MS_S) if until else NEVER
    return begin, end


def _timestamp(time: str, zero_s: float, margin_s: float) -> str:
    """Convert seconds since `zero_s`, or a time of day, to a log timestamp, adding `margin_s`.

    A time of day is taken to be within 12 hours of the run's start. Raises SettingsError.
    """
    try:
        if ":" not in time:
            return utc(zero_s + float(time.removesuffix("s")) + margin_s)

        time_of_day = datetime.time.fromisoformat(time)
        apart_s = to_unix_s(f"1970-01-02T{time_of_day}{'' if time_of_day.tzinfo else 'Z'}") - zero_s
        return utc(zero_s + (apart_s + DAY_S / 2) % DAY_S - DAY_S / 2 + margin_s)
    except ValueError, OverflowError, OSError:
        raise SettingsError(
            f"{time!r} is not a time. Use seconds as in the report, such as 22.5, or UTC, such as 12:03:41.2."
        ) from None
