"""Clusters for what the lessons cannot play, because a student's Raft has neither a lease nor a pending sync."""

from msgspec.structs import replace

from raft_zmq.core.inputs import ReportUnreachable
from raftlab.learning.lessons.scenarios.reads import QUERY
from raftlab.learning.safety.progress import started
from raftlab.simulation.core.network import isolate
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.world import World, noop_command

ROUND_TRIP_S = 0.02
FAILOVER_S = 3.0


def late_replies_and_leases(options: Options) -> None:
    """A lease starts when the requests were sent, because the peers may vote again before their replies arrive."""
    with started(World(1, replace(options, lease_reads=True))) as world:
        old = _settled_leader(world)
        sent = world.network.messages["AppendEntries"]
        world.run(until=lambda: world.network.messages["AppendEntries"] > sent)
        old.pause(FAILOVER_S)
        world.run_for(ROUND_TRIP_S)

        world.network.cut(isolate(old.node_id, list(world.servers)))
        world.run_for(FAILOVER_S)
        old.service.ask_for_client(QUERY, is_read=True, respond=lambda _response: None)
        world.run_for(ROUND_TRIP_S)


def overwrite_during_a_sync(options: Options) -> None:
    """A sync does not cover the entries that replace those in it."""
    with started(World(1, replace(options, overlap=True))) as world:
        old = _settled_leader(world)
        world.network.cut(isolate(old.node_id, list(world.servers)))
        old.sync_s = (2 * FAILOVER_S, 2 * FAILOVER_S)
        world.propose(noop_command("lost"), to=old.node_id)
        world.run_for(FAILOVER_S)

        world.heal()
        world.run(until=world.leader).deliver(ReportUnreachable(old.node_id))  # it sends its entries again
        world.run_for(2 * FAILOVER_S)


def _settled_leader(world: World) -> Server:
    leader: Server = world.run(until=world.leader)
    world.run_for(1.0)
    return leader
