"""The experiments that test a deployment, in order. Each assumes that the cluster still works."""

from msgspec.structs import replace

from raftlab.experiments.plan.experiment_format import Expectations, Experiment, Step

_SAFE = Expectations(lost_writes=0, linearizable=True)

THROUGH_SERVICE = Experiment(
    name="through-service",
    lesson="Clients write and read at each pod, and through the Service if `service` names one.",
    steps=(),
    reach=("read_after_write",),
    expect=_SAFE,
)
LEADER_DELETED = Experiment(
    name="leader-deleted",
    lesson="Deleting the leader's pod loses no acknowledged write.",
    steps=(Step(action="restart", target="leader"),),
    reach=("write_after_fault",),
    expect=_SAFE,
)
LEADER_ISOLATED = Experiment(
    name="leader-isolated",
    lesson="An isolated leader commits nothing, and the others elect a new one.",
    steps=(Step(action="partition", target="leader", duration="5s", until="failover"),),
    expect=_SAFE,
)
ALL_DELETED = Experiment(
    name="all-deleted",
    lesson="Acknowledged writes survive the deletion of all pods.",
    steps=(Step(action="restart", target="all"),),
    reach=("write_after_fault",),
    expect=_SAFE,
)
# The pods are deleted before the clients start, so the history does not contain the writes that may be lost.
ALL_DELETED_IN_MEMORY = replace(
    ALL_DELETED,
    lesson="After all pods are deleted, the cluster works again. Its data is in memory, so it starts empty.",
    steps=(),
    reach=("read_after_write",),
)
# Kubernetes sets the pace of this step (rolling_update.py).
ROLLING_UPDATE = Experiment(
    name="rolling-update",
    lesson="A rolling update under load loses no acknowledged write.",
    steps=(Step(action="restart", target="all", duration="0s"),),
    reach=("write_after_fault",),
    expect=_SAFE,
)
ROLLING_UPDATE_IN_MEMORY = replace(
    ROLLING_UPDATE,
    lesson="After a rolling update, the cluster works again. Its data is in memory, so it may lose writes.",
    expect=Expectations(),
)


def _follower_deleted(nodes: int) -> Experiment:
    """Isolate so many other followers that every quorum includes the new pod."""
    last = Step(action="partition", target="other_follower", until="write_during_fault")
    meanwhile = Step(action="partition", target="other_follower", at="2s", duration="3s")
    isolations = [meanwhile] * ((nodes - 1) // 2 - 1)

    return Experiment(
        name="follower-deleted",
        lesson="A deleted follower catches up, so the leader can commit with a quorum that needs it.",
        steps=(
            Step(action="restart", target="follower", duration="2s"),
            *isolations,
            replace(last, at=meanwhile.at) if isolations else last,
        ),
        expect=_SAFE,
    )


def stages(nodes: int, in_memory: bool) -> list[Experiment]:
    of_all_pods = (ALL_DELETED_IN_MEMORY, ROLLING_UPDATE_IN_MEMORY) if in_memory else (ALL_DELETED, ROLLING_UPDATE)
    in_order = (THROUGH_SERVICE, _follower_deleted(nodes), LEADER_DELETED, LEADER_ISOLATED, *of_all_pods)
    return [replace(stage, nodes=nodes) for stage in in_order]
