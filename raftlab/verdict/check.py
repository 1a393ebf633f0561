"""Run all checks on the files of a run."""

from collections.abc import Callable, Iterator
from functools import partial

import msgspec

from raftlab.base import rules
from raftlab.base.rules import Rule
from raftlab.verdict import safety_tests
from raftlab.verdict.checks import clients, deletions, elections, fault_scenario, inputs, logs, requested, restarts
from raftlab.verdict.checks.check_playbook import judge_period
from raftlab.verdict.checks.seen_earlier import with_seen_violations
from raftlab.verdict.explaining.ending import ending_of
from raftlab.verdict.explaining.fault_words import faults_before
from raftlab.verdict.explaining.promises import as_promised
from raftlab.verdict.explaining.remedy import remedies
from raftlab.verdict.explaining.usual_causes import cause_in_logs
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.coverage import cover
from raftlab.verdict.verdict import (
    UNKNOWN_IN_GAPS,
    VIOLATIONS_MAX,
    Checked,
    Ending,
    Remedy,
    Result,
    Verdict,
    Violation,
    by_time,
    of,
    to_check,
)
from raftlab.verdict.words import problem_in

# A check returns None if it does not apply: the run has no client scenario, simulator or expectations.
Check = Callable[[Run], Checked | None]
_Results = dict[str, tuple[Rule, Checked]]  # by the rule's title

CHECKS_OF_EVENTS: dict[Rule, Check] = {  # based on the events that nodes log
    rules.NODE_LOGS: inputs.node_logs,
    rules.ELECTION_SAFETY: elections.election_safety,
    rules.ONE_VOTE_PER_TERM: elections.one_vote,
    rules.TERM_NEVER_GOES_BACK: elections.terms_never_decrease,
    rules.LEADER_APPEND_ONLY: logs.leader_append_only,
    rules.LOG_MATCHING: logs.log_matching,
    rules.LEADER_COMPLETENESS: logs.leader_completeness,
    rules.STATE_MACHINE_SAFETY: logs.state_machine_safety,
    rules.COMMITTED_ENTRIES_STAY: logs.committed_entries_stay,
}
CHECKS_OF_LOGS: dict[Rule, Check] = {  # need no history, so the fault scenario repeats them while it runs
    **CHECKS_OF_EVENTS,
    rules.TRUNCATES_ONLY_A_CONFLICT: deletions.truncates_only_a_conflict,
    rules.STATE_SURVIVES_RESTARTS: restarts.state_survives_restarts,
}
CHECKS: dict[Rule, Check] = {
    **CHECKS_OF_LOGS,
    rules.ACKNOWLEDGED_BY_A_MAJORITY: fault_scenario.writes_need_majority,
    rules.MAJORITY_COMMITS: fault_scenario.majority_commits,
    rules.ACKNOWLEDGED_WRITES: clients.acknowledged_writes,
    rules.LINEARIZABILITY: clients.linearizability,
    rules.CLIENT_SCENARIO: clients.scenario,
    rules.FAULT_SCENARIO: fault_scenario.completed,
    rules.AS_REQUESTED: requested.as_requested,
    rules.COLLECTED_FILES: inputs.collected_files,
    rules.SIMULATOR: inputs.simulator,
    rules.EXPECTATION: inputs.expectations,
    rules.WORKS_AT_THE_END: inputs.works_at_the_end,
}


def check_run(run: Run) -> Verdict:
    """Run all checks. The run passes if every check passes, and is inconclusive if any check lacks evidence."""
    skipped = tuple(CHECKS_OF_EVENTS) if run.outputs or run.has_only_history else ()  # such a run has no events
    results, untested = _run_checks(run, skipped)
    _add_simulations(results, run)

    untested += _remove_untested(results)
    untested += tuple(part for _, checked in results.values() for part in checked.untested_parts)
    if inputs.lost_lines(run):
        _mark_as_unknown(results)

    promised = {title: (as_promised(rule, run), checked) for title, (rule, checked) in results.items()}
    not_checked = () if run.primary else skipped  # Raft's rules do not apply to a primary and its replicas
    return _verdict(run, promised, not_checked, untested)


def _run_checks(run: Run, skipped: tuple[Rule, ...]) -> tuple[_Results, tuple[str, ...]]:
    """Return the result of each check that applies, and sentences about what the run's period did not test."""
    applicable = {rule: check for rule, check in CHECKS.items() if rule not in skipped}
    done = {rule: with_seen_violations(run, rule, check(run)) for rule, check in applicable.items()}

    untested: tuple[str, ...] = ()
    if run.period:
        done, untested = judge_period(run.period, done)
    return {rule.title: (rule, checked) for rule, checked in done.items() if checked}, untested


def _add_simulations(results: _Results, run: Run) -> None:
    """Add what the simulator and the safety tests found while they ran."""
    if run.simulated and (broken := run.simulated.violation):
        _add_simulated_violation(results, broken)
    if run.safety_tests:
        safety_tests.add_rows(results, run.safety_tests)


def _verdict(run: Run, results: _Results, not_checked: tuple[Rule, ...], untested: tuple[str, ...]) -> Verdict:
    """Combine the results of the checks into the verdict."""
    checks = tuple(to_check(rule, checked, fault_scenario.tested_by(run, rule)) for rule, checked in results.values())
    violations = [violation for found in results.values() for violation in _violations(run, *found)]
    violations.sort(key=partial(_order, run))
    simulated = run.safety_tests.violations if run.safety_tests else []

    result = _result({check.status for check in checks})
    ending = ending_of(run)
    if ending and violations and run.fault_scenario:  # the Raft has a bug, so advice on saving the data would mislead
        ending = msgspec.structs.replace(ending, reasons=tuple(map(problem_in, ending.reasons)))
    return Verdict(
        ok=result == "passed",
        result=result,
        violations=(*simulated, *violations),
        coverage=cover(run),
        checks=checks,
        remedies=_remedies(run, ending) if result == "inconclusive" else (),
        ending=ending,
        not_checked=tuple(rule.title for rule in not_checked),
        smallest_faults=run.simulated.smallest_faults if run.simulated else None,
        not_tested=(*(run.fault_scenario.not_tested if run.fault_scenario else ()), *untested, *_not_simulated(run)),
    )


def _remedies(run: Run, ending: Ending | None) -> tuple[Remedy, ...]:
    return remedies(run, ending, lines_may_return=inputs.lacks_only_unread_lines(run))


def _remove_untested(results: _Results) -> tuple[str, ...]:
    """Remove the rules that had nothing to judge, and return a sentence for each reason."""
    titles: dict[str, list[str]] = {}  # by reason
    for title, (_, found) in list(results.items()):
        if found.untested and not found.violations:
            titles.setdefault(found.untested, []).append(title)
            del results[title]
    return tuple(f"{', '.join(names)}: {reason}." for reason, names in titles.items())


def _mark_as_unknown(results: _Results) -> None:
    """Note missing evidence for each log-based check that found no violation, since a missing line might show one.

    The check of the logs says which are missing.
    """
    for rule, checked in results.values():
        if rule in CHECKS_OF_LOGS and rule != rules.NODE_LOGS and not checked.violations:
            checked.missing.append(UNKNOWN_IN_GAPS)


def _not_simulated(run: Run) -> list[str]:
    """Return sentences about what the safety tests did not cover.

    Only a run of the lab is expected to have safety tests.
    """
    if run.safety_tests:
        return run.safety_tests.not_tested
    return [safety_tests.SKIPPED] if run.fault_scenario else []


def _add_simulated_violation(results: _Results, broken: Violation) -> None:
    """File the violation under its rule. A rule that the logs cannot show replaces the simulator's own row."""
    if broken.rule not in results:
        rule = Rule(broken.rule_id, broken.rule, broken.section, broken.claim, failure=broken.failure)
        _, steps = results.pop(rules.SIMULATOR.title)
        results[rule.title] = rule, steps

    _, checked = results[broken.rule]
    checked.violations = checked.violations or [broken]


def _result(statuses: set[str]) -> Result:
    if "fail" in statuses:
        return "failed"
    return "inconclusive" if "inconclusive" in statuses else "passed"


def _order(run: Run, one: Violation) -> tuple[bool, str]:
    """Return a key that sorts violations by time, because the first violation often causes the rest.

    For a database, lost writes come first. In the lab they come last, so that they never lead. Their time is
    the start of the read that missed the write, and that read may have waited for the restart or election that lost it.
    """
    is_lost_write = one.rule_id == rules.ACKNOWLEDGED_WRITES.id
    is_secondary = not is_lost_write if run.primary else is_lost_write and run.fault_scenario is not None
    return is_secondary, by_time(one)


def _violations(run: Run, rule: Rule, checked: Checked) -> Iterator[Violation]:
    """The rule's first violations, with its descriptions, the command that reruns the run, and the preceding faults.

    The faults come last, because they are rarely the cause: Raft tolerates them.
    """
    observed = (violation for violation in checked.violations if not violation.simulated)
    for violation in sorted(observed, key=lambda violation: violation.ts)[:VIOLATIONS_MAX]:
        why = (*violation.why, *faults_before(run, violation.ts))
        described = violation if violation.rule else of(rule, violation)
        causes = described.usual_causes or _usual_causes(run, described)
        yield msgspec.structs.replace(described, why=why, usual_causes=causes, repeat=run.repeat)


def _usual_causes(run: Run, violation: Violation) -> tuple[str, ...]:
    """Return the bug that usually causes this violation, if the run is one of the lab's fault scenario.

    Only in the lab is the code the suspect. Elsewhere, somebody may have replaced a disk.
    """
    cause = cause_in_logs(violation.rule_id)
    return (cause,) if cause and run.fault_scenario else ()
