"""The one demand on liveness: a healthy majority commits a command."""

from raft_zmq.core.interface import RaftFactory
from raft_zmq.core.messages import EntryKind
from raftlab import rules
from raftlab._safety.scenario import with_details
from raftlab.simulator._violated import violated
from raftlab.simulator.checker import ViolationError
from raftlab.simulator.failure import explain
from raftlab.simulator.options import Options
from raftlab.simulator.world import World, noop_command

COMMIT_S_MAX = 30.0  # at least 50 election timeouts, so that a slow design passes
RETRY_S = 0.5
STEP_S = 0.05


def healthy_majority(make_raft: RaftFactory, options: Options, ignored: frozenset[str]) -> None:
    """Commit with all servers, after a failover, with a server that must catch up, and after a restart of all."""
    world = World(0, options, make_raft)
    world.checker.ignored = ignored
    try:
        world.start()
        _fail_over(world)
    except ViolationError as error:
        raise with_details(error, why=explain(error.violation, world).why) from None


def _fail_over(world: World) -> None:
    commit(world, "after the start")
    for situation in ("after the leader crashed", "after the next leader crashed and the first one returned"):
        leader = world.run(until=world.leader)
        for name in world.servers:
            world.restart(name)
        world.crash(leader.node_id)
        commit(world, situation)

    for name, server in world.servers.items():
        if server.up:
            world.crash(name)
        world.restart(name)
    commit(world, "after all servers restarted")


def commit(world: World, situation: str) -> None:
    """Send a command to each leader until it is committed."""
    command = noop_command(situation)
    seen = world.checker.seen
    first = seen.commit_index + 1
    deadline_s = world.now_s + COMMIT_S_MAX
    retry_at_s = 0.0

    def is_committed() -> bool:
        slots = (
            seen.entries.get((index, entry.entry_term or 0))
            for index, entry in enumerate(seen.committed, 1)
            if index >= first
        )
        return any(slot and slot[1:] == (EntryKind.COMMAND, command) for slot in slots)

    while not is_committed():
        if world.now_s > deadline_s:
            raise violated(rules._MAJORITY_COMMITS, _no_commit(world, situation))
        if world.leader() and world.now_s >= retry_at_s:
            world.propose(command)
            retry_at_s = world.now_s + RETRY_S
        world.run_for(STEP_S)


def _no_commit(world: World, situation: str) -> str:
    running = sum(server.up for server in world.servers.values())
    leader = world.leader()
    state = f"{leader.node_id} is the leader." if leader else "There is no leader."
    return (
        f"{running} of {len(world.servers)} servers were running and connected {situation}, but committed no command "
        f"within 50 election timeouts. {state}"
    )
