"""Add the violations that the lab found in the logs while it ran. Kubernetes may have deleted their lines since."""

from msgspec.structs import replace

from raft_zmq.events import Event
from raftlab.base.rules import ELECTION_SAFETY, Rule
from raftlab.verdict.facts import SITUATIONS_FILE, Run, SeenViolation
from raftlab.verdict.verdict import Checked, Violation

LINES_GONE = f"The lab saw this during the run. The logs have lost lines since, which {SITUATIONS_FILE} keeps."


def identity(check: str, violation: Violation) -> tuple[str | int, ...]:
    """The event that failed a check. The sentence and the line numbers depend on which other lines exist."""
    if check == ELECTION_SAFETY.id:  # any line that names the second leader shows it
        return check, violation.term
    return check, violation.node, violation.ts


def with_seen_violations(run: Run, rule: Rule, checked: Checked | None) -> Checked | None:
    """The result of the rule's check, with the violations that it could not find again."""
    seen = run.fault_scenario.seen_in_logs if run.fault_scenario else []
    of_rule = [one for one in seen if one.check == rule.id]
    found = {identity(rule.id, violation) for violation in checked.violations} if checked else set()
    lost = [_located(run, one) for one in of_rule if identity(rule.id, one.violation) not in found]
    if not lost:
        return checked

    checked = checked or Checked(len(lost), "seen during the run")
    return replace(checked, violations=[*checked.violations, *lost])


def _located(run: Run, seen: SeenViolation) -> Violation:
    """Refer to the lines by their numbers in the collected logs."""
    places = [line.place for line in run.of(Event) if line.raw in seen.lines]
    if len(places) >= len(seen.lines):
        return replace(seen.violation, evidence=tuple(places))
    return replace(seen.violation, evidence=(*places, SITUATIONS_FILE), why=(*seen.violation.why, LINES_GONE))
