"""Compare what the nodes logged with what the lab was asked to deploy. A pass of something else proves nothing."""

from collections.abc import Iterator
from typing import NamedTuple

from raft_zmq.events import MembershipChanged, NodeStarted
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.verdict import Checked, Violation
from raftlab.verdict.words import counted

BUILT_IN = "built-in"  # in the event node_started
_OTHER_RAFT_CAUSE = "lab_chart_values or an edit of the chart selects another image, or sets RAFT_IMPLEMENTATION."
_OTHER_SIZE_CAUSE = "The lab kept a cluster that had another size, or the chart does not use the value `replicas`."


class _Configuration(NamedTuple):
    """The members that a node had when its Raft log reached `log_index`."""

    log_index: int
    members: set[str]
    place: str


def as_requested(run: Run) -> Checked | None:
    """Check that the cluster had the requested Raft implementation and number of nodes.

    Returns None if there is no difference, because that tests no rule. Logs can begin before the deployment.
    """
    violations = [*_other_rafts(run), *_other_size(run)]
    missing = []
    is_named = any(start.event.implementation for start in run.of(NodeStarted))
    if run.request.raft not in ("", BUILT_IN) and not is_named:
        missing.append(f"No node_started event shows that the nodes ran {run.request.raft}.")

    if not violations and not missing:
        return None
    return Checked(len(run.logs), "the Raft and the number of nodes", violations, missing)


def _other_rafts(run: Run) -> Iterator[Violation]:
    configuration = _newest_configuration(run)
    last_starts = {start.node: start for start in run.of(NodeStarted)}

    for node, start in last_starts.items():
        is_removed = configuration is not None and node not in configuration.members
        found = start.event.implementation
        if run.request.raft and found not in ("", run.request.raft) and not is_removed:
            what = f"The lab was asked to test {_named(run.request.raft)}, but {node} ran {_named(found)}."
            yield Violation(node=node, what=what, evidence=(start.place,), usual_causes=(_OTHER_RAFT_CAUSE,))


def _named(raft: str) -> str:
    return "the built-in Raft" if raft == BUILT_IN else raft


def _other_size(run: Run) -> Iterator[Violation]:
    found = _newest_configuration(run)
    if run.request.nodes and found and len(found.members) != run.request.nodes:
        what = f"The lab was asked for {counted(run.request.nodes, 'node')}, but the cluster had {len(found.members)}."
        yield Violation(what=what, evidence=(found.place,), usual_causes=(_OTHER_SIZE_CAUSE,))


def _newest_configuration(run: Run) -> _Configuration | None:
    """Return the newest of the nodes' final configurations, by log index.

    A node that lags or was removed still has an older one.
    """
    known = filter(None, map(_last_configuration, run.logs))
    return max(known, key=lambda configuration: configuration.log_index, default=None)


def _last_configuration(log: NodeLog) -> _Configuration | None:
    for line in reversed(log.events):
        event = line.event
        if isinstance(event, MembershipChanged) and event.voters:
            return _Configuration(event.index, {*event.voters, *event.learners}, line.place)
        if isinstance(event, NodeStarted) and event.members:
            return _Configuration(event.last_log_index, set(event.members), line.place)
    return None
