"""Well-known bugs in Raft implementations, injected to verify that the simulator catches them.

`python -m raftlab.simulation.core.known_bugs` updates their table in docs/develop/known-bugs.md.

A bug replaces one function in a run's private copy of the core, the request handling or the address handling. To
trigger sooner, a rare bug may override the plan's options or restrict the kinds of faults.
"""

import math
import pkgutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from random import Random
from typing import Any

import msgspec

from raft_zmq.core import bootstrap, reads, rules
from raft_zmq.core.inputs import Bootstrap
from raft_zmq.core.interface import Role
from raft_zmq.core.log import RaftLog
from raft_zmq.core.messages import AppendEntries, VoteRequest
from raft_zmq.core.raft import Raft
from raft_zmq.core.state import State
from raft_zmq.errors import InvariantError
from raft_zmq.requests.requests import Requests
from raftlab.simulation.core.faults import ADDRESSES
from raftlab.simulation.core.network import Conditions
from raftlab.simulation.core.plan import CorePlan, draw
from raftlab.simulation.core.private_copy import PrivateCopy
from raftlab.simulation.core.run import run_plan
from raftlab.simulation.core.scripts import (
    elected_again_after_a_transfer,
    entries_of_the_next_leader,
    late_replies_to_an_old_leader,
    read_during_a_transfer,
)
from raftlab.simulation.core.server import Inject

CAUGHT = "InvariantError: "  # prefix of failures detected by an invariant or the history check
DOCUMENT = Path(__file__).parents[3] / "docs" / "develop" / "known-bugs.md"
HEADER = "| name | rule | bug |\n|---|---:|---|\n"  # of the table in DOCUMENT


class Bug(msgspec.Struct, frozen=True):
    """An injectable bug. `rule` is its number in docs/develop/raft.md, "Rules that are easy to get wrong"."""

    name: str
    description: str
    replaces: str  # qualified name of the correct function
    broken_function: Callable[..., Any]  # its first argument is the correct function
    rule: int
    seeds: int  # maximum number of seeds needed to find it
    options: dict[str, Any] = {}  # overrides for the plan's options
    faults: tuple[str, ...] = ()  # allowed kinds of faults; (): as drawn from the seed
    scenario: Callable[[int, Inject], None] | None = None  # replaces the plan if random faults rarely trigger the bug
    reports: tuple[str, ...] = ()  # reports of this bug in real systems, as GitHub references

    def inject[Part](self, part: Part) -> Part:
        """Return a private copy of the class that has this bug, or the class itself if the bug is elsewhere."""
        package = part.__module__.rpartition(".")[0]
        if not self.replaces.startswith(f"{package}."):
            return part
        copy = PrivateCopy(package)
        owner_name, _, name = self.replaces.rpartition(".")
        owner = copy.of(pkgutil.resolve_name(owner_name))
        setattr(owner, name, self.instead_of(getattr(owner, name)))
        broken: Part = copy.of(part)
        return broken

    def instead_of(self, original: Any) -> Any:
        """Return the replacement for the correct function or property."""

        def broken(*arguments: Any, **named: Any) -> Any:
            return self.broken_function(original, *arguments, **named)

        return property(broken) if isinstance(original, property) else broken

    def plan(self, seed: int) -> CorePlan:
        """The plan of a seed, with the bug's options and kinds of faults."""
        plan = draw(seed)
        options = msgspec.structs.replace(plan.options, **self.options)
        faults = tuple(fault for fault in plan.faults if fault.kind not in ADDRESSES.split())  # they hide other bugs
        if self.faults:
            rng = Random(f"{seed}/{self.name}")
            faults = tuple(msgspec.structs.replace(fault, kind=rng.choice(self.faults)) for fault in faults)
        return msgspec.structs.replace(plan, options=options, faults=faults, restores_disks=False)

    def run(self, seed: int, inject: Inject) -> str:
        """Run the scenario or the plan with this seed. Returns the failure, or "" if it passes."""
        if self.scenario is None:
            return run_plan(self.plan(seed), inject)[0].failure
        try:
            self.scenario(seed, inject)
        except InvariantError as error:
            return f"{CAUGHT}{error}"
        return ""


@contextmanager
def _every_term_is(log: RaftLog, term: int | None) -> Iterator[None]:
    """Make this one log report the same term for every index."""
    vars(log)["term_at"] = lambda _index: term
    try:
        yield
    finally:
        del vars(log)["term_at"]


BUGS: list[Bug] = []


def known_bug(replaces: str, **fields: Any) -> Callable[[Callable[..., Any]], None]:
    """Add the decorated function to `BUGS`. Its first argument is the original function that it `replaces`.

    The docstring describes the bug. `fields` are the other fields of `Bug`.
    """

    def add(function: Callable[..., Any]) -> None:
        description = (function.__doc__ or "").removesuffix(".")
        BUGS.append(Bug(function.__name__, description, replaces, function, **fields))

    return add


def find(bug: Bug, likely_seed: int = 1) -> tuple[int, str]:
    """Inject the bug and try its seeds in order, but the likely one first. Returns the failing seed and its failure."""
    for seed in sorted(range(1, bug.seeds + 1), key=lambda seed: seed != likely_seed):
        if failure := bug.run(seed, bug.inject):
            return seed, failure
    raise LookupError(f"{bug.name}: not found within {bug.seeds} seeds")


# -- the bugs ----------------------------------------------------------------------------------------------------------

BUSY: dict[str, Any] = {"clients": 6, "think_s": 0.01}
NO_CHECK_QUORUM: dict[str, Any] = {"check_quorum": False, "lease_reads": False}  # an isolated leader stays leader


@known_bug(
    "raft_zmq.core.rules.advance_commit_index", rule=1, seeds=30, reports=("logcabin/logcabin#44", "canonical/raft#220")
)
def commits_an_earlier_term_by_counting(original: Any, state: State) -> Any:
    """A leader commits an entry from an earlier term by counting replicas (Figure 8)."""
    with _every_term_is(state.log, state.current_term):
        return original(state)


@known_bug("raft_zmq.core.state.State.send_after_sync", rule=2, seeds=5)
def replies_before_the_sync(original: Any, state: State, to: str, message: Any) -> None:
    """A server sends votes and AppendEntries replies before syncing the vote or the entries."""
    state.send(to, message)


@known_bug(
    "raft_zmq.core.rules.match_indexes",
    rule=2,
    seeds=10,
    options={"servers": 1, "overlap": True, "sync_s": (0.001, 0.02), **BUSY},
)
def leader_counts_what_it_has_not_synced(original: Any, state: State) -> dict[str, int]:
    """The leader counts its own replica of an entry before syncing it."""
    return {**original(state), state.config.node_id: state.log.last_index}


@known_bug("raft_zmq.core.following._store", rule=3, seeds=5, reports=("hashicorp/raft#113",))
def truncates_without_a_conflict(original: Any, state: State, entries: Any) -> None:
    """A follower truncates its log at a request's first entry, even for a stale request with no new entries."""
    if entries:
        if entries[0].index <= state.log.last_index:
            rules.truncate(state, entries[0].index, entries[0].term)
        state.log.append(entries)
        rules.adopt_configurations(state, entries)


@known_bug(
    "raft_zmq.core.following._reply_up_to", rule=4, seeds=20, reports=("scylladb/scylladb#9965", "atomix/copycat#265")
)
def commits_beyond_what_was_verified(original: Any, state: State, sender: str, request: Any, match_index: int) -> None:
    """A follower commits up to min(leaderCommit, its last index), although its last entries may conflict."""
    state.commit_index = max(state.commit_index, min(request.leader_commit, state.log.last_index))
    original(state, sender, request, match_index)


@known_bug(
    "raft_zmq.core.elections.handle_vote_reply",
    rule=5,
    seeds=30,
    options={"servers": 5, "pre_vote": False, "conditions": Conditions(duplication=0.5, delay_s_max=0.02)},
)
def counts_votes_by_message(original: Any, state: State, sender: str, incarnation: str, reply: Any) -> None:
    """A duplicated vote is counted twice."""
    if reply.granted and sender in state.votes:
        for member in state.membership.voters:
            if member.node_id not in state.votes:
                sender, incarnation = member.node_id, member.incarnation
                break
    original(state, sender, incarnation, reply)


@known_bug(
    "raft_zmq.core.elections.handle_vote_request",
    rule=6,
    seeds=10,
    options={"servers": 5, "pre_vote": False},
    faults=("split", "crash", "isolate"),
    reports=("camunda/camunda#5368",),
)
def votes_twice(original: Any, state: State, sender: str, request: Any) -> None:
    """A server grants every vote request, even if it has already voted in that term."""
    voted_for = state.voted_for
    if not request.pre_vote and request.term == state.current_term:
        state.voted_for = ""
    original(state, sender, request)
    state.voted_for = state.voted_for or voted_for


@known_bug(
    "raft_zmq.core.rules.become_follower",
    rule=6,
    seeds=20,
    options={"servers": 5, "pre_vote": False},
    faults=("split", "crash", "isolate"),
    reports=("microsoft/CCF#8094", "hazelcast/hazelcast#16643", "eliben/raft#27"),
)
def forgets_its_vote_when_it_follows(original: Any, state: State, term: int, *others: Any, **named: Any) -> None:
    """A candidate or leader forgets its vote when it becomes a follower in the same term."""
    same_term = term == state.current_term and state.role is not Role.FOLLOWER
    original(state, term, *others, **named)
    if same_term:
        state.voted_for = ""


@known_bug("raft_zmq.core.raft.Raft._enter_newer_term", rule=9, seeds=5)
def pre_vote_changes_the_term(original: Any, raft: Raft, sender: str, message: Any) -> None:
    """A server advances its term when it receives a pre-vote request."""
    if isinstance(message, VoteRequest) and message.pre_vote:
        rules.become_follower(raft.state, message.term, "")
    else:
        original(raft, sender, message)


@known_bug(
    "raft_zmq.core.rules.truncate",
    rule=13,
    seeds=60,
    options=NO_CHECK_QUORUM,
    faults=("add_learner", "demote", "lonely_leader", "split"),
    reports=("camunda/camunda#57393", "canonical/raft#250"),
)
def membership_outlives_its_entry(original: Any, state: State, *arguments: int) -> None:
    """A server keeps using a configuration after its log entry has been truncated."""
    kept = list(state.memberships)
    original(state, *arguments)
    state.memberships = kept


@known_bug("raft_zmq.core.state.State.membership", rule=13, seeds=10, reports=("camunda/camunda#57389",))
def membership_counts_once_committed(original: Any, state: State) -> Any:
    """A server uses a configuration only after it is committed, not when it is appended."""
    return next(each for index, each in reversed(state.memberships) if index <= state.commit_index)


@known_bug(
    "raft_zmq.core.configuration._has_new_disk",
    rule=15,
    seeds=10,
    options={"servers": 3, "established": False},
    faults=("wipe", "crash"),
)
def lost_disk_keeps_a_useless_vote(original: Any, state: State, member: Any) -> Any:
    """A voter that loses its disk during bootstrap remains a voter, although its votes do not count."""
    return False


@known_bug(
    "raft_zmq.core.reads.can_begin_round",
    rule=16,
    seeds=30,
    options={"overlap": True, "sync_s": (0.01, 0.05), **BUSY},
    faults=("transfer",),
)
def reads_before_the_first_commit_of_the_term(original: Any, state: State) -> bool:
    """A new leader serves a read before committing an entry from its own term."""
    return bool(state.new_reads) and len(state.read_rounds) < reads.ROUNDS_MAX


@known_bug("raft_zmq.core.reads.confirm", rule=17, seeds=3, scenario=late_replies_to_an_old_leader)
def late_reply_confirms_a_later_read(original: Any, state: State, progress: Any, token: int) -> None:
    """A delayed reply to an earlier read round confirms the latest round."""
    original(state, progress, state.read_token)


@known_bug(
    "raft_zmq.core.reads.void_lease_for_term",
    rule=19,
    seeds=3,
    scenario=read_during_a_transfer,
    reports=("databendlabs/openraft#1747",),
)
def lease_outlives_a_transfer(original: Any, state: State) -> None:
    """A leader keeps serving lease reads after telling another server to start an election."""


@known_bug(
    "raft_zmq.core.following.handle_install_snapshot",
    rule=20,
    seeds=10,
    options={
        "servers": 3,
        "snapshot_entries": 1,
        "snapshot_s": 0.001,
        "trailing_entries": 0,
        "conditions": Conditions(delay_s_min=0.005, delay_s_max=0.03),
        **BUSY,
    },
    faults=("unreachable", "transfer"),
)
def snapshot_drops_a_log_that_matches(original: Any, state: State, sender: str, chunk: Any) -> None:
    """Installing a snapshot discards the entire log, even if the log matches it and contains later entries."""
    with _every_term_is(state.log, None):
        original(state, sender, chunk)


@known_bug(
    "raft_zmq.core.log.RaftLog.reset",
    rule=20,
    seeds=20,
    options={"servers": 3, "snapshot_entries": 2, "trailing_entries": 0, **BUSY, **NO_CHECK_QUORUM},
    faults=("isolate", "split", "lonely_leader"),
    reports=("hashicorp/raft#697",),
)
def snapshot_keeps_a_log_that_differs(original: Any, log: RaftLog, index: int, term: int) -> None:
    """A server keeps the entries that follow a snapshot, although its log conflicts with the snapshot."""
    kept = [entry for entry in log.entries(log.first_index, log.last_index) if entry.index > index]
    original(log, index, term)
    log.append(kept)


@known_bug(
    "raft_zmq.core.log.RaftLog.truncate",
    rule=21,
    seeds=10,
    options={"servers": 3, "overlap": True, "sync_s": (0.05, 0.3), **BUSY},
    faults=("lonely_leader", "transfer"),
)
def write_vouches_for_truncated_entries(original: Any, log: RaftLog, first: int) -> None:
    """A server treats entries as synced although they replaced the written ones during the sync."""
    written_index, is_writing = log._written_index, log._written_index > log.stable_index
    original(log, first)
    if is_writing:
        log._written_index = written_index


@known_bug("raft_zmq.requests.requests.Requests.applied", rule=22, seeds=3, scenario=entries_of_the_next_leader)
def acknowledges_by_index_alone(original: Any, requests: Requests, entries: Any, results: Any, *others: Any) -> None:
    """A node acknowledges a write when any entry is committed at its index, even another leader's."""
    for entry, result in zip(entries, results, strict=True):
        requests._term = entry.term
        original(requests, [entry], [result], *others)


@known_bug(
    "raft_zmq.core.rules._leave_leadership",
    rule=24,
    seeds=3,
    scenario=elected_again_after_a_transfer,
    reports=("hashicorp/raft#696",),
)
def transfer_outlives_the_leadership(original: Any, state: State, reason: str) -> None:
    """A leader that steps down during a leadership transfer rejects all writes once it is reelected."""
    transfer = state.transfer
    original(state, reason)
    state.transfer = transfer and msgspec.structs.replace(transfer, deadline_s=math.inf)


@known_bug(
    "raft_zmq.core.bootstrap.tick",
    rule=29,
    seeds=10,
    options={"servers": 1, "grow_to": 3, "established": False, **BUSY},
    faults=("wipe", "crash"),
)
def an_empty_disk_founds_a_cluster(original: Any, state: State) -> None:
    """A server with an empty disk bootstraps a cluster on its own, although it may have lost its data."""
    if state.bootstrap is None:
        bootstrap.request(state, Bootstrap(0, state.config.incarnation))
    original(state)


@known_bug("raft_zmq.core.bootstrap.majority", rule=30, seeds=10, options={"servers": 3, "established": False})
def a_start_needs_every_member(original: Any, members: Any) -> Any:
    """A cluster bootstraps only if all of its initial members are running."""
    return members


@known_bug(
    "raft_zmq.core.elections.handle_vote_reply",
    rule=31,
    seeds=20,
    options={"servers": 5, "sync_s": (0.25, 0.8), "overlap": True, "pre_vote": True},
    faults=("crash", "transfer"),
)
def late_votes_are_ignored(original: Any, state: State, sender: str, incarnation: str, reply: Any) -> None:
    """A candidate ignores votes that arrive after its timer expired, so slow disks prevent elections."""
    if reply.pre_vote or state.role is Role.CANDIDATE:
        original(state, sender, incarnation, reply)


@known_bug(
    "raft_zmq.core.rules.reset_election_timer",
    rule=32,
    seeds=10,
    options={"servers": 5, "sync_s": (1.0, 1.0), "pre_vote": True},
)
def short_timeouts_on_slow_disks(original: Any, state: State) -> None:
    """Election timeouts do not back off after slow syncs and failed elections."""
    config = state.config
    timeout_s = state.uniform(config.election_timeout_s_min, config.election_timeout_s_max)
    state.election_timeout_s = timeout_s - state.disk_delay_s  # the deadline adds it again
    state.waiting_since_s = state.now_s


@known_bug("raft_zmq.core.configuration._not_responding", rule=33, seeds=10)
def removes_the_living(original: Any, state: State, voters: Any, read_token: int = 0) -> Any:
    """A leader accepts a membership change although only a minority of the new voters are running."""
    return []


@known_bug(
    "raft_zmq.core.following.check_match",
    rule=34,
    seeds=10,
    options={"servers": 3, "established": True, "detect_old_copies": False, **BUSY},  # which would also notice it
    faults=("old_copy",),
)
def lost_entries_are_not_noticed(original: Any, state: State, message: Any) -> Any:
    """A follower that has lost synced entries keeps running and rejects all entries from its leader."""
    return None


@known_bug("raft_zmq.core.sending.send_due_heartbeats", rule=36, seeds=10)
def repeats_entries_without_a_reply(original: Any, state: State) -> None:
    """A new leader keeps resending the same entries to an unresponsive follower."""
    for progress in state.progress.values():
        progress.waiting = False
    original(state)


@known_bug("raft_zmq.addresses.reach.Reach.answered", rule=37, seeds=5, faults=("swap_addresses",))
def connection_stays_with_the_wrong_node(original: Any, reach: Any, now_s: float, *, by_right_node: bool) -> None:
    """A server does not verify its peer's identity after an address briefly pointed to a different server."""
    original(reach, now_s, by_right_node=True)


@known_bug("raft_zmq.addresses.book.AddressBook.learn", rule=37, seeds=5, faults=("move_all", "move"))
def only_old_addresses_are_known(original: Any, book: Any, contacts: Any) -> None:
    """Servers try only the peer addresses in their settings and in the configuration."""


@known_bug("raft_zmq.addresses.book.AddressBook.tick", rule=37, seeds=10, faults=("replace_machine",))
def new_machine_has_an_old_address(original: Any, book: Any, now_s: float) -> None:
    """After a server loses its disk, its new address is treated as older than its previous one."""


@known_bug(
    "raft_zmq.core.raft.Raft._enter_newer_term",
    rule=38,
    seeds=10,
    options=NO_CHECK_QUORUM,
    faults=("isolate", "lonely_leader"),
    reports=("hashicorp/raft#695",),
)
def heartbeat_leaves_the_leader_in_office(original: Any, raft: Raft, sender: str, message: Any) -> None:
    """A leader adopts the newer term from a heartbeat, but remains leader and keeps appending entries."""
    if raft.state.role is Role.LEADER and isinstance(message, AppendEntries) and not message.entries:
        raft.state.current_term, raft.state.voted_for = message.term, ""
    else:
        original(raft, sender, message)


# -- the table ---------------------------------------------------------------------------------------------------------


def table() -> str:
    """The bugs that `--bug` takes, for DOCUMENT."""
    return HEADER + "".join(_row(bug) for bug in BUGS if bug.scenario is None)


def _row(bug: Bug) -> str:
    reports = "".join(f" [{each}](https://github.com/{each.replace('#', '/issues/')})" for each in bug.reports)
    return f"| `{bug.name.replace('_', '-')}` | {bug.rule} | {bug.description}.{reports} |\n"


if __name__ == "__main__":
    before, _, rest = DOCUMENT.read_text(encoding="utf-8").partition(HEADER)
    DOCUMENT.write_text(before + table() + "\n" + rest.partition("\n\n")[2], encoding="utf-8")
