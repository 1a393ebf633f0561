"""Checks of the client scenario and the histories."""

import re
from collections.abc import Sequence

from msgspec import UNSET
from msgspec.structs import replace

from raftlab.verdict import times
from raftlab.verdict.explaining import primaries
from raftlab.verdict.explaining.client_words import Utc, count_clients
from raftlab.verdict.explaining.finding_text import STALE_BY_DESIGN, headline, render
from raftlab.verdict.facts import Histories, Run
from raftlab.verdict.findings import LostWrite, StaleRead
from raftlab.verdict.histories.aggregates import final_read
from raftlab.verdict.histories.anomalies import Anomalies
from raftlab.verdict.inferences import coverage
from raftlab.verdict.inferences.empty_disks import NO_VOLUME, EmptyMajority, empty_majority
from raftlab.verdict.inferences.late_elections import has_applied_all_writes, late_elections
from raftlab.verdict.linearizability import SearchOutcome
from raftlab.verdict.verdict import Checked, Violation
from raftlab.verdict.words import clock, counted, listed, violation

IN_MEMORY = "the nodes keep their data in memory, so they may lose it in this run"
NO_CLIENT = "there is no test client whose history could be checked"
_RESULT = re.compile(r"RESULT: (passed|failed), (\d{1,9}) of (\d{1,9}) steps (?:passed|held)")  # "held" is older


def scenario(run: Run) -> Checked | None:
    """Check that every step of the client scenario passed. Returns None if the run had no such scenario."""
    if run.client is None:
        return None
    log = "\n".join(run.client).strip()
    if not log:
        return Checked(0, "client.log is empty", missing=["client.log is empty. Collect the client's output."])
    if "Step " not in log:
        return None  # the log of a workload

    results = _RESULT.findall(log)
    if not results:
        missing = (
            "client.log has no `RESULT: …` line, so the scenario had not finished. Collect the log again once it has."
        )
        return Checked(0, "no result", missing=[missing])

    result, passed, steps = results[-1]
    what = f"The client scenario {result}: {passed} of {steps} steps passed."
    violations = [Violation(what=what, why=("See client.log for the result of each step.",))]
    is_passed = result == "passed" and passed == steps
    return Checked(int(steps), f"{result}, {passed} of {steps} steps passed", [] if is_passed else violations)


def acknowledged_writes(run: Run) -> Checked:
    """Find writes that no node returns anymore. A node that is merely lagging has not lost them."""
    histories = run.histories
    if run.had_no_client:
        return Checked(0, "", untested=NO_CLIENT)
    if histories.error:
        return Checked(0, "no complete client history", missing=[histories.error])
    if run.allows_lost_writes:
        return Checked(0, "", untested=IN_MEMORY)

    checked = histories.count_checked_writes()
    to_utc = times.to_utc(run)
    anomalies = Anomalies(histories, run.allows_stale_reads)
    lost = [_with_election(run, finding, to_utc) for finding in anomalies.lost_writes()]

    unclear = anomalies.doubts()
    if run.allows_stale_reads and histories.model != "register":
        unread = (key for key, own in histories.by_key.items() if not final_read(own))
        unclear += [f"Key {key} was not read after its last write, so a loss would go unnoticed." for key in unread]
    if anomalies.misrouted:
        unclear = [
            f"Responses are misrouted, so reads cannot prove that a write was lost. {headline(anomalies.misrouted)}"
        ]
    missing = [*histories.weighed.questions, *unclear, *_undecided(histories)]
    if not checked and not missing:
        missing = ["No acknowledged write is followed by a read of its key. Read all keys at the end."]

    detail = f"{counted(checked, 'acknowledged write')} followed by a read of the key"
    if run.primary:
        detail = primaries.summary(run, len(lost), checked)
        lost = [] if run.primary.asynchronous else lost

    result = _after_last_read(run, Checked(checked, detail, lost, missing, untested_parts=_unread(histories)))
    emptied = empty_majority(run)
    return _after_losing_disks(run, result, emptied) if emptied else result


def _unread(histories: Histories) -> list[str]:
    """A sentence about the acknowledged writes that no read of their key follows, if there are any."""
    writes = histories.acknowledged_writes
    unread = len(writes) - histories.count_checked_writes()
    return [f"The loss of {unread} of {len(writes)} acknowledged writes, because no read followed."] if unread else []


def _after_last_read(run: Run, result: Checked) -> Checked:
    """Extend the result of the lost-write check with what is known about elections after the clients' last read.

    A cluster outlives its test client, so later elections are normal, unless the run itself has caused them.
    """
    late = late_elections(run)
    if not late or not result.checked or result.violations:
        return result

    latest = late[-1]
    if has_applied_all_writes(run, latest):
        proof = f"the digests show that {latest.node} still had all of them as the leader of term {latest.term}"
        return replace(result, detail=f"{result.detail}; {proof}")

    first = late[0]
    elected = f"{first.node} won term {first.term} at {clock(first.ts)}"
    clients_end = coverage.cover(run).clients_end
    if any(fault.ts >= clients_end for fault in run.faults):
        doubt = f"{elected}, after the clients' last read. Keep a workload running until the last fault has ended."
        return replace(result, missing=[*result.missing, doubt])

    part = f"Lost writes since {elected}, because no read followed and the logs do not decide it."
    return replace(result, untested_parts=[*result.untested_parts, part])


def _after_losing_disks(run: Run, result: Checked, emptied: EmptyMajority) -> Checked:
    """Revise the result of the lost-write check for a run in which a majority of the nodes lost their disks.

    Reads from before the loss of a majority's disks say nothing about what is left.
    """
    if result.violations:
        return replace(result, violations=[_with_empty_disks(found, emptied) for found in result.violations])

    to_utc = times.to_utc(run)
    writes = [write for write in run.histories.acknowledged_writes if to_utc(write.return_ or write.call) < emptied.ts]
    reads = (operation for operation in run.histories.operations if operation.op == "get" and operation.result == "ok")
    read_keys = {read.key for read in reads if to_utc(read.call) > emptied.ts}
    unread = [write for write in writes if write.key not in read_keys]
    if not unread:
        return result

    what = f"{emptied} after {counted(len(writes), 'acknowledged write')}."
    _, has_same_clock = times.utc_offset_s(run)
    if emptied.holders or read_keys or not has_same_clock:
        kept = f" {listed(emptied.holders)} may still have the data." if emptied.holders else ""
        doubt = f"{what}{kept} No later read shows that key {unread[0].key} survived. Usual cause: {NO_VOLUME}"
        return replace(result, missing=[doubt, *result.missing])

    why = "No other node's log shows all committed entries, and no later read returned a value."
    lost = violation(emptied.starts[-1], what, why, evidence=[start.place for start in emptied.starts])
    return replace(result, detail=str(emptied), violations=[replace(lost, usual_causes=(NO_VOLUME,))])


def _with_empty_disks(lost: Violation, emptied: EmptyMajority) -> Violation:
    if lost.ts < emptied.ts:
        return lost
    why = (*lost.why, f"{emptied} by {clock(emptied.ts)}.")
    return replace(lost, why=why, usual_causes=(NO_VOLUME,), cause=NO_VOLUME)


def _with_election(run: Run, lost: LostWrite, to_utc: Utc) -> Violation:
    """Render the violation with the last election before the read finished, as the new leader may lack the write."""
    rendered = render(lost, to_utc)
    acknowledged = to_utc(min((write.return_ or write.call for write in lost.writes), default=0))
    read_end = to_utc(lost.read.return_ or lost.read.call)
    elections = [line for line in coverage.elections(run) if acknowledged <= line.ts <= read_end]
    elected = (f"{line.node} became the leader of term {line.term} at {clock(line.ts)}." for line in elections[-1:])
    return replace(rendered, why=(*rendered.why, *elected))


def linearizability(run: Run) -> Checked:
    """Check that each operation takes effect atomically between its invocation and its response.

    See §8, and Herlihy & Wing 1990.
    """
    if run.had_no_client:
        return Checked(0, "", untested=NO_CLIENT)
    if run.histories.error:
        return Checked(0, "no complete client history", missing=[run.histories.error])
    if run.allows_lost_writes:
        return Checked(0, "", untested=IN_MEMORY)

    operations = run.histories.operations
    to_utc = times.to_utc(run)
    anomalies = Anomalies(run.histories, run.allows_stale_reads)
    may_lose_writes = run.primary and run.primary.asynchronous  # a new primary may be behind
    found = anomalies.wrong_values() if may_lose_writes else anomalies.of_keys()
    violations = [_with_setting(run, render(anomaly, to_utc)) for anomaly in found]
    doubts = _doubts_about_order(run.histories, [] if may_lose_writes else anomalies.undecided_keys())

    unknown = sum(operation.result == "unknown" for operation in operations)
    completed = sum(operation.result == "ok" for operation in operations)
    detail = (
        f"{counted(completed, 'operation')} by {count_clients(operations)} on "
        f"{counted(len(run.histories.by_key), 'key')}; {unknown} more without a response"
    )
    return Checked(completed, detail, violations, doubts)


def _doubts_about_order(histories: Histories, undecided_stale_keys: Sequence[str]) -> list[str]:
    """Why a history without a violation may still not be linearizable."""
    doubts = [*histories.weighed.questions, *_undecided(histories)]
    if histories.limit:
        doubts.append(histories.limit)
    for key in undecided_stale_keys:
        doubts.append(
            f"key {key}: the search with stale reads ran out of time or memory. Use more keys in the workload."
        )
    if not any(operation.result == "ok" and operation.output is not UNSET for operation in histories.operations):
        doubts.append("No response contains a value, so there is nothing to check. Add reads to the workload.")
    return doubts


def _with_setting(run: Run, found: Violation) -> Violation:
    """Add to the usual causes of a stale read that a server under test may serve such reads by design.

    This project's nodes have no such setting.
    """
    if not run.outputs or not isinstance(found.finding, StaleRead):
        return found
    return replace(found, usual_causes=(*found.usual_causes, STALE_BY_DESIGN), cause=f"{found.cause} {STALE_BY_DESIGN}")


def _undecided(histories: Histories) -> list[str]:
    return [
        f"key {verdict.key}: undecided after {verdict.steps} steps for {verdict.operations} operations. "
        "Use more keys in the workload."
        for verdict in histories.verdicts
        if verdict.outcome is SearchOutcome.UNDECIDED
    ]
