"""Grade a visitor's Raft. This runs in its own worker, which the page can terminate."""

from collections.abc import Callable, Sequence
from functools import partial
from itertools import takewhile
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.base.texts import to_json
from raftlab.browser.playground import own_raft
from raftlab.learning.lessons.explain import ScenarioResult
from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.lessons.last_events import last_events
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.lessons.syllabus import Course, select

RUNS = Path("/home/runs")
COURSE = Path(__file__).with_name("course.json")  # written by `build` if a course file is given

_encode = msgspec.json.Encoder(enc_hook=to_json).encode


class _Course(msgspec.Struct):
    lessons: list[int]
    weights: dict[int, float] | None
    maximum: float | None


class Grader:
    """The API that the page calls."""

    def grade(self, source: str, report: Callable[[str], None]) -> str:
        """Run the lessons, passing each result and the score so far to `report`. Returns any error in the file."""
        course = _course()
        try:
            new_raft = own_raft.load(source)
        except SettingsError as error:
            return _encode(own_raft.problem_of(error)).decode()
        results = []
        for result in run_all(partial(examine, new_raft, runs=RUNS), course.lessons):
            if result.failure:
                result.failure.events = last_events(result.failure.events)
            results.append(result)
            report(_encode(_progress(course, results)).decode())
        return "null"

    def page(self, path: str) -> str:
        """The report for a failed cluster run."""
        return Path(path).read_text(encoding="utf-8")


def _course() -> Course:
    if not COURSE.exists():
        return Course()
    given = msgspec.json.decode(COURSE.read_bytes(), type=_Course)
    lessons = [each for each in select(given.lessons) if each in LESSONS]
    is_whole = len(lessons) == len(given.lessons)  # the page has no editor for the service of lesson 8
    return Course(lessons, given.weights or {}, given.maximum) if is_whole else Course(lessons or LESSONS)


def _progress(course: Course, results: Sequence[ScenarioResult]) -> dict[str, object]:
    marks = marks_of(results, course.lessons)
    begun = [each for each in marks if each.lesson <= results[-1].lesson]
    points, possible = course.mark(marks)
    return {
        "result": results[-1],
        "marks": [{**msgspec.structs.asdict(each), "remark": each.remark or each.warning} for each in begun],
        "passed": [each.lesson for each in takewhile(lambda each: not each.failed, begun)],
        "total": {"points": points, "possible": possible},
    }
