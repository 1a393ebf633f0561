"""Raft's invariants. Each function checks one rule from raftlab/base/rules.py and yields a message for each violation.

The functions read plain values: a `View` of one server after a round, the entries it wrote and the messages it sent.
`Seen` stores facts about the whole run, such as the leader of each term. The cost of a check therefore depends on the
changes in the round, and not on the length of the run.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

import msgspec

from raft_zmq.core import interface
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import AppendReply, Entry, HardState, PeerMessage, SnapshotReply, VoteReply, VoteRequest
from raftlab.base import rules
from raftlab.base.rules import Rule
from raftlab.base.texts import Text
from raftlab.simulation.core.disk import SyncedLog

CANDIDATE = "candidate"
LEADER = "leader"

RULES: dict[Callable[..., Iterator[str]], Rule] = {}  # what each function checks


def checks[Invariant: Callable[..., Iterator[str]]](rule: Rule) -> Callable[[Invariant], Invariant]:
    """Register the rule that the decorated function checks."""

    def note(invariant: Invariant) -> Invariant:
        RULES[invariant] = rule
        return invariant

    return note


LogView = SyncedLog | interface.LogView  # the synced log or the in-memory log


class View(msgspec.Struct, frozen=True, gc=False):
    """The state of one server after a round. `role` is follower, pre_candidate, candidate or leader."""

    node_id: str
    role: str
    term: int
    voted_for: str
    commit_index: int
    last_index: int


class Committed(msgspec.Struct, frozen=True, gc=False):
    """The term of a committed entry, and the term of the leader that committed it."""

    entry_term: int | None  # None: the entry was compacted before it was recorded
    leader_term: int


class Seen:
    """Facts about a run that must never change."""

    def __init__(self) -> None:
        self.leaders: dict[int, str] = {}  # term -> leader
        self.elected_with: dict[int, tuple[int, int]] = {}  # term -> (index, term) of its winner's last entry
        self.votes: dict[tuple[str, str, int], str] = {}  # (node id, incarnation, term) -> candidate
        self.entries: dict[tuple[int, int], tuple[int, int, bytes]] = {}  # (index, term) -> (previous term, kind, data)
        self.committed: list[Committed] = []  # committed[index - 1] is the entry at `index`
        self.digests: dict[int, str] = {}  # applied index -> hash of all applied entries
        self.snapshots: dict[int, str] = {}  # applied index -> hash of the state

    @property
    def commit_index(self) -> int:
        """The highest index that a server has committed."""
        return len(self.committed)

    def leader_lacks(self, leader_term: int, index: int, term: int) -> bool:
        """Whether the leader of `leader_term` is known not to have the entry with this index and term."""
        if term == leader_term or leader_term not in self.elected_with:
            return False

        last_index, term_there = self.elected_with[leader_term]
        for later_index in range(last_index, index, -1):
            if (later_index, term_there) not in self.entries:
                return False
            term_there, _, _ = self.entries[later_index, term_there]
        return index > last_index or term_there != term


def is_pre_vote(message: PeerMessage) -> bool:
    """Whether the message asks only for a pre-vote (thesis 9.6).

    A user's Raft does that with term 0, which no election has.
    """
    return isinstance(message, VoteRequest) and (message.pre_vote or message.term == 0)


def is_vote(message: PeerMessage) -> bool:
    """Whether the message grants a vote in an election, rather than a pre-vote."""
    return isinstance(message, VoteReply) and message.granted and not message.pre_vote and message.term > 0


def _remains_leader(before: View, after: View) -> bool:
    return before.role == after.role == LEADER and before.term == after.term


# -- elections ---------------------------------------------------------------------------------------------------------


@checks(rules.ELECTION_SAFETY)
def election_safety(seen: Seen, after: View) -> Iterator[str]:
    if after.role == LEADER:
        leader = seen.leaders.setdefault(after.term, after.node_id)
        if leader != after.node_id:
            yield Text(t"Term {after.term} has two leaders, {leader} and {after.node_id}.")


@checks(rules.ONE_VOTE_PER_TERM)
def one_vote_per_term(seen: Seen, node_id: str, incarnation: str, hard_state: HardState) -> Iterator[str]:
    if not hard_state.voted_for:
        return
    key = (node_id, incarnation, hard_state.current_term)
    candidate = seen.votes.setdefault(key, hard_state.voted_for)
    if candidate != hard_state.voted_for:
        yield Text(t"{node_id} voted in term {key[2]} for {candidate} and again for {hard_state.voted_for}.")


@checks(msgspec.structs.replace(rules.ONE_VOTE_PER_TERM, decided="sent"))
def candidate_records_its_vote(after: View, sent: Iterable[tuple[str, PeerMessage]]) -> Iterator[str]:
    if after.role != CANDIDATE or after.voted_for:
        return
    if any(isinstance(each, VoteRequest) and not is_pre_vote(each) and each.term == after.term for _, each in sent):
        yield Text(
            t"{after.node_id} requested votes in term {after.term} without recording its own vote, "
            t"so it can vote again in that term."
        )


@checks(rules.WON_BY_A_MAJORITY)
def won_by_a_majority(node_id: str, term: int, membership: Membership, votes: Iterable[str]) -> Iterator[str]:
    given = set(votes)
    for group in filter(None, (membership.voters, membership.outgoing)):
        count = sum(member.node_id in given for member in group)
        if 2 * count <= len(group):
            yield Text(t"{node_id} became leader in term {term} with {count} of {len(group)} votes ({sorted(given)}).")


@checks(rules.MAJORITY_MAKES_A_LEADER)
def majority_makes_a_leader(seen: Seen, after: View, membership: Membership, votes: Iterable[str]) -> Iterator[str]:
    """Check that a candidate with a majority of the votes has become the leader.

    `votes` are the voters that granted a vote in `after.term`, including after the election timeout.
    """
    won = membership.voters and not any(won_by_a_majority(after.node_id, after.term, membership, votes))
    if won and after.role != LEADER and after.term not in seen.leaders:
        yield Text(t"{after.node_id} won a majority of the votes in term {after.term} but did not become leader.")


@checks(rules.TERM_NEVER_GOES_BACK)
def term_never_goes_back(before: View, after: View) -> Iterator[str]:
    if after.term < before.term:
        yield Text(t"{after.node_id}'s term decreased from {before.term} to {after.term}.")


@checks(rules.VOTE_NEVER_CHANGES)
def vote_never_changes(before: View, after: View) -> Iterator[str]:
    if after.term == before.term and before.voted_for not in ("", after.voted_for):
        again = after.voted_for or "nobody"
        yield Text(t"{after.node_id} voted in term {after.term} for {before.voted_for} and again for {again}.")


@checks(rules.DURABLE_TERM_NEVER_GOES_BACK)
def durable_term_never_goes_back(node_id: str, before: HardState, after: HardState) -> Iterator[str]:
    if after.current_term < before.current_term:
        yield Text(t"{node_id}'s persisted term decreased from {before.current_term} to {after.current_term}.")


@checks(rules.PRE_VOTE_CHANGES_NOTHING)
def pre_vote_changes_nothing(node_id: str, before: tuple[int, str], after: tuple[int, str]) -> Iterator[str]:
    if before != after:
        yield Text(t"A pre-vote request changed {node_id}'s (term, vote) from {before} to {after}.")


# -- the log -----------------------------------------------------------------------------------------------------------


@checks(rules.LEADER_APPEND_ONLY)
def leader_append_only(
    before: View, after: View, written: Sequence[Entry], synced: LogView | None = None
) -> Iterator[str]:
    """Check that a leader neither overwrites nor deletes entries in its log.

    `written` must continue the log on disk: `synced`, which may lag (thesis 10.2.1), or else the log of `before`.
    """
    last_index = before.last_index if synced is None else synced.last_index
    overwrites = after.last_index < before.last_index or (written and written[0].index != last_index + 1)
    if overwrites and _remains_leader(before, after):
        yield Text(
            t"{after.node_id}, the leader in term {after.term}, "
            t"modified its log at or before index {before.last_index}."
        )


@checks(rules.LOG_MATCHING)
def log_matching(seen: Seen, node_id: str, previous_term: int | None, written: Sequence[Entry]) -> Iterator[str]:
    """Check that logs that share an entry are identical up to that entry.

    By induction: an (index, term) pair has the same content and the same predecessor in every log.
    """
    entries = seen.entries
    if previous_term is None:
        yield Text(t"{node_id} left a gap before entry {written[0].index}.")
        return
    for entry in written:
        slot = (previous_term, int(entry.kind), entry.data)
        if entries.setdefault((entry.index, entry.term), slot) != slot:
            yield Text(
                t"{node_id}'s entry at index {entry.index} from term {entry.term} differs from another server's."
            )
        if entry.term < previous_term:
            yield Text(
                t"{node_id} has an entry from term {entry.term} at index {entry.index}, "
                t"after an entry from term {previous_term}."
            )
        previous_term = entry.term


@checks(rules.TRUNCATES_ONLY_A_CONFLICT)
def truncates_only_a_conflict(node_id: str, log: LogView, written: Sequence[Entry]) -> Iterator[str]:
    """Check that a server overwrites an entry only with one from a different term.

    `log` is the log before `written` overwrites it, starting at written[0].index.
    """
    first = written[0]
    if log.term_at(first.index) == first.term:
        yield Text(
            t"{node_id} overwrote entry {first.index} from term {first.term} with an identical entry and dropped the "
            t"entries after it."
        )


@checks(rules.COMMITTED_ENTRIES_STAY)
def committed_entries_stay(before: View, written: Sequence[Entry]) -> Iterator[str]:
    if written[0].index <= before.commit_index:
        yield Text(
            t"{before.node_id} overwrote entry {written[0].index}, although its commit index is {before.commit_index}."
        )


@checks(rules.SNAPSHOT_KEEPS_WHAT_MATCHES)
def snapshot_keeps_what_matches(node_id: str, log: LogView, reset_to: tuple[int, int]) -> Iterator[str]:
    index, term = reset_to
    if log.first_index <= index < log.last_index and log.term_at(index) == term:
        yield Text(
            t"{node_id} installed a snapshot up to entry {index} (term {term}) and dropped the matching entries up to "
            t"{log.last_index}."
        )


@checks(rules.COMPACTION_IS_BOUNDED)
def compaction_is_bounded(node_id: str, below: Sequence[Entry], trailing_entries: int, bytes_max: int) -> Iterator[str]:
    size_bytes = sum(len(entry.data) for entry in below)
    if len(below) > trailing_entries and size_bytes > bytes_max:
        yield Text(
            t"{node_id} retains {size_bytes} bytes ({len(below)} entries) that its snapshot covers; "
            t"the limit is {bytes_max}."
        )


@checks(rules.MEMORY_EQUALS_DISK)
def memory_equals_disk(
    node_id: str, in_memory: tuple[int, int | None], written: tuple[int, int | None]
) -> Iterator[str]:
    if in_memory != written:
        yield Text(t"{node_id}'s log ends at (index, term) {in_memory} in memory, but at {written} on disk.")


@checks(rules.COUNTS_ONLY_WHAT_IS_SYNCED)
def counts_only_what_is_synced(
    node_id: str, stable_index: int, in_memory: int | None, synced: int | None
) -> Iterator[str]:
    """Check that the last entry that a server treats as synced is on its disk.

    `in_memory` and `synced` are the terms at `stable_index` in memory and on disk.
    """
    if in_memory != synced or in_memory is None:
        yield Text(
            t"{node_id} treats entry {stable_index} as synced, "
            t"but its term is {in_memory} in memory and {synced} on disk."
        )


# -- commitment --------------------------------------------------------------------------------------------------------


@checks(rules.COMMIT_INDEX_NEVER_GOES_BACK)
def commit_index_never_goes_back(before: View, after: View) -> Iterator[str]:
    if after.commit_index < before.commit_index:
        yield Text(t"{after.node_id}'s commit index decreased from {before.commit_index} to {after.commit_index}.")
    if after.commit_index > after.last_index:
        yield Text(
            t"{after.node_id} committed entry {after.commit_index}, but its log ends at entry {after.last_index}."
        )


@checks(rules.LEADER_COMMITS_ITS_OWN_TERM)
def leader_commits_its_own_term(before: View, after: View, log: LogView) -> Iterator[str]:
    term = log.term_at(after.commit_index)
    if after.commit_index > before.commit_index and term != after.term and _remains_leader(before, after):
        yield Text(
            t"{after.node_id}, the leader in term {after.term}, "
            t"committed entry {after.commit_index} from term {term} by counting replicas."
        )


@checks(rules.COMMITS_WHAT_WAS_COMMITTED)
def commits_what_was_committed(seen: Seen, after: View, log: LogView) -> Iterator[str]:
    index = after.commit_index
    known = max(1, log.first_index - 1) <= index <= seen.commit_index
    if known and (term := log.term_at(index)) != (committed_term := seen.committed[index - 1].entry_term):
        yield Text(
            t"{after.node_id} considers entry {index} from term {term} committed, "
            t"but the committed entry is from term {committed_term}."
        )


@checks(rules.ONLY_LEADERS_COMMIT_FIRST)
def only_leaders_commit_first(seen: Seen, before: View, after: View) -> Iterator[str]:
    if after.commit_index > seen.commit_index and LEADER not in (before.role, after.role):
        yield Text(t"{after.node_id}, a {after.role}, committed entry {after.commit_index} before any leader did.")


@checks(rules.COMMITTED_IS_DURABLE)
def committed_is_durable(
    node_id: str, index: int, term: int | None, membership: Membership, durable: Mapping[tuple[str, str], SyncedLog]
) -> Iterator[str]:
    """Check that a majority of each group of voters has synced a committed entry.

    `durable` maps (node id, incarnation) to the synced log. An initial member that was absent at bootstrap has no
    incarnation among the old voters. It counts there once the new voters record its incarnation (decision 9).
    """
    named = {member.node_id: member.incarnation for member in membership.voters}
    for group in filter(None, (membership.voters, membership.outgoing)):
        disks = [(member.node_id, member.incarnation or named.get(member.node_id, "")) for member in group]
        count = sum(disk in durable and durable[disk].has(index, term) for disk in disks)
        if 2 * count <= len(group):
            yield Text(
                t"{node_id} committed entry {index} from term {term}, "
                t"but only {count} of {len(group)} voters have synced it."
            )


def note_committed(seen: Seen, before: View, after: View, log: LogView) -> range:
    """Record the entries that are committed for the first time, and return their indexes."""
    new = range(seen.commit_index + 1, after.commit_index + 1)
    leader_term = before.term if before.role == LEADER != after.role else after.term
    for index in new:
        seen.committed.append(Committed(log.term_at(index), leader_term))
    return new


@checks(rules.LEADER_COMPLETENESS)
def leader_completeness(seen: Seen, leader: View, log: LogView) -> Iterator[str]:
    index = seen.commit_index
    while index and seen.committed[index - 1].leader_term >= leader.term:
        index -= 1
    if index == 0 or index < log.first_index - 1:
        return
    term = seen.committed[index - 1].entry_term
    if log.last_index < index or log.term_at(index) != term:
        yield Text(
            t"{leader.node_id} became leader in term {leader.term} without committed entry {index} from term {term}."
        )


# -- the state machine -------------------------------------------------------------------------------------------------


@checks(rules.STATE_MACHINE_SAFETY)
def state_machine_safety(seen: Seen, node_id: str, last_applied: int, applied: Sequence[Entry]) -> Iterator[str]:
    for entry in applied:
        last_applied += 1
        if entry.index != last_applied:
            yield Text(t"{node_id} applied entry {entry.index} instead of {last_applied}.")
        if entry.index > seen.commit_index:
            yield Text(t"{node_id} applied entry {entry.index}, which no server has committed.")
        if entry.term != seen.committed[entry.index - 1].entry_term:
            yield Text(
                t"{node_id} applied an entry from term {entry.term} at index {entry.index}, "
                t"but a different entry was committed there."
            )
        known = seen.entries.get((entry.index, entry.term))
        if known is not None and known[1:] != (int(entry.kind), entry.data):
            yield Text(t"{node_id} applied entry {entry.index} with data that differs from the committed entry.")


@checks(rules.EQUAL_STATES)
def equal_states(known: dict[int, str], node_id: str, last_applied: int, state: str) -> Iterator[str]:
    """Check that all servers have the same state after the same entry.

    `known` is `Seen.digests` or `Seen.snapshots`, and `state` the corresponding hash.
    """
    if known.setdefault(last_applied, state) != state:
        yield Text(t"{node_id}'s state after entry {last_applied} differs from another server's.")


@checks(rules.READ_IS_FRESH)
def read_is_fresh(seen: Seen, server: View, log: LogView, read_index: int, committed_before: int) -> Iterator[str]:
    if read_index >= committed_before:
        return
    problem = Text(
        t"{server.node_id} served a read at index {read_index} as {server.role} in term {server.term}, "
        t"although entry {committed_before} had already been committed"
    )
    newer_term = seen.committed[committed_before - 1].leader_term
    if newer_term > server.term:
        yield Text(t"{problem} by the leader of term {newer_term}.")
    elif log.term_at(server.commit_index) != server.term:
        yield Text(t"{problem}. {server.node_id} had not yet committed an entry from term {server.term}.")
    else:
        yield Text(t"{problem}.")


# -- promises ----------------------------------------------------------------------------------------------------------


@checks(rules.PROMISE_IS_DURABLE)
def promise_is_durable(sender: str, to: str, message: PeerMessage, synced: HardState, log: LogView) -> Iterator[str]:
    if is_pre_vote(message) or (isinstance(message, VoteReply) and message.pre_vote):
        return  # a pre-vote needs no sync (thesis 9.6)
    if message.term > synced.current_term:
        yield Text(t"{sender} sent term {message.term} before it was synced (synced: {synced.current_term}).")
    vote = to if is_vote(message) else ""
    vote = sender if isinstance(message, VoteRequest) else vote
    if vote and message.term == synced.current_term and synced.voted_for != vote:
        yield Text(t"{sender} sent its vote for {vote} in term {message.term} before it was synced.")
    reach = message.match_index if isinstance(message, AppendReply) and message.ok else 0
    reach = message.last_index if isinstance(message, SnapshotReply) and message.installed else reach
    if message.term == synced.current_term and reach > log.last_index:
        yield Text(t"{sender} acknowledged entry {reach}, but its synced log ends at entry {log.last_index}.")


# -- membership --------------------------------------------------------------------------------------------------------


@checks(rules.ONE_CHANGE_AT_A_TIME)
def one_change_at_a_time(after: View, log: LogView, previous_index: int, entry: Entry) -> Iterator[str]:
    """Check that a leader appends a configuration only after the previous one is committed.

    The leader must also have committed an entry of its own term.
    """
    if previous_index > after.commit_index:
        yield Text(
            t"{after.node_id} appended a configuration at index {entry.index} before the one at index "
            t"{previous_index} was committed."
        )
    if log.term_at(after.commit_index) != after.term:
        yield Text(
            t"{after.node_id} changed the configuration before committing an entry from its own term ({after.term})."
        )


@checks(rules.MAJORITIES_OVERLAP)
def majorities_overlap(node_id: str, old: Membership, new: Membership) -> Iterator[str]:
    old_voters, new_voters = _identities(old.voters), _identities(new.voters)
    if old.joint:
        wrong = new.joint or new_voters != old_voters
    elif new.joint:
        wrong = _identities(new.outgoing) != old_voters
    else:
        wrong = len(old_voters ^ new_voters) > 1
    if wrong:
        yield Text(t"{node_id} made an unsafe configuration change from {_show(old)} to {_show(new)}.")


@checks(rules.LATEST_MEMBERSHIP_COUNTS)
def latest_membership_counts(after: View, in_use: Membership, latest: Membership) -> Iterator[str]:
    if in_use != latest:
        yield Text(t"{after.node_id} uses configuration {_show(in_use)}, but the latest in its log is {_show(latest)}.")


def _identities(members: Iterable[Member]) -> set[tuple[str, str]]:
    return {(member.node_id, member.incarnation) for member in members}


def _show(membership: Membership) -> str:
    groups = {"voters": membership.voters, "outgoing": membership.outgoing, "learners": membership.learners}
    texts = [
        " ".join([group, *(f"{member.node_id}/{member.incarnation}" for member in members)])
        for group, members in groups.items()
    ]
    return f"[{'; '.join(texts)}]"
