"""Checks a script's history with the simulator's invariants. Scripted peers have no state, so it is inferred.

A peer that requests votes or leads has voted for itself. An entry is in the log of the leader of its term, together
with all entries before it. What no message reveals, such as a vote for another peer, is assumed to fit.
"""

from collections import defaultdict

from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import AppendEntries, Entry, EntryKind, HardState, InstallSnapshot, VoteReply, VoteRequest
from raftlab.learning.lessons.solo import ME
from raftlab.simulation.core import invariants
from raftlab.simulation.core.disk import SyncedLog
from raftlab.simulation.core.invariants import LEADER, Seen, View


class History:
    """What one server under test has seen. A log is known in parts, as a dictionary from indexes to terms."""

    def __init__(self, names, first_term):
        self._names = names
        self._first_term = first_term  # n1's votes are known from this term on
        self._seen = Seen()
        self._problems = []
        self._logs = defaultdict(dict)  # of the leaders, by term
        self._commits = defaultdict(int)  # their commit indexes, by term
        self._requests = {}  # the last index and term, by term and candidate

    def n1_is(self, term, vote, log, *, is_leader, commit_index):
        self._votes(ME, term, vote)
        self._holds(ME, log)
        if is_leader:
            self._leads(ME, term, log, commit_index)

    def n1_receives(self, sender, message):
        match message:
            case VoteRequest(term=term, last_log_index=index, last_log_term=last_term):
                self._requests_votes(sender, term, index, last_term)
            case VoteReply(term=term, granted=True, pre_vote=False):
                self._votes(sender, term, ME)
            case AppendEntries(term=term, prev_log_index=index, prev_log_term=previous, entries=entries):
                log = {index: previous} | {entry.index: entry.term for entry in entries}
                self._leads(sender, term, log, message.leader_commit)
            case InstallSnapshot(term=term, last_index=index, last_term=last_term):
                self._leads(sender, term, {index: last_term}, index)

    def commits(self, term, log):
        """The leader of this term, which n1 has not heard from, has committed this log."""
        self._extends_log(self._leader(term), term, log, max(log))

    def n1_compacts(self, index):
        """A node takes a snapshot only of what a leader has committed."""
        seen = Seen()
        seen.committed = [None] * max(self._commits.values(), default=0)
        view = View(ME, "follower", 0, "", index, index)
        self._problems += invariants.only_leaders_commit_first(seen, view, view)

    def problems(self):
        """Why no correct cluster can produce this history. Call it once, at the end."""
        for term, leader in self._seen.leaders.items():
            self._check_election(leader, term)
        for term in range(max(self._logs, default=0), 0, -1):
            self._holds(self._leader(term), self._logs[term])

        whole_logs = {}
        for term in sorted(term for term, log in self._logs.items() if log or self._commits[term]):
            whole_logs[term] = self._whole_log(term, whole_logs)
            self._check_log(term, whole_logs[term])
        return list(dict.fromkeys(map(str, self._problems)))

    def _leader(self, term):
        return self._seen.leaders.get(term, "a peer")

    def _votes(self, voter, term, candidate):
        self._problems += invariants.one_vote_per_term(self._seen, voter, "", HardState(term, candidate))

    def _requests_votes(self, candidate, term, index, last_term):
        self._votes(candidate, term, candidate)
        self._holds(candidate, {index: last_term})

        if last_term >= term:
            self._problems.append(f"{candidate} has an entry from term {last_term} before the election of term {term}.")
        if self._requests.setdefault((term, candidate), (index, last_term)) != (index, last_term):
            self._problems.append(f"{candidate} requests votes in term {term} with two different logs.")

    def _leads(self, leader, term, log, commit_index):
        self._votes(leader, term, leader)
        self._problems += invariants.election_safety(self._seen, _leader_view(leader, term))
        self._extends_log(leader, term, log, commit_index)

    def _extends_log(self, leader, term, log, commit_index=0):
        known = self._logs[term]
        self._commits[term] = max(self._commits[term], commit_index)

        for index, entry_term in log.items():
            if index and known.setdefault(index, entry_term) != entry_term:
                view = _leader_view(leader, term, last_index=max(known))
                self._problems += invariants.leader_append_only(view, view, [_entry(index, entry_term)])

    def _holds(self, name, log):
        """Pass each entry, and those before it, on to the log of the leader that created it."""
        last_indexes = {term: index for index, term in sorted(log.items()) if index}
        for term, last_index in last_indexes.items():
            prefix = {index: each for index, each in log.items() if index <= last_index}
            self._extends_log(f"{self._leader(term)} (according to {name})", term, prefix)

    def _check_election(self, leader, term):
        """The leader's log continues the one with which it was elected, by the servers that voted for nobody else."""
        if request := self._requests.get((term, leader)):
            index, last_term = request
            later = {each: term for each in self._logs[term] if each > index}
            self._extends_log(leader, term, {index: last_term} | later)

        unknown = {name: leader for name in self._names if name != ME or term < self._first_term}
        voters = [name for name in self._names if self._seen.votes.get((name, "", term), unknown.get(name)) == leader]
        members = Membership(voters=tuple(map(Member, self._names)))
        self._problems += invariants.won_by_a_majority(leader, term, members, voters)

    def _whole_log(self, term, earlier_logs):
        """Fill the gaps: with the log of an earlier leader, with committed entries, or else with the leader's own."""
        known = self._logs[term]
        index, created_in = max(((index, each) for index, each in known.items() if each < term), default=(0, 0))
        inherited = earlier_logs.get(created_in, [])[:index]
        committed = [entry.entry_term for entry in self._seen.committed]

        log = dict(enumerate(committed, 1)) | dict(enumerate(inherited, 1)) | known
        return [log.get(index, term) for index in range(1, max(self._commits[term], *log, 0) + 1)]

    def _check_log(self, term, terms):
        leader, seen = self._leader(term), self._seen
        log = SyncedLog()
        log.entries = [_entry(index, each) for index, each in enumerate(terms, 1)]
        view = _leader_view(leader, term, len(terms), self._commits[term])

        next_entry = _entry(len(terms) + 1, term)  # which a leader may always append
        self._problems += invariants.log_matching(seen, leader, 0, [*log.entries, next_entry])
        self._problems += invariants.leader_completeness(seen, view, log)
        invariants.note_committed(seen, view, view, log)


def _leader_view(name, term, last_index=0, commit_index=0):
    return View(name, LEADER, term, name, commit_index, last_index)


def _entry(index, term):
    return Entry(index, term, EntryKind.COMMAND, b"")
