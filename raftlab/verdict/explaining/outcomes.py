"""Choose the sentences with which the report tells what happened in a situation, in answer to "What Raft must do".

A scene is the part of a run that belongs to one situation. A question is a function that looks for one thing in a
scene, such as a new leader. Its answers are claims: sentences with their evidence. If the scene does not show that
thing, it yields none. The subject, which is a situation of the lab or an experiment, decides which questions are asked.
"""

from collections.abc import Callable, Iterable
from itertools import islice

from raftlab.verdict.explaining.answers import clients, elections, entries
from raftlab.verdict.explaining.answers.scene import CheckedRun, Scene
from raftlab.verdict.explaining.episodes.episode import Statement
from raftlab.verdict.explaining.finding_text import operations_of
from raftlab.verdict.explaining.situations import CLIENT_SCENARIO
from raftlab.verdict.verdict import Violation

SENTENCES_MAX = 2

Question = Callable[[Scene], Iterable[Statement]]


def _proof(scene: Scene) -> Iterable[Statement]:
    """Return the claims that prove that the scene's situation occurred."""
    return scene.chapter.claims


# The fallback questions, for a subject that is not in QUESTIONS or whose own questions have no answer.
GENERAL: tuple[Question, ...] = (
    _proof, entries.error_exit, entries.member_changes, elections.new_leader, elections.same_leader,
    clients.writes_served, clients.longest_pause, entries.restart, elections.step_down,
)  # fmt: skip

# Each subject's questions, the most important first. A key is the title of a lab situation or an experiment's name.
QUESTIONS: dict[str, tuple[Question, ...]] = {
    "All pods deleted": (entries.restart,),
    "Writes at an isolated leader": (clients.direct_writes, elections.new_leader),
    "Candidate with a conflicting log": (elections.refused_candidate,),
    "Repair of a diverged log": (entries.deletion,),
    "Read at a deposed leader": (clients.old_leader_read,),
    "Writes while a node is down": (_proof, entries.restart),
    "Candidate with a shorter log": (elections.refused_candidate,),
    "Two candidates in one term": (_proof,),
    "Slow syncs": (_proof,),
    "Power failure of all nodes": (entries.restart, clients.writes_survived),
    CLIENT_SCENARIO: (clients.scenario_steps, elections.new_leader),
    "clock-jump": (elections.new_leader, elections.same_leader, clients.writes_survived),
    "concurrent-writes": (clients.writes_served, entries.agreement),
    "duplicated-messages": (clients.writes_served, entries.agreement),
    "failing-disk": (clients.longest_pause, clients.writes_survived),
    "figure-8": (entries.inherited_entries,),
    "first-leader": (elections.new_leader,),
    "follower-isolated": (elections.futile_pre_votes, elections.same_leader, elections.new_leader),
    "leader-cannot-hear": (elections.step_down, elections.new_leader),
    "leader-isolated": (elections.step_down, entries.deletion, elections.new_leader),
    "leader-killed": (elections.new_leader, clients.writes_survived),
    "leader-lost-disk": (elections.new_leader, clients.writes_survived),
    "leader-paused": (elections.new_leader, elections.old_leader_follows),
    "leader-removed": (elections.step_down, elections.new_leader),
    "leader-restarted": (elections.new_leader, clients.writes_survived),
    "leaders-killed-in-a-row": (elections.new_leader, clients.writes_survived),
    "leadership-transfer": (elections.new_leader,),
    "majority-down": (elections.step_down, clients.longest_pause),
    "member-added-during-partition": (entries.missed_member_change,),
    "no-majority": (clients.longest_pause, elections.new_leader),
    "overlapping-faults": (entries.restart, clients.writes_survived),
    "power-failure": (entries.restart, clients.writes_survived),
    "ring-partition": (clients.writes_served, entries.agreement),
    "rolling-restart": (elections.new_leader, clients.writes_served),
    "slow-disk": (clients.write_latency,),
    "slow-network": (clients.write_latency, elections.same_leader, elections.new_leader),
    "snapshot-catch-up": (entries.snapshot_installed, elections.new_leader),
    "snapshot-under-load": (entries.snapshot_taken, clients.writes_served),
    "split-votes": (elections.split_vote, elections.beaten_rivals, elections.new_leader),
    "stale-leader-read": (clients.old_leader_read,),
    "three-writes": (clients.writes_served, entries.agreement),
}


def answer(scene: Scene, subject: str) -> list[Statement]:
    """Return up to `SENTENCES_MAX` claims that say what the nodes and clients did in the scene.

    `subject` is the situation's title or the experiment's name, and selects the questions. If none of them has an
    answer, fall back to the claims that prove that the situation occurred, and then to the `GENERAL` questions.
    """
    own = _first_answers(scene, QUESTIONS.get(subject, GENERAL))
    return own or _first_answers(scene, [_proof]) or _first_answers(scene, GENERAL)


def relevance(scene: Scene, subject: str) -> float:
    """Rate from 0 to 1 how well the scene shows what the experiment `subject` is about.

    The rating is 1/n if the first question that the scene answers is the subject's nth, and 0 if it answers none. The
    report opens on the story with the highest rating.
    """
    questions = enumerate(QUESTIONS.get(subject, ()), start=1)
    return next((1 / place for place, question in questions if _first_answers(scene, [question])), 0.0)


def of_violation(record: CheckedRun, violation: Violation) -> Statement:
    """Turn a violation into a claim that cites its log lines and client operations.

    The claim may cite nothing, because the simulator also checks state that no node logs.
    """
    lines = tuple(line for line in record.lines if line.place in violation.evidence)
    operations = operations_of(violation.finding) if violation.finding else ()
    notes = tuple(clients.noted(operation, record.to_utc) for operation in operations)
    return Statement(violation.ts, violation.what, lines, notes)


def _first_answers(scene: Scene, questions: Iterable[Question]) -> list[Statement]:
    """Ask the questions in order, and return the first `SENTENCES_MAX` claims that they yield in total."""
    return list(islice((told for question in questions for told in question(scene)), SENTENCES_MAX))
