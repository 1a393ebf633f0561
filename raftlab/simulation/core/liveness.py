"""The one demand on liveness: any running, connected majority commits a command (rule 39)."""

from collections import Counter
from collections.abc import Iterator, Sequence

from raft_zmq.core.interface import Role
from raft_zmq.core.messages import AppendReply, EntryKind, SnapshotReply
from raftlab.base import rules
from raftlab.base.texts import Text
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.trace import Line, utc
from raftlab.simulation.core.world import World, noop_command
from raftlab.verdict.explaining.stall import REPEATS_MIN, Elections, Position, Stall, explain_stall
from raftlab.verdict.verdict import Violation

COMMIT_S_MAX = 30.0  # at least 60 of the usual election timeouts, so that a slow design passes
RETRY_S = 0.5
STEP_S = 0.05
ENDLESS_S = 2.0  # for a backlog of messages from before the demand
SNAPSHOT_REPLIES_MIN = 10  # a few are normal, because a leader repeats its snapshot until a reply arrives
REJECTIONS_MAX = 2_000  # of the same request; a leader that retries at once would send millions until the deadline


def demand_commit(world: World, majority: Sequence[str], situation: str, limit_s: float = COMMIT_S_MAX) -> None:
    """Send a command to each leader among these servers until it is committed. Raises ViolationError."""
    command = noop_command(f"at {world.now_s}")
    servers = [world.servers[name] for name in majority]
    first_index = world.checker.seen.commit_index + 1
    first_line = len(world.trace)
    began_s = world.now_s
    rejections = Counter[tuple[str, int]]()
    retry_at_s = 0.0

    while not _is_committed(world, command, first_index):
        waited_s = world.now_s - began_s
        is_endless = waited_s > ENDLESS_S and max(rejections.values(), default=0) > REJECTIONS_MAX
        if waited_s > limit_s or is_endless:
            raise _stalled(world, servers, first_line, situation, waited_s)

        leaders = [server for server in servers if server.core.status().role is Role.LEADER]
        if leaders and world.now_s >= retry_at_s:
            for leader in leaders:
                world.propose(command, to=leader.node_id)
            retry_at_s = world.now_s + RETRY_S

        line = len(world.trace)
        world.run_for(STEP_S)
        rejections += _rejected(world.trace[line:])


def _is_committed(world: World, command: bytes, first_index: int) -> bool:
    seen = world.checker.seen
    committed = enumerate(seen.committed[first_index - 1 :], first_index)
    slots = (seen.entries.get((index, entry.entry_term or 0)) for index, entry in committed)
    return any(slot and slot[1:] == (EntryKind.COMMAND, command) for slot in slots)


def diagnose(world: World, servers: Sequence[Server], first_line: int) -> Stall:
    """Explain why these servers have made no progress since this line of the trace."""
    trace = world.trace[first_line:]
    names = [server.node_id for server in servers]
    rejections = max(_rejected(trace).values(), default=0)
    stall = explain_stall([_position(server) for server in servers], _elections(trace, names), rejections)
    if repeated := tuple(_repeated_snapshots(trace)):
        cause = Text("The leader does not advance nextIndex after the reply to a snapshot, which can have round 0.")
        stall = Stall(stall.summary, (*repeated, *stall.evidence), (cause, *stall.usual_causes))
    return stall._replace(evidence=(*_rejections(trace), *stall.evidence))


def _stalled(
    world: World, servers: Sequence[Server], first_line: int, situation: str, waited_s: float
) -> ViolationError:
    stall = diagnose(world, servers, first_line)
    names = ", ".join(server.node_id for server in servers)
    what = Text(
        t"{len(servers)} of {len(world.servers)} servers ({names}) were running and connected {situation}, "
        t"but did not commit a new command within {int(waited_s)} s of simulated time. {stall.summary}"
    )
    found = Violation(ts=utc(world.now_s), what=what, why=stall.evidence, usual_causes=stall.usual_causes)
    return ViolationError(rules.MAJORITY_COMMITS, found)


def _position(server: Server) -> Position:
    status, log = server.core.status(), server.core.log
    is_leader = status.role is Role.LEADER
    members = status.membership.node_ids()
    return Position(server.node_id, is_leader, status.term, log.last_term, log.last_index, status.commit_index, members)


def _elections(trace: Sequence[Line], majority: Sequence[str]) -> Elections:
    lines = [(place, what, details) for _, place, what, details in trace if place in majority]
    return Elections(
        pre_votes=Counter(place for place, what, _ in lines if what == "became_pre_candidate"),
        started=Counter(place for place, what, _ in lines if what == "became_candidate"),
        won=Counter(place for place, what, _ in lines if what == "became_leader"),
        votes=Counter((place, details[0]["candidate_id"]) for place, what, details in lines if what == "vote_granted"),
    )


def _rejected(trace: Sequence[Line]) -> Counter[tuple[str, int]]:
    """The number of rejections, by link and prevLogIndex."""
    replies = ((link, details[0]) for _, link, what, details in trace if what == "sends")
    return Counter(
        (link, reply.prev_log_index) for link, reply in replies if isinstance(reply, AppendReply) and not reply.ok
    )


def _rejections(trace: Sequence[Line]) -> Iterator[Text]:
    """Describe the request that was rejected most often, if the rejection keeps repeating.

    Real nodes log no messages, so only the simulator has this evidence.
    """
    for (link, index), count in _rejected(trace).most_common(1):
        follower, _, leader = link.partition(">")
        if count >= REPEATS_MIN:
            yield Text(t"{follower} rejected the request of {leader} with prevLogIndex {index} {count} times.")


def _repeated_snapshots(trace: Sequence[Line]) -> Iterator[Text]:
    """Name the follower that keeps receiving a snapshot that it has already installed."""
    replies = ((link, details[0]) for _, link, what, details in trace if what == "sends")
    installed = Counter(
        (link, reply.last_index) for link, reply in replies if isinstance(reply, SnapshotReply) and reply.installed
    )
    for (link, index), count in installed.most_common(1):
        follower, _, leader = link.partition(">")
        if count >= SNAPSHOT_REPLIES_MIN:
            yield Text(t"{follower} acknowledged the snapshot of {leader} (last entry {index}) {count} times.")
