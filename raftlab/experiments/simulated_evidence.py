"""Convert a simulated run into evidence for an experiment's expectations."""

from raftlab.checker.facts import Histories
from raftlab.experiments.expectations import Evidence
from raftlab.experiments.situations import Election, Install
from raftlab.simulator.world import World


def evidence_of(world: World) -> Evidence:
    """Extract the evidence. The simulator has already checked Raft's rules after every step."""
    leader = world.leader()
    records = [each for client in world.clients for each in client.history]
    return Evidence(
        histories=Histories(operations=sorted(records, key=lambda record: record.call)),
        elections=[
            Election(at_s, place, details[0]["term"])
            for at_s, place, what, details in world.trace
            if what == "became_leader"
        ],
        installs=[Install(at_s, place) for at_s, place, what, _ in world.trace if what == "snapshot_installed"],
        voters=len(leader.core.status().membership.voters) if leader else 0,
        rules_checked_on=f"{world.counts['core_step']:,} node steps",
    )
