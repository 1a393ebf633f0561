"""The one demand on liveness: any running, connected majority commits a command (rule 39)."""

from collections import Counter
from collections.abc import Iterator, Sequence

from raft_zmq.core.interface import Role
from raft_zmq.core.messages import AppendReply, EntryKind
from raftlab import rules
from raftlab.checker.explaining.stall import REPEATS_MIN, Elections, Position, explain_stall
from raftlab.checker.verdict import Violation
from raftlab.simulator.checker import ViolationError
from raftlab.simulator.server import Server
from raftlab.simulator.trace import Line, utc
from raftlab.simulator.world import World, noop_command
from raftlab.texts import Text

COMMIT_S_MAX = 30.0  # at least 60 of the usual election timeouts, so that a slow design passes
RETRY_S = 0.5
STEP_S = 0.05


def demand_commit(world: World, majority: Sequence[str], situation: str) -> None:
    """Send a command to each leader among these servers until it is committed. Raises ViolationError."""
    command = noop_command(f"at {world.now_s}")
    servers = [world.servers[name] for name in majority]
    first_index = world.checker.seen.commit_index + 1
    first_line = len(world.trace)
    deadline_s = world.now_s + COMMIT_S_MAX
    retry_at_s = 0.0

    while not _is_committed(world, command, first_index):
        if world.now_s > deadline_s:
            raise _stalled(world, servers, world.trace[first_line:], situation)

        leaders = [server for server in servers if server.core.status().role is Role.LEADER]
        if leaders and world.now_s >= retry_at_s:
            for leader in leaders:
                world.propose(command, to=leader.node_id)
            retry_at_s = world.now_s + RETRY_S
        world.run_for(STEP_S)


def _is_committed(world: World, command: bytes, first_index: int) -> bool:
    seen = world.checker.seen
    committed = enumerate(seen.committed[first_index - 1 :], first_index)
    slots = (seen.entries.get((index, entry.entry_term or 0)) for index, entry in committed)
    return any(slot and slot[1:] == (EntryKind.COMMAND, command) for slot in slots)


def _stalled(world: World, servers: Sequence[Server], trace: Sequence[Line], situation: str) -> ViolationError:
    names = [server.node_id for server in servers]
    stall = explain_stall([_position(server) for server in servers], _elections(trace, names))
    what = Text(
        "{0} of {1} servers ({2}) were running and connected {3}, but did not commit a new command within {4} s of "
        "simulated time. {5}",
        len(servers),
        len(world.servers),
        ", ".join(names),
        situation,
        round(COMMIT_S_MAX),
        stall.summary,
    )
    why = (*_rejections(trace), *stall.evidence)
    found = Violation(ts=utc(world.now_s), what=what, why=why, usual_causes=stall.usual_causes)
    return ViolationError(rules.MAJORITY_COMMITS, found)


def _position(server: Server) -> Position:
    status, log = server.core.status(), server.core.log
    is_leader = status.role is Role.LEADER
    return Position(server.node_id, is_leader, status.term, log.last_term, log.last_index, status.commit_index)


def _elections(trace: Sequence[Line], majority: Sequence[str]) -> Elections:
    lines = [(place, what, details) for _, place, what, details in trace if place in majority]
    return Elections(
        pre_votes=Counter(place for place, what, _ in lines if what == "became_pre_candidate"),
        started=Counter(place for place, what, _ in lines if what == "became_candidate"),
        won=Counter(place for place, what, _ in lines if what == "became_leader"),
        votes=Counter((place, details[0]["candidate_id"]) for place, what, details in lines if what == "vote_granted"),
    )


def _rejections(trace: Sequence[Line]) -> Iterator[Text]:
    """Real nodes log no messages, so only the simulator has this evidence."""
    replies = ((link, details[0]) for _, link, what, details in trace if what == "sends")
    rejected = Counter(
        (link, reply.prev_log_index) for link, reply in replies if isinstance(reply, AppendReply) and not reply.ok
    )
    for (link, index), count in rejected.most_common(1):
        follower, _, leader = link.partition(">")
        if count >= REPEATS_MIN:
            yield Text(
                "{0} rejected the request of {1} with prevLogIndex {2} {3} times.", follower, leader, index, count
            )
