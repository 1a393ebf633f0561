"""Scripts for one server: each rule of Figure 2, in the roles, logs and cluster sizes that can make it matter.

They are in the order of cause and effect, so that the first one to fail names the root cause.
"""

from collections.abc import Callable, Iterator
from itertools import combinations_with_replacement, product
from typing import Any

import msgspec

from raft_zmq.core.interface import RaftFactory
from raft_zmq.wire.commands import Get
from raftlab.base import rules
from raftlab.learning.lessons.last_events import last_events
from raftlab.learning.safety.peers import ELECTION_S, HEARTBEAT_S, REACTION_S, ScriptedPeers, Terms
from raftlab.learning.safety.scenario import NotReachedError, with_details
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.violated import violated
from raftlab.verdict.explaining.usual_causes import COMMITS_WHAT_ALL_HAVE

TERM = 6
LOG = (1, 1, 3, 3)  # n1's log, as the terms of its entries
LEADER_LOGS = (  # of the leader of TERM
    (1, 1, 4),  # shorter, with a conflict
    (1, 1, 3, 3, 6, 6),  # longer
    (1, 1, 3, 6, 6),  # a conflict at the end
    (1, 1, 2, 2, 6),  # a conflict with an older term
)
CANDIDATE_LOGS = (
    (),
    (1, 1),
    (1, 1, 3),  # shorter
    (1, 1, 2, 2),  # as long, but from an earlier term
    (1, 1, 2, 2, 2, 2),  # longer, but from an earlier term
    LOG,
    (1, 1, 4),  # shorter, but from a later term
)
SIZES = (3, 4, 5, 2)
ISOLATED_S = 1.5  # enough for a leader to notice that it has no quorum
SLOW_SYNC_S = 0.02
READ = msgspec.msgpack.encode(Get(b"k"))


class ScriptStage:
    """Starts the servers of one script."""

    def __init__(self, make_raft: RaftFactory, options: Options, ignored: frozenset[str]) -> None:
        self._make_raft = make_raft
        self._options = options
        self._ignored = ignored
        self._events: list[str] = []

    def start(self, log: Terms = LOG, term: int = TERM, vote: str = "", **options: Any) -> ScriptedPeers:
        peers = ScriptedPeers(self._make_raft, msgspec.structs.replace(self._options, **options), self._ignored)
        self._events = peers.events
        peers.boot(log, term, vote)
        return peers

    def in_role(self, role: str, rival: str = "", **options: Any) -> ScriptedPeers:
        peers = self.start(**options)
        if role == "candidate":
            peers.campaign()
        elif role == "leader":
            peers.elect(rival)
        return peers

    def play(self, script: Callable[[ScriptStage], None]) -> None:
        """Run the script, and add its events to a violation."""
        try:
            script(self)
        except ViolationError as error:
            raise with_details(error, why=tuple(map(str, last_events(self._events)))) from None


def _require(condition: object, otherwise: str) -> None:
    if not condition:
        raise NotReachedError(otherwise)


# -- persistent state, and the rules for all servers -------------------------------------------------------------------


def persistent_state(stage: ScriptStage) -> None:
    """The term, the vote and the log are on the disk before a reply, whichever of them changes."""
    peers = stage.start(vote="n2", servers=4)
    peers.request_vote("n4", TERM + 1, ())  # only the term
    _require(
        peers.request_vote("n2", TERM + 1, LOG), "n1 refused its vote to an up-to-date candidate."
    )  # only the vote
    peers.reboot()
    peers.request_vote("n3", TERM + 1, LOG)

    term = TERM + 2
    peers.append("n3", term, LOG, after=4, through=4)  # only the term
    peers.append("n3", term, (*LOG, term), after=4, through=5)  # only the log
    peers.reboot()

    for log in ((*LOG[:-1], TERM), (*LOG[:-2], TERM)):  # only the log, which does not grow
        peers = stage.start()
        peers.append("n2", TERM, log, after=len(log) - 1, through=len(log))
        peers.reboot()


def older_terms(stage: ScriptStage) -> None:
    """Step 1 of both RPCs: reject a request from an older term."""
    for role in ("follower", "candidate", "leader"):
        peers = stage.in_role(role)
        old = (1, 1, 4, 4, 4)
        peers.request_vote("n2", TERM - 1, old)
        for after, through in ((2, 2), (2, 5)):
            peers.append("n2", TERM - 1, old, after, through)


def newer_terms(stage: ScriptStage) -> None:
    """All servers: a message from a newer term ends a candidacy or a leadership."""
    messages: dict[str, Callable[[ScriptedPeers, int], object]] = {
        "a heartbeat": lambda peers, term: peers.append("n2", term, LOG, after=4, through=4),
        "entries": lambda peers, term: peers.append("n2", term, (*LOG, term), after=4, through=5),
        "a rejection": lambda peers, term: peers.reject(["n2"], term),
        "a vote request": lambda peers, term: peers.request_vote("n2", term, (*LOG, term - 1, term - 1)),
        "a refused vote": lambda peers, term: peers.vote(["n2"], term, granted=False),
    }
    for role, (kind, send) in product(("leader", "candidate"), messages.items()):
        peers = stage.in_role(role)
        term = peers.term
        peers.run_for(HEARTBEAT_S if role == "leader" else 0)
        send(peers, term + 2)

        # A leader may ignore elections (§6), and an ignored reply is no worse than a lost one. The lessons'
        # ConfirmLeadership goes on to the read that such a reply must not confirm.
        if peers.is_leader and kind in ("a heartbeat", "entries"):
            raise violated(rules.NEWER_TERM_IS_ADOPTED, f"n1 remains the leader after {kind} from term {term + 2}.")
        if role == "candidate":
            peers.vote(["n3"], term)
        peers.command()


# -- elections ---------------------------------------------------------------------------------------------------------


def one_vote_per_term(stage: ScriptStage) -> None:
    """RequestVote, step 2: whatever happens within a term, a vote that can still be counted stays."""
    interludes: dict[str, Callable[[ScriptedPeers], object]] = {
        "nothing": lambda _peers: None,
        "restart": ScriptedPeers.reboot,
        "heartbeat": lambda peers: peers.append("n2", peers.term, LOG, after=4, through=4),
        "stale request": lambda peers: peers.request_vote("n2", peers.term - 1, ()),
        "lost election": lambda peers: peers.vote(peers.names, peers.term, granted=False),
        "isolation": lambda peers: peers.wait(ISOLATED_S, lambda: not peers.is_leader),
    }
    cases = {
        "follower": ("nothing", "restart", "heartbeat", "stale request"),
        "candidate": ("nothing", "restart", "heartbeat", "lost election"),
        "leader": ("nothing", "restart", "isolation"),
    }
    for role, names in cases.items():
        for name in names:
            peers = stage.in_role(role, rival="n5", servers=5)  # the others can elect n1 or n2
            if role == "follower":
                _require(peers.request_vote("n2", TERM + 1, LOG), "n1 refused its vote to an up-to-date candidate.")
            term = peers.term
            interludes[name](peers)
            if peers.request_vote("n5", term, (*LOG, TERM)):  # n1 has given up, so it must neither vote again nor win
                peers.request_vote("n4", term, (*LOG, TERM))
                peers.vote(["n2", "n3"], term)

    peers = stage.in_role("candidate", servers=5)
    term = peers.term
    for rival in peers.names:  # a late rejection must not free the vote again
        peers.vote([rival], term, granted=False)
        peers.request_vote(rival, term, (*LOG, TERM))


def election_restriction(stage: ScriptStage) -> None:
    """RequestVote, step 2: compare the logs, however the server got its log and the candidate's term."""
    for peers in _servers_with_the_log(stage):
        for log in CANDIDATE_LOGS:
            if peers.checker.seen.commit_index and log[-1:] > LOG[-1:]:
                continue  # no later leader replaces committed entries

            term = peers.term + 1
            peers.request_vote("n2", term, log)  # in a new term
            peers.request_vote("n2", term + 1, ())
            peers.request_vote("n3", term + 1, log)  # in a known term
        peers.campaign()


def _servers_with_the_log(stage: ScriptStage) -> Iterator[ScriptedPeers]:
    """Servers that have come to LOG in different ways, each of which can leave a stale last index or term."""
    yield stage.start()
    yield stage.in_role("candidate")
    yield _after_an_overwrite(stage, snapshot_index=0)
    yield _after_an_overwrite(stage, snapshot_index=len(LOG))


def _after_an_overwrite(stage: ScriptStage, snapshot_index: int) -> ScriptedPeers:
    """Start an n1 whose longer log a leader has replaced with LOG, and compact it through this index."""
    longer_log = (1, 1, 2, 2, 2)
    peers = stage.start(longer_log, term=2, trailing_entries=0)
    peers.append("n2", LOG[-1], LOG, after=2, through=len(LOG), commit=snapshot_index)
    peers.compact()

    peers.campaign()  # until its timeout, a follower may ignore all candidates (§6)
    return peers


def vote_counting(stage: ScriptStage) -> None:
    """Candidates: only granted votes from the current term count, each once, and half is not a majority."""
    for size in SIZES:
        peers = stage.start(servers=size)
        too_few = size // 2 - 1
        early, late = peers.names[:too_few], peers.names[too_few:]

        first = peers.campaign()
        peers.vote(early * 3, first)

        second = peers.campaign()
        peers.vote(late, first)
        peers.vote(late[:too_few], second)
        peers.vote(late[too_few:], second, granted=False)

        third = peers.campaign()
        peers.request_vote("n2", third + 1, ())
        peers.vote(peers.names, third)


# -- a follower's log --------------------------------------------------------------------------------------------------


def follower_log(stage: ScriptStage) -> None:
    """Test steps 2 to 4 of AppendEntries: send every part of a leader's log, including late requests."""
    for log in LEADER_LOGS:
        _send_all_parts(stage, log, commit=0)


def follower_commit_index(stage: ScriptStage) -> None:
    """AppendEntries, step 5: commit only what the leader has committed and the request has verified."""
    for log in LEADER_LOGS:
        _send_all_parts(stage, log, commit=len(log))
    _send_all_parts(stage, LEADER_LOGS[1], commit=1)


def _send_all_parts(stage: ScriptStage, log: Terms, commit: int) -> None:
    parts = list(combinations_with_replacement(range(len(log) + 1), 2))
    heartbeats = [(after, through) for after, through in reversed(parts) if after == through]

    for first in (parts[::-1], [(1, 2), (0, len(log))]):  # the leader steps back, or starts before the conflict
        peers = stage.start()
        accepted = [peers.append("n2", TERM, log, *part, commit) for part in (*heartbeats, *first, *heartbeats)]
        _require(any(accepted), "n1 accepted no entries from the leader.")
        peers.append("n2", TERM, log, after=0, through=1)


def overwrite_during_a_sync(stage: ScriptStage) -> None:
    """A sync does not cover the entries that replace those in it."""
    peers = stage.start(overlap=True, sync_s=(SLOW_SYNC_S, SLOW_SYNC_S))
    for leader, term in (("n2", TERM), ("n3", TERM + 1)):
        peers.deliver(leader, peers.append_request(leader, term, (*LOG, term), after=4, through=5, commit=0))
    peers.run_for(2 * REACTION_S)


def snapshot_from_the_leader(stage: ScriptStage) -> None:
    """Figure 13, steps 6 and 7: the entries after a snapshot are kept if, and only if, the log matches it."""
    for log in ((1, 1, 3), (1, 1, 4), (1, 1, 4, 4, 4)):
        peers = stage.start()
        peers.install("n2", TERM, log)
        _require(peers.server.replica.last_applied == len(log), "n1 did not install the leader's snapshot.")
        peers.reboot()


# -- commitment --------------------------------------------------------------------------------------------------------


def replica_counting(stage: ScriptStage) -> None:
    """Leaders: only acknowledged entries count, each replica once, and half is not a majority."""
    for size in SIZES:
        peers = stage.in_role("leader", servers=size)
        too_few = size // 2 - 1
        first = peers.command()
        for _ in range(2):
            peers.acknowledge(peers.names[:too_few], first)
        peers.reject(peers.names[too_few:], peers.term)

        deliver_replies = peers.store(peers.names, first)
        second = peers.command()
        deliver_replies()  # they do not cover the second command

        peers.acknowledge(peers.names[:too_few], second)
        peers.run_for(HEARTBEAT_S)
        peers.commit()


def figure_8_by_script(stage: ScriptStage) -> None:
    """Leaders: an entry from an earlier term is not committed by counting its replicas (§5.4.2)."""
    for size, has_new_entry in product((3, 4), (False, True)):
        peers = stage.in_role("leader", servers=size)
        if has_new_entry:
            peers.command()
        peers.acknowledge(peers.names, len(LOG))
        peers.run_for(HEARTBEAT_S)


def second_leadership(stage: ScriptStage) -> None:
    """Leaders: replies and match indexes from an earlier leadership say nothing about today's log."""
    for is_late in (False, True):
        peers = stage.in_role("leader", servers=5)
        peers.command()
        index = peers.command()
        deliver_reply = peers.store(["n2"], index)
        if not is_late:
            deliver_reply()

        term = peers.term + 1
        peers.append("n5", term, (1, 1, term), after=2, through=3)
        peers.elect()
        for _ in range(index - len(peers.log)):
            peers.command()
        if is_late:
            deliver_reply()
        peers.acknowledge(["n3"], index)
        peers.run_for(HEARTBEAT_S)


def deposed_leader(stage: ScriptStage) -> None:
    """Only a leader commits: late replies do not count for the entries that have replaced its own."""
    peers = stage.in_role("leader", servers=5)
    index = peers.command()
    deliver_replies = peers.store(["n2"], index)

    term = peers.term + 1
    peers.append("n5", term, (*LOG, term, term), after=4, through=6)
    deliver_replies()


def leaders_own_replica(stage: ScriptStage) -> None:
    """Leaders: the leader's own replica counts only after its sync."""
    peers = stage.in_role("leader", overlap=True)
    peers.command()
    peers.commit()

    peers.server.sync_s = (ISOLATED_S, ISOLATED_S)
    peers.acknowledge(["n2"], peers.command())


def commit_after_earlier_terms(stage: ScriptStage) -> None:
    """Leaders: an entry from the current term is committed, also behind uncommitted entries from earlier terms."""
    peers = stage.in_role("leader")
    term = peers.term
    peers.follow()
    index = peers.command()
    if peers.wait(ELECTION_S, lambda: peers.checker.seen.commit_index >= index):
        return

    _require(peers.is_leader and peers.term == term, "n1 did not remain the leader.")
    _require(index > len(LOG) and peers.have_stored(index), "n1 did not send a command to its peers.")
    what = (
        f"All servers have acknowledged entry {index} from n1's term {term}, but n1 did not commit it within 50 "
        f"election timeouts. Entries 1 to {len(LOG)} are from earlier terms."
    )
    raise violated(COMMITS_WHAT_ALL_HAVE, what)


# -- reads (§8) --------------------------------------------------------------------------------------------------------


def stale_reads(stage: ScriptStage) -> None:
    """A leader serves no read on the strength of older replies, or before it knows what is committed."""
    peers = stage.in_role("leader")
    index = peers.command()
    peers.commit()
    _read(peers)
    deliver_replies = peers.store(peers.names, index)
    peers.run_for(ISOLATED_S)

    _replace_leader(peers)
    _read(peers)
    deliver_replies()

    peers = stage.start()
    peers.commit_elsewhere(LOG, TERM)
    peers.elect()
    _read(peers)
    peers.reject(["n3"], peers.term)  # it confirms the leader, but commits nothing
    peers.acknowledge(peers.names, len(LOG))


def late_replies_and_leases(stage: ScriptStage) -> None:
    """A lease starts when the requests were sent, because the peers may vote again before their replies arrive."""
    peers = stage.in_role("leader", lease_reads=True, check_quorum=True)
    peers.commit()
    _read(peers)
    deliver_replies = peers.store(peers.names, len(peers.log))
    peers.run_for(peers.server.config.election_timeout_s_min)

    _replace_leader(peers)
    deliver_replies()
    _read(peers)


def _replace_leader(peers: ScriptedPeers) -> None:
    peers.events.append("The other servers elect a leader, which commits an entry.")
    peers.commit_elsewhere((*peers.log, peers.term + 1), peers.term + 1)


def _read(peers: ScriptedPeers) -> None:
    peers.events.append("A client reads from n1.")
    peers.client_asks(peers.server.node_id, READ, is_read=True, respond=lambda _response: None)
    peers.run_for(HEARTBEAT_S)


SCRIPTS = (
    persistent_state,
    older_terms,
    newer_terms,
    one_vote_per_term,
    election_restriction,
    vote_counting,
    follower_log,
    follower_commit_index,
    overwrite_during_a_sync,
    replica_counting,
    figure_8_by_script,
    second_leadership,
    deposed_leader,
    leaders_own_replica,
    commit_after_earlier_terms,
    stale_reads,
)
