"""The guarantee that a history check verifies depends on the run. A pass must not claim more than was checked."""

from msgspec.structs import replace

from raftlab.base.rules import LINEARIZABILITY, Rule
from raftlab.verdict.facts import Run

OF_MODEL = {
    "counter": Rule(
        "counter_bounds",
        "Counter bounds",
        "",
        "A read includes every acknowledged increment, and only increments that were sent.",
    ),
    "set": Rule(
        "set_membership",
        "Set membership",
        "",
        "A read contains every acknowledged element, and only elements that were added.",
    ),
}
WITH_STALE_READS = Rule(
    "linearizable_writes",
    "Linearizable writes",
    "",
    "Writes are linearizable, and reads return values that were written.",
)
OF_PRIMARY = replace(LINEARIZABILITY, title="No stale read", claim="A read returns the latest acknowledged value.")


def as_promised(rule: Rule, run: Run) -> Rule:
    """The rule as checked in this run. Another server may not use Raft, so its rules do not cite the paper."""
    if rule is LINEARIZABILITY:
        if run.allows_stale_reads:
            rule = WITH_STALE_READS
        elif run.primary:
            rule = OF_PRIMARY
        rule = OF_MODEL.get(run.histories.model, rule)

    return replace(rule, section="") if run.primary or run.outputs or run.has_only_history else rule
