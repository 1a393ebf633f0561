"""Decide whether a server recovered after the last fault, based on its responses and process states."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from raftlab.experiments.judging.expectations import Status
from raftlab.verdict.findings import Finding, NodeCrashed, NodeUnresponsive, SplitBrain, WritesUnavailable
from raftlab.verdict.words import listed


class NodeResponses(NamedTuple):
    """The state of the nodes at `now_s`. The last fault ended at `ended_s`; only responses after `asked_s` count."""

    now_s: float
    ended_s: float
    asked_s: float
    has_written: bool  # since the last fault
    silent: Sequence[str] = ()  # the nodes without a valid response
    without_data: Sequence[str] = ()  # restarted with an empty disk; there is no standard way for such a node to rejoin
    not_rejoined: Sequence[str] = ()  # the subset that has not responded since
    exit_codes: Mapping[str, int] = {}  # of the nodes that have exited
    exited_s: Mapping[str, float] = {}  # when they did, if that is known

    @property
    def overdue(self) -> list[str]:
        """The nodes that should have responded but have not."""
        return [name for name in self.silent if name not in self.without_data]

    @property
    def is_complete(self) -> bool:
        """Whether waiting longer would make no difference."""
        return self.has_written and not self.overdue


class Recovery(NamedTuple):
    """The result. The output of the nodes in `broken` helps to explain it."""

    status: Status
    detail: str
    findings: tuple[Finding, ...] = ()
    broken: Sequence[str] = ()


def of_processes(seen: NodeResponses) -> Recovery:
    """Decide whether the server has recovered, judging by its responses and by the exits of its processes.

    It must have acknowledged a write, and all nodes must be running and responsive, unless they restarted without data.
    """
    at_ns = int(seen.now_s * 1e9)
    silent_s = seen.now_s - seen.asked_s
    hanging = [name for name in seen.overdue if name not in seen.exit_codes]

    found: list[Finding] = [_crashed(seen, name) for name in seen.exit_codes]
    problems = [f"{name} exited with code {code}" for name, code in seen.exit_codes.items()]
    if hanging:
        found.append(NodeUnresponsive(tuple(hanging), silent_s, at_ns))
        problems.append(f"{listed(hanging)} kept running, but gave no valid response for {silent_s:.0f} s")
    if not seen.has_written:
        found.append(_unavailable(seen))
        problems.insert(0, _no_write(seen))

    broken = [*seen.exit_codes, *hanging]
    has_crashed_with_data = any(name not in seen.without_data for name in seen.exit_codes)
    if not seen.is_complete or has_crashed_with_data:
        wiped = f". {listed(seen.without_data)} had restarted without data" if seen.without_data else ""
        return Recovery("failed", f"{'; '.join(problems)}{wiped}", tuple(found), broken)

    but = f", except {listed(seen.silent)}, which had restarted without data" if seen.silent else ""
    return Recovery("passed", "; ".join([f"all nodes responded at the end{but}", *problems]), (), broken)


def of_pods(seen: NodeResponses) -> Recovery:
    """Decide whether a server in pods has recovered: it has acknowledged a write, and its pods respond.

    A slow replica is never a failure, because its recovery time depends on Kubernetes and on the data size.
    """
    if not seen.has_written:
        return Recovery("failed", _no_write(seen), (_unavailable(seen),))
    if seen.overdue:
        silent_s = seen.now_s - seen.asked_s
        return Recovery(
            "inconclusive", f"{listed(seen.overdue)} did not respond for {silent_s:.0f} s, and may be starting"
        )
    if seen.not_rejoined:
        return Recovery("passed", f"the other pods responded at the end. {damage(seen)}")
    return Recovery("passed", "all pods responded at the end")


def with_primaries(result: Recovery, primaries: Sequence[str], have_diverged: bool, at_s: float) -> Recovery:
    """Handle several nodes still acknowledging writes at the timeout. If their data agrees, they may be forwarding."""
    if result.status != "passed" or len(primaries) < 2:
        return result

    detail = f"{listed(primaries)} still acknowledged writes after the last fault"
    if not have_diverged:
        return Recovery("inconclusive", f"{detail}, although only one node did so before the fault")
    return Recovery("failed", f"{detail} (split brain)", (SplitBrain(tuple(primaries), int(at_s * 1e9)),))


def damage(seen: NodeResponses) -> str:
    """Describe any damage that the user must repair; "" if there is none."""
    lost = seen.not_rejoined
    return f"{listed(lost)} did not rejoin after losing its volume, and may need manual repair." if lost else ""


def _crashed(seen: NodeResponses, name: str) -> NodeCrashed:
    at_s = seen.exited_s.get(name, seen.now_s)
    return NodeCrashed(name, seen.exit_codes[name], at_ns=int(at_s * 1e9))


def _unavailable(seen: NodeResponses) -> WritesUnavailable:
    return WritesUnavailable(seen.now_s - seen.ended_s, int(seen.now_s * 1e9))


def _no_write(seen: NodeResponses) -> str:
    return f"no write was acknowledged for {seen.now_s - seen.ended_s:.0f} s at the end of the run"
