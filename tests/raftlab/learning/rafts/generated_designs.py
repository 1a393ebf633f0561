"""Generates correct Rafts from independent design choices. `write(design, folder)` gives a file for the lab."""

import re
from itertools import combinations, product
from pathlib import Path
from random import Random

TEMPLATE = Path(__file__).with_name("configurable_raft.py")  # it explains the choices

# Each choice that docs/learn/write-your-own.md allows, with the words that allow it
IN_THE_MANUAL = {
    "LEADER_SAVES": "A leader may send entries first, as long as it counts its own copy only after `node.save()`",
    "FOLLOWER_SAVES": "A follower may save several requests at once, and acknowledge them afterwards",
    "SAVES_LEADERS_TERM": "Your class also decides when to save",
    "BATCH": "send one entry per request",
    "BACKS_OFF": "On rejection, the leader should retry from the entry after it",
    "NO_OP": "A leader can append one at the start of its term, or only when a read or a membership change needs",
    "SENDS_ENTRIES": "hold new entries until the next heartbeat",
    "ENTRIES": "You can also send a list",
    "REJECTS_WITH": "The default of 0 is slow",
    "PRE_VOTE": "sends a `RequestVote` with term 0. While it waits, its role can be follower or candidate",
    "PRE_VOTE_REPLY": "replies with `VoteReply(0, True)` or `VoteReply(current_term, False)`",
    "CHECKS_QUORUM": "the leader to step down when it loses its quorum",
    "COUNTS_TICKS": "count ticks of a 10 ms timer",
    "HAS_OUTBOX": "save once per tick and then send",
    "TRAILING_ENTRIES": "keep a few entries behind a snapshot",
    "HEARTBEAT_S": "a heartbeat interval of 0.05 s",
    "ROLES": "Roles can be capitalized or defined as an `Enum`",
    "HAS_READS": "Without `on_read`, the node commits an entry for each read",
    "HAS_SNAPSHOTS": "Without `on_snapshot`, the log grows without bound",
    "CHANGES_MEMBERS": "a command can be a `Configuration`",
}
CHOICES = {  # those of the manual, and some from the paper, the thesis and real libraries
    "LEADER_SAVES": ("before sending", "when it needs its copy", "on its heartbeat"),
    "FOLLOWER_SAVES": ("at once", "on its tick", "on its tick, with one reply"),
    "SAVES_LEADERS_TERM": ("at once", "before it replies"),
    "BATCH": (1, 7, 1000),
    "PIPELINES": (False, True),
    "BACKS_OFF": ("by one", "to the hint"),
    "NO_OP": (False, True),
    "COMMITS": ("on a reply", "on its heartbeat"),
    "REPEATS_VOTE_REQUESTS": (False, True),
    "SENDS_ENTRIES": ("at once", "on its heartbeat"),
    "ENTRIES": ("a list", "a tuple"),
    "REJECTS_WITH": ("a hint", "the default"),
    "PRE_VOTE": ("none", "as a follower", "as a candidate"),
    "PRE_VOTE_REPLY": ("a refusal", "a vote in term 0"),
    "CHECKS_QUORUM": (False, True),
    "COUNTS_TICKS": (False, True),
    "HAS_OUTBOX": (False, True),
    "VOTES_FOR_LEADER": (False, True),
    "TRAILING_ENTRIES": (0, 3),
    "COMPACTED_PREVIOUS": ("matches", "is rejected"),
    "HEARTBEAT_S": (0.075, 0.05),
    "ROLES": ("lowercase", "capitalized", "an Enum"),
    "HAS_READS": (False, True),
    "HAS_SNAPSHOTS": (False, True),
    "CHANGES_MEMBERS": (False, True),
}
PLAIN = {"COMMITS": "on its heartbeat"}  # as slow as Figure 2 allows: one entry in a request, and no no-op

ROLE = re.compile(r'"(follower|candidate|leader)"')
ROLE_ENUM = 'from enum import Enum\n\nRole = Enum("Role", "FOLLOWER CANDIDATE LEADER")\n'


def pairwise_designs():
    """A few designs in which every two values of different choices meet."""
    rng = Random(1)
    settings = [[(choice, value) for value in values] for choice, values in CHOICES.items()]
    missing = [pair for one, other in combinations(settings, 2) for pair in product(one, other)]

    designs = []
    while missing:
        designs.append(_design_with_many(missing, rng))
        missing = [pair for pair in missing if not designs[-1].items() >= set(pair)]
    return designs


def _design_with_many(pairs, rng):
    """Start from the first pair, and give each other choice the value that completes the most pairs."""
    wanted = set(map(frozenset, pairs))
    design = dict(pairs[0])

    for choice in rng.sample(list(CHOICES), len(CHOICES)):
        values = rng.sample(CHOICES[choice], len(CHOICES[choice]))
        gains = [sum({(choice, value), made} in wanted for made in design.items()) for value in values]
        design.setdefault(choice, values[gains.index(max(gains))])
    return {choice: design[choice] for choice in CHOICES}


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

    if design.get("ROLES") == "capitalized":
        return ROLE.sub(lambda role: role[0].title(), text)
    if design.get("ROLES") == "an Enum":
        return ROLE_ENUM + ROLE.sub(lambda role: f"Role.{role[1].upper()}", text)
    return text


def write(design, folder):
    file = Path(folder) / f"design_{name_of(design)}.py"
    file.write_text(source(design))
    return file


def _assignment(choice, value):
    return f"\n{choice} = {value!r}".replace("'", '"')
