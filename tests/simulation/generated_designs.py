"""Generates correct Rafts from independent design choices. `write(design, folder)` gives a file for the lab."""

from itertools import combinations, product
from pathlib import Path

TEMPLATE = Path(__file__).with_name("configurable_raft.py")  # it explains the choices

CHOICES = {
    "LEADER_SAVES": ("before sending", "when it needs its copy", "on its heartbeat"),
    "FOLLOWER_SAVES": ("at once", "on its tick"),
    "BATCH": (1, 7, 1000),
    "PIPELINES": (False, True),
    "BACKS_OFF": ("by one", "to the hint"),
    "NO_OP": (False, True),
    "COMMITS": ("on a reply", "on its heartbeat"),
    "REPEATS_VOTE_REQUESTS": (False, True),
}
PLAIN = {"COMMITS": "on its heartbeat"}  # as slow as Figure 2 allows: one entry in a request, and no no-op


def all_designs():
    """Every combination, as a dictionary like CHOICES with one value each."""
    return [dict(zip(CHOICES, values, strict=True)) for values in product(*CHOICES.values())]


def pairwise_designs():
    """A few designs in which every two values of different choices meet."""
    candidates = [(design, set(combinations(design.items(), 2))) for design in all_designs()]
    missing = set().union(*(pairs for _, pairs in candidates))
    chosen = []
    while missing:
        design, pairs = max(candidates, key=lambda candidate: len(candidate[1] & missing))
        chosen.append(design)
        missing -= pairs
    return chosen


def name_of(design):
    """The position of each value in CHOICES, such as 10210011."""
    return "".join(str(CHOICES[choice].index(value)) for choice, value in design.items())


def source(design):
    """The design as a Python file. A choice that it omits has its first value."""
    text = TEMPLATE.read_text()
    for choice, value in design.items():
        default = _assignment(choice, CHOICES[choice][0])
        assert default in text
        text = text.replace(default, _assignment(choice, value))
    return text


def write(design, folder):
    file = Path(folder) / f"design_{name_of(design)}.py"
    file.write_text(source(design))
    return file


def _assignment(choice, value):
    return f"\n{choice} = {value!r}".replace("'", '"')
