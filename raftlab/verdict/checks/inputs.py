"""Check that the input files are complete, since all other checks depend on them."""

from collections.abc import Iterator
from typing import NamedTuple

from raft_zmq.events import ClusterRecovered, Event, LogLinesDropped, MembershipChanged, NodeStarted
from raftlab.verdict.explaining.ending import ending_of
from raftlab.verdict.explaining.finding_text import render
from raftlab.verdict.facts import Expectation, NodeLog, Run
from raftlab.verdict.inferences.configurations import removal
from raftlab.verdict.inferences.coverage import cover
from raftlab.verdict.inferences.gaps import POD_GONE, ROTATED, describe_gap, unlogged_terms
from raftlab.verdict.parsers.evidence_file import MANIFEST_FILE, Manifest
from raftlab.verdict.times import to_utc, utc_offset_s
from raftlab.verdict.verdict import Checked, Gap, Violation
from raftlab.verdict.words import clock, counted, printable

_QUOTE_LENGTH_MAX = 400  # enough for an error with its fix


class _Missing(NamedTuple):
    """A part of the logs that is gone. If it is excused, the verdict lists it as not tested."""

    text: str
    is_excused: bool = False
    may_return: bool = False  # the lines may be on a volume that could not be read


def node_logs(run: Run) -> Checked:
    """Find missing logs, and events that are missing or invalid."""
    missing = [run.manifest.diagnosis.summary] if run.manifest and run.manifest.diagnosis else []
    missing += run.period.problems if run.period else []
    missing += lost_lines(run)

    processes = {(line.node, line.process) for line in run.of(Event)}
    counts = {"node": len(run.logs), "process run": len(processes), "line": sum(log.lines for log in run.logs)}
    detail = ", ".join(counted(number, noun) for noun, number in counts.items())
    other_lines = [place for log in run.logs for place in log.other_lines]
    if other_lines:
        others = counted(len(other_lines), "line is not an event", "lines are not events")
        detail += f"; {others}, the first at {other_lines[0]}"

    excused = [] if run.period else [part.text for part in _missing_parts(run) if part.is_excused]
    if run.manifest and (recovery := next(run.of(ClusterRecovered), None)):
        excused.append(f"The nodes and any client before the restore or recovery at {clock(recovery.ts)}.")
    return Checked(len(run.logs), detail, missing=missing, untested_parts=excused)


def lost_lines(run: Run) -> list[str]:
    """Describe each part of a node's log that the checks need and cannot read."""
    with_gaps = {covered.node for covered in cover(run).nodes if covered.gaps}  # a gap says why a log is empty
    logs = [log for log in run.logs if _is_needed(run, log.node) and (log.lines or log.node not in with_gaps)]
    lost = [problem for log in logs for problem in _problems(log)]
    return lost + [part.text for part in _missing_parts(run) if not part.is_excused]


def lacks_only_unread_lines(run: Run) -> bool:
    """Whether lines are missing, and a collection can get all of them once their nodes run."""
    parts = [part for part in _missing_parts(run) if not part.is_excused]
    return bool(parts) and all(part.may_return for part in parts)


def collected_files(run: Run) -> Checked | None:
    """Report the files that have lost lines since their collection. None if none has, because that tests no rule."""
    return Checked(0, f"they differ from {MANIFEST_FILE}", missing=run.altered_files) if run.altered_files else None


def works_at_the_end(run: Run) -> Checked | None:
    """Report a cluster that is down, or may be. That violates no rule, but nothing shows that its writes survive."""
    ending = ending_of(run)
    if ending and ending.state in ("down", "unknown"):
        return Checked(0, "no working majority was found", missing=[ending.summary])
    return None


def simulator(run: Run) -> Checked | None:
    """Count the steps that the simulator checked. Any violation is added later."""
    return Checked(run.simulated.steps, f"{run.simulated.steps:,} node steps") if run.simulated else None


def expectations(run: Run) -> Checked | None:
    """Find the experiment's unmet expectations."""
    if not run.expectations:
        return None

    detail = "; ".join(f"{expectation.expectation}: {expectation.detail}" for expectation in run.expectations)
    missed = []
    missing = []
    for expectation in run.expectations:
        if expectation.status == "failed":
            missed += _missed(run, expectation)
        elif expectation.status == "inconclusive":
            missing.append(f"{expectation.expectation}: {expectation.detail}")
    return Checked(len(run.expectations), detail, missed, missing)


def _missed(run: Run, failed: Expectation) -> list[Violation]:
    rendered = [render(finding, to_utc(run)) for finding in failed.findings]
    kind = failed.kind or failed.expectation.partition(":")[0]  # files of earlier releases have only the label
    return rendered or [Violation(what=f"Expected {failed.expectation}. Found: {failed.detail}.", expectation=kind)]


def members(run: Run) -> dict[str, str]:
    """Return every server that was ever a member, with the first line that mentions it."""
    if run.period:
        return dict.fromkeys(run.period.members, MANIFEST_FILE)

    named: dict[str, str] = {}
    for started in run.of(NodeStarted):
        for node in started.event.members:
            named.setdefault(node, started.place)
    for change in run.of(MembershipChanged):
        for node in (*change.event.voters, *change.event.outgoing, *change.event.learners):
            named.setdefault(node, change.place)
    return named


def _is_needed(run: Run, node: str) -> bool:
    """Whether the checks need this node's log."""
    if run.period:
        return node in run.period.members

    file = run.manifest.file_of(node) if run.manifest else None
    has_no_runs = file and not file.runs and file.state != "deleted"
    is_set_aside = has_no_runs and any(run.of(ClusterRecovered))  # all its lines precede a recovery
    return not is_set_aside


def _missing_parts(run: Run) -> Iterator[_Missing]:
    """Yield each gap in the logs that the checks need, and each member's log that is missing entirely.

    A gap that ended before the clients began only limits the coverage.
    """
    coverage = cover(run)
    _, has_same_clock = utc_offset_s(run)
    begin = (coverage.judged_from or coverage.clients_begin) if has_same_clock else ""

    for node in coverage.nodes:
        for gap in node.gaps if _is_needed(run, node.node) else ():
            if gap.reason == ROTATED and not gap.begin and not run.manifest:
                yield _Missing(f"{node.node}.log does not begin with a node_started event: older lines are missing.")
            elif gap.reason == POD_GONE and (removed := removal(run, node.node)):
                yield _of_removed_node(run, node.node, removed.ts, begin)
            else:
                is_excused = bool(gap.end) and gap.end <= begin
                yield _Missing(f"{node.node} has {describe_gap(gap)}.", is_excused, _may_return(run, node.node, gap))

    present = {log.node for log in run.logs}
    for member, place in sorted(members(run).items()):
        if member not in present:
            yield _missing_log(run, member, place, begin)


def _may_return(run: Run, node: str, gap: Gap) -> bool:
    """Whether the node's journal may still fill the gap, because it was not read or has yet to be continued."""
    file = run.manifest.file_of(node) if run.manifest else None
    if not file or not file.runs:
        return False
    if file.runs[-1].error:
        return True
    return not gap.end if file.state == "deleted" else file.state != "running"


def _missing_log(run: Run, node: str, place: str, begin: str) -> _Missing:
    removed = removal(run, node)
    if run.manifest and removed:
        return _of_removed_node(run, node, removed.ts, begin)
    if run.manifest and _has_no_container(run.manifest, node):
        return _Missing(f"{node} is unchecked: it has no container, and its journal cannot be read.", may_return=True)
    return _Missing(f"{node}.log is missing, although {place} lists {node} as a member.")


def _has_no_container(manifest: Manifest, node: str) -> bool:
    is_down = any(standing.node == node and standing.state == "down" for standing in manifest.standings)
    return is_down and not manifest.directory and not manifest.file_of(node)


def _of_removed_node(run: Run, node: str, removed_ts: str, begin: str) -> _Missing:
    """Excuse the lines that scaling down has deleted, unless the node won an election in them."""
    text = f"{node} was removed at {clock(removed_ts)}, and its log is gone with its pod."
    terms = unlogged_terms(run, node)
    if terms and removed_ts > begin:
        return _Missing(f"{text} It had led term {max(terms)}.")
    return _Missing(text, is_excused=True)


def _problems(log: NodeLog) -> Iterator[str]:
    """Describe missing and unusable lines."""
    if log.lines == 0:
        yield f"{log.node}.log is empty."
    elif not log.events and not log.earlier_events:
        ending = f' It ends with "{printable(log.last_other_text, _QUOTE_LENGTH_MAX)}"' if log.last_other_text else ""
        yield f"{log.node}.log has {counted(log.lines, 'line')}, but no events.{ending}"
    yield from log.invalid_events
    for line in log.events:
        if isinstance(line.event, LogLinesDropped):
            yield (
                f"{line.place}: the node dropped {counted(line.event.lines, 'line')} because nothing was reading its "
                "output."
            )
