"""The faults of a simulated run, as a report shows them.

They are read from what the network and the servers went through, so a scenario cannot forget to record one.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from raftlab.simulation.core.network import NORMAL, Conditions, Link, split
from raftlab.simulation.core.trace import utc
from raftlab.simulation.core.world import World
from raftlab.verdict.facts import Fault
from raftlab.verdict.words import counted, in_order, listed

Nodes = tuple[str, ...]


def recorded_faults(world: World) -> list[Fault]:
    """Return the network faults, crashes and lost disks so far, in chronological order."""
    faults = [*_network_faults(world), *_repeated_messages(world), *_joined(_crashes(world))]
    return sorted(faults, key=lambda fault: fault.ts)


def _network_faults(world: World) -> Iterator[Fault]:
    """Yield each fault once, even if it lasts through several changes of the network."""
    starts = [(at_s, server) for at_s, server, what, _ in world.trace if what == "node_started"]
    active: list[Fault] = []
    for at_s, (links, conditions) in world.network.changes.items():
        servers = {server for started_s, server in starts if started_s <= at_s}
        current = [_without_obvious_peers(cut, servers) for cut in (*_partitions(links), *_one_way_cuts(links))]
        current += _unreliability(conditions, tuple(world.servers))

        lasting = []
        for fault in active:
            if (untimed := replace(fault, ts="")) in current:
                current.remove(untimed)
                lasting.append(fault)
            else:
                yield replace(fault, end_ts=utc(at_s))
        active = [*lasting, *(replace(fault, ts=utc(at_s)) for fault in current)]

    yield from active


def _partitions(links: Sequence[Link]) -> Iterator[Fault]:
    """Describe the links that are blocked in both directions: each isolated server, and each smaller side."""
    mutual = [(sender, to) for sender, to in links if (to, sender) in links]
    described: set[Link] = set()
    for nodes, peers in _sides(mutual):
        between = split([nodes, peers])
        if len(nodes) == 1 or not described.issuperset(between):
            described.update(between)
            yield Fault("", "partition", nodes=nodes, peers=peers)


def _one_way_cuts(links: Sequence[Link]) -> Iterator[Fault]:
    one_way = [(sender, to) for sender, to in links if (to, sender) not in links]
    for senders, receivers in _sides(one_way):
        if len(senders) <= len(receivers):
            yield Fault("", "partition", nodes=senders, direction="from", peers=receivers)
        else:
            yield Fault("", "partition", nodes=receivers, direction="to", peers=senders)


def _sides(links: Iterable[Link]) -> list[tuple[Nodes, Nodes]]:
    """Return each group of senders with the receivers that they cannot reach, the smallest group first."""
    receivers_of = defaultdict(list)
    for sender, to in links:
        receivers_of[sender].append(to)

    senders_to = defaultdict(list)
    for sender, receivers in receivers_of.items():
        senders_to[tuple(in_order(receivers))].append(sender)

    sides = [(tuple(in_order(senders)), receivers) for receivers, senders in senders_to.items()]
    return sorted(sides, key=lambda side: len(side[0]))


def _without_obvious_peers(partition: Fault, servers: set[str]) -> Fault:
    """Omit the peers if they are all other servers."""
    return replace(partition, peers=()) if servers <= {*partition.nodes, *partition.peers} else partition


def _unreliability(conditions: Conditions, nodes: Nodes) -> Iterator[Fault]:
    """Describe bad conditions as one fault, which is named after the worst of its effects."""
    effects = {}
    if conditions.loss:
        effects["drop"] = f"dropped {conditions.loss:.0%} of the messages"
    if (delay_s := max(conditions.delay_s_max, conditions.straggler_s)) > NORMAL.delay_s_max:
        effects["delay"] = f"delayed messages by up to {delay_s:g} s"
    if conditions.duplication:
        effects["duplicate"] = f"duplicated {conditions.duplication:.0%} of the messages"

    if effects:
        yield Fault("", next(iter(effects)), nodes=nodes, effect=listed(list(effects.values())))


def _repeated_messages(world: World) -> Iterator[Fault]:
    """Describe all copies of old messages as one fault, because there can be hundreds."""
    if times_s := world.network.repeated_at_s:
        effect = f"delivered {counted(len(times_s), 'old message')} again"
        yield Fault(utc(times_s[0]), "duplicate", nodes=tuple(world.servers), end_ts=utc(times_s[-1]), effect=effect)


def _crashes(world: World) -> Iterator[Fault]:
    down: dict[str, Fault] = {}
    for at_s, server, what, _ in world.trace:
        if what == "crashed":
            down.setdefault(server, Fault(utc(at_s), "kill", nodes=(server,)))
        elif what == "disk_replaced":
            down[server] = replace(down[server], action="lose_disk")
        elif what == "node_started" and server in down:
            yield replace(down.pop(server), end_ts=utc(at_s))

    yield from down.values()


def _joined(crashes: Iterable[Fault]) -> Iterator[Fault]:
    """Combine the crashes that begin and end together."""
    victims: dict[tuple[str, str, str], list[str]] = defaultdict(list)
    for crash in crashes:
        victims[crash.ts, crash.action, crash.end_ts] += crash.nodes

    for (ts, action, end_ts), nodes in victims.items():
        yield Fault(ts, action, nodes=tuple(in_order(set(nodes))), end_ts=end_ts)
