"""What is known about an object that does not work, and how it is shown."""

import math
from collections.abc import Sequence

import msgspec

from raft_zmq.wrapping import wrap
from raftlab.clusters.kubernetes.diagnosis.objects import KubernetesEvent
from raftlab.clusters.kubernetes.objects import Object, name_of

# How long a finding must last before waiting is pointless
CERTAIN = 0.0
BRIEFLY_S = 20.0  # it is normal for a moment, for example until the kubelet has tried again
MAY_HEAL = math.inf  # or it is not proven; such a finding is only shown

COLUMNS = 76  # the playbooks indent their output
LABEL_COLUMNS = 13
PROBLEMS_MAX = 3


class Finding(msgspec.Struct, frozen=True, kw_only=True):
    """A problem with a Kubernetes object, and its evidence.

    `target` is the object, as in pod/raft-0. `field` and `fix` are empty unless the evidence points to them.
    """

    problem: str
    target: str
    field: str = ""
    evidence: str = ""
    message: str = ""  # from the status of a container; like a warning, it may quote a command with a password
    warning: KubernetesEvent | None = None
    log: tuple[str, ...] = ()
    fix: str = ""
    look: tuple[str, ...] = ()  # the arguments of a kubectl command that shows more
    timeout_s: float = MAY_HEAL
    has_crashed: bool = False  # which is no progress, unlike the other changes of a pod that starts

    @property
    def may_heal(self) -> bool:
        return self.timeout_s == MAY_HEAL

    @property
    def is_mistake(self) -> bool:
        """Whether it is about a setting, rather than only the state of a pod."""
        return bool(self.field)

    @property
    def arguments(self) -> tuple[str, ...]:
        return self.look or ("describe", self.target)

    def sentence(self) -> str:
        place = ", ".join(filter(None, (self.target, self.field)))
        facts = [self.evidence, self.message, str(self.warning or ""), *(f"Log: {line}" for line in self.log[:1])]
        said = " ".join(f"{_printable(fact).rstrip('. ')}." for fact in facts if fact)
        return f"{self.problem} {place}: {said} {self.fix}".strip()


def target_of(found: Object) -> str:
    return f"{found.get('kind', 'pod').lower()}/{name_of(found)}"


def explain(findings: Sequence[Finding]) -> str:
    """A paragraph for each of the first problems, with all objects that share it and the evidence of the first."""
    by_problem: dict[str, list[Finding]] = {}
    for finding in findings:
        by_problem.setdefault(finding.problem, []).append(finding)

    groups = list(by_problem.values())
    lines = [line for group in groups[:PROBLEMS_MAX] for line in _paragraph(group)]
    others = dict.fromkeys(finding.target for group in groups[PROBLEMS_MAX:] for finding in group)
    return "\n".join([*lines, *_row("See also", ", ".join(others), 1)])


def _paragraph(group: list[Finding]) -> list[str]:
    first = group[0]
    log = [row for number, line in enumerate(first.log) for row in _row("" if number else "Log", line, 3)]
    return [
        *wrap(first.problem, COLUMNS),
        *_row("Object", ", ".join(dict.fromkeys(finding.target for finding in group)), 1),
        *_row("Field", first.field, 1),
        *_row("Evidence", first.evidence, 5),
        *_row("Message", first.message, 4),
        *_row("Warning", str(first.warning or ""), 6),
        *log,
        *_row("Fix", first.fix, 3),
    ]


def _row(label: str, text: str, lines_max: int) -> list[str]:
    first, rest = f"  {label}".ljust(LABEL_COLUMNS), " " * LABEL_COLUMNS
    return wrap(_printable(text), COLUMNS, first, rest, break_long_words=True, max_lines=lines_max, placeholder=" …")


def _printable(text: str) -> str:
    return "".join(character if character.isprintable() else " " for character in text)
