"""Scenarios for bugs that random faults rarely trigger. The seed varies their timing."""

import msgspec

from raft_zmq.core.inputs import ReportUnreachable, TransferLeadership
from raft_zmq.errors import InvariantError
from raft_zmq.wire.client_messages import Done, Response
from raft_zmq.wire.commands import Get
from raftlab.base.rules import ACKNOWLEDGED_WRITES
from raftlab.simulation.core.network import NORMAL, Conditions, isolate
from raftlab.simulation.core.server import Inject, Server
from raftlab.simulation.core.violated import violated
from raftlab.simulation.core.world import World, noop_command


def late_replies_to_an_old_leader(seed: int, inject: Inject) -> None:
    """A client reads from an isolated leader, after a new leader has committed an entry.

    The old leader then receives replies that the followers sent before the partition.
    """
    world = World.cluster(3, seed=seed, inject=inject, check_quorum=False)
    old = world.run(until=world.leader)
    world.run_for(1.0)
    world.propose(b"", to=old.node_id)
    world.network.conditions = Conditions(delay_s_min=2.0, delay_s_max=2.0)
    world.run_for(0.01)
    world.network.conditions = NORMAL
    _read_from_replaced(world, old)


def read_during_a_transfer(seed: int, inject: Inject) -> None:
    """A leader tells another server to start an election and is then partitioned. The new leader commits an entry.

    Then a client reads from the old leader, whose last lease would still be valid.
    """
    world = World.cluster(3, seed=seed, inject=inject, lease_reads=True, check_quorum=True)
    old = world.run(until=world.leader)
    world.run_for(1.0)
    old.deliver(TransferLeadership(0, ""))
    world.run(until=lambda: world.network.messages["TimeoutNow"])
    _read_from_replaced(world, old)


def _read_from_replaced(world: World, old: Server) -> None:
    """Isolate a leader, and read from it after its successor has committed an entry."""
    world.network.cut(isolate(old.node_id, list(world.servers)), keep_in_flight=True)
    committed = world.checker.seen.commit_index
    world.run(until=lambda: world.checker.seen.commit_index > committed)
    world.client_asks(old.node_id, msgspec.msgpack.encode(Get(b"k")), is_read=True, respond=lambda _response: None)
    world.run_for(2.5)


def entries_of_the_next_leader(seed: int, inject: Inject) -> None:
    """An isolated leader accepts two writes. The next leader commits different entries at those indexes.

    The old leader receives these entries during a slow sync. It then steps down, truncates its log, appends the new
    entries and commits them in one step.
    """
    world = World.cluster(3, seed=seed, inject=inject, check_quorum=False)
    old = world.run(until=world.leader)
    world.run_for(1.0)
    world.network.cut(isolate(old.node_id, list(world.servers)))
    lost: list[Response] = []
    for name in ("one", "two"):
        world.client_asks(old.node_id, noop_command(name), is_read=False, respond=lost.append)
    new = world.run(until=lambda: (leader := world.leader()) is not old and leader)
    replaced: list[Response] = []
    world.client_asks(new.node_id, noop_command("three"), is_read=False, respond=replaced.append)
    world.run(until=lambda: replaced)
    old.sync_s = (0.5, 0.5)
    world.client_asks(old.node_id, noop_command("four"), is_read=False, respond=lost.append)
    world.run_for(0.1)
    world.network.cut([])
    new.deliver(ReportUnreachable(old.node_id))  # forces a retransmission before the next heartbeat
    world.client_asks(new.node_id, noop_command("four"), is_read=False, respond=replaced.append)
    world.run_for(2.0)
    if any(isinstance(response, Done) for response in lost):
        raise violated(ACKNOWLEDGED_WRITES, "A write was acknowledged, although no log contains it.")


def elected_again_after_a_transfer(seed: int, inject: Inject) -> None:
    """A leader is partitioned during a leadership transfer. It is later reelected, and a client writes."""
    world = World.cluster(3, seed=seed, inject=inject)
    first = world.run(until=world.leader)
    world.run_for(1.0)
    first.deliver(TransferLeadership(0, ""))
    world.network.cut(isolate(first.node_id, list(world.servers)))
    second = world.run(until=lambda: (leader := world.leader()) is not first and leader)
    world.network.cut([])
    world.run(until=world.agreed)
    second.deliver(TransferLeadership(0, first.node_id))
    world.run(until=lambda: world.leader() is first)
    responses: list[Response] = []
    world.client_asks(first.node_id, noop_command("one"), is_read=False, respond=responses.append)
    world.run_for(2.0)
    if not any(isinstance(response, Done) for response in responses):
        raise InvariantError("The leader rejects a write, although all servers are connected.")
