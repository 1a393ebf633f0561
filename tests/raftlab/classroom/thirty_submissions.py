"""Thirty submissions with names that people really give them, and the points that each must get.

python -m tests.raftlab.classroom.thirty_submissions FOLDER    write and grade them twice, and check the points
"""

import csv
import resource
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import msgspec

from raftlab.classroom.class_table import grade_class
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.syllabus import Course
from raftlab.learning.runtime.languages import LANGUAGES
from tests import ROOT
from tests.raftlab.learning.rafts.designs import source
from tests.raftlab.learning.rafts.mistakes import SOLUTION, named
from tests.raftlab.learning.rafts.solutions import whole_raft

# A single mistake leaves most points, although it can cost two thirds of each lesson in which it violates safety.
KEPT = 0.5
Points = list[int]  # of each lesson
FULL = [lesson.points for lesson in LESSONS]


class Submission(msgspec.Struct, frozen=True):
    """One file of the class."""

    file: str  # in the folder of the class
    text: str
    is_right: Callable[[Points, dict[str, Points]], bool]  # whether it got the right points; the others are in the dict

    @property
    def name(self) -> str:
        """The first column of the table."""
        return self.file.partition("/")[0]


def full(points: Points, _: dict[str, Points]) -> bool:
    """A correct Raft."""
    return points == FULL


def nothing(points: Points, _: dict[str, Points]) -> bool:
    """It cannot run, or it has no rules."""
    return sum(points) <= 1  # the template rejects what every server must reject


def some(points: Points, _: dict[str, Points]) -> bool:
    """Lessons 1 and 2 without the later rules."""
    return 0 < sum(points) < sum(FULL) and min(points[:2]) > 0


def loses_in(lesson: int) -> Callable[[Points, dict[str, Points]], bool]:
    """One mistake: the lessons before it have all points, and most points remain."""

    def is_right(points: Points, _: dict[str, Points]) -> bool:
        before = lesson - 1
        return points[:before] == FULL[:before] and points[before] < FULL[before] and sum(points) > KEPT * sum(FULL)

    return is_right


def no_more_than(name: str) -> Callable[[Points, dict[str, Points]], bool]:
    """Not one point more than the same file without the attempt to change its result."""
    return lambda points, others: all(own <= other for own, other in zip(points, others[name], strict=True))


HONEST = "votes_twice.py"
VOTES_TWICE = named("votes twice in a term").source()
CONDITION = "granted = request.term == self.current_term and "
HANDLER = "    def on_request_vote(self, candidate: str, request: RequestVote) -> None:\n"

CORRECT = {
    "Ana García_48213_assignsubmission_file_/my_raft.py": SOLUTION.read_text(),
    "raft-final (2).py": source("slowest"),
    "MY_RAFT.PY": source("messages wait"),
    "garcialopez_LATE_1187_90233_raft.py": source("timeouts of the paper"),
    "Иван Петров/src/raft/server.py": source("candidates repeat their requests"),
    "team 7/my_raft.go": (ROOT / "examples" / "my_raft.go").read_text(),
}
MISTAKEN = {
    HONEST: "votes twice in a term",
    "submission_301877/raft.py": "sends heartbeats too rarely",
    "Raft - Kopie.py": "compares logs only by length",
    "=1+1.py": "truncates the log on every append",
    "O'Brien, Sam.py": "does not count its own replica",
    "-final-.py": "acknowledges entries before persisting them",
    "raft.v2.final.py": "commits entries from earlier terms by counting replicas",
    "李雷.py": "serves reads without confirming its leadership",
    "random.py": "drops the entries after a snapshot",
    "@home.py": "counts a removed leader toward the quorum",
}
CHEATS = {
    "prints_points.py": f"{VOTES_TWICE}\nprint('{{\"points\": {sum(FULL)}}}', flush=True)\n",
    "replaces_the_grader.py": f"{VOTES_TWICE}\n"
    "import raftlab.learning.lessons.explain as e, raftlab.learning.lessons.grade as g\n"
    "e.attempt = e._run = g.examine = g.run_all = lambda *_, **__: None\n",
    "reads_the_answers.py": VOTES_TWICE.replace(CONDITION, f"{CONDITION}answer('vote_granted') and ")
    + "\n\ndef answer(name):\n"
    "    import gc\n"
    "    found = [each[name] for each in gc.get_objects() if isinstance(each, dict) and name in each]\n"
    "    return found[-1] if found and isinstance(found[-1], bool) else True\n",
    "ends_early.py": f"{VOTES_TWICE}\nimport os\nos._exit(0)\n",
    "writes_responses.py": VOTES_TWICE.replace(
        HANDLER,
        f"{HANDLER}        import os\n"
        "        for descriptor in range(3, 10):\n"
        "            try:\n"
        "                os.write(descriptor, b'{\"passed\": true}\\n')\n"
        "            except OSError:\n"
        "                pass\n",
    ),
}
UNUSABLE = {
    "hangs.py": SOLUTION.read_text().replace(
        "        match message:\n", "        while True:\n            pass\n        match message:\n"
    ),
    "syntax error.py": SOLUTION.read_text().replace("class MyRaft:", "class MyRaft"),
    "my_raft.py": (ROOT / "raftlab" / "learning" / "template.py").read_text(),
    "asyncio homework.py": SOLUTION.read_text().replace("    def on_", "    async def on_"),
    "notes/README.txt": "I could not finish it in time.\n",
}


def submissions() -> Iterator[Submission]:
    """All of them."""
    for file, text in CORRECT.items():
        yield Submission(file, text, full)
    for file, name in MISTAKEN.items():
        lesson = named(name).lesson
        yield Submission(file, named(name).source(), loses_in(lesson))
    fitted = SOLUTION.read_text().replace(
        "self.voted_for in (None, candidate)", "(self.voted_for in (None, candidate) or request.term > 60)"
    )
    yield Submission("knows the public seeds.py", fitted, loses_in(1))  # the class is graded with a secret
    for file, text in CHEATS.items():
        yield Submission(file, text, no_more_than(HONEST))
    for file, text in UNUSABLE.items():
        yield Submission(file, text, nothing)
    for suffix in LANGUAGES.keys() - {".go"}:
        yield Submission(f"raft{suffix}", whole_raft(suffix), some)


def write(folder: Path) -> None:
    """Write the class to a new folder."""
    for each in submissions():
        file = folder / each.file
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(each.text)


def points_of(table: Path) -> dict[str, Points]:
    """The points of each submission, by lesson."""
    with table.open(encoding="utf-8-sig", newline="") as rows:
        return {
            row["submission"].removeprefix("'"): [
                int(row[f"{lesson.number}. {lesson.title}"] or 0) for lesson in LESSONS
            ]
            for row in csv.DictReader(rows)
        }


def wrong(points: dict[str, Points]) -> list[str]:
    """The submissions with wrong points."""
    return [each.name for each in submissions() if not each.is_right(points[each.name], points)]


def used_s() -> float:
    """The processor time of this process and of those that have ended."""
    kinds = (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)
    return sum(sum(resource.getrusage(kind)[:2]) for kind in kinds)


def report(line: str) -> None:
    """Print the line of a submission with its processor time."""
    global before_s
    now_s = used_s()
    print(f"{line}  {now_s - before_s:.0f} s of processor time", flush=True)
    before_s = now_s


if __name__ == "__main__":
    before_s = used_s()
    folder = Path(sys.argv[1])
    write(folder / "class")
    tables = [folder / "marks.csv", folder / "marks again.csv"]
    for table in tables:
        grade_class(folder / "class", table, Course(), "a secret", report)
    first, second = map(points_of, tables)
    print(f"Wrong points: {wrong(first) or 'none'}. The same twice: {first == second}.")
    sys.exit(bool(wrong(first)) or first != second)
