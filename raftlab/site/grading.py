"""Grade the Raft that a visitor has written. It runs in a worker of its own, which the page can end."""

from collections.abc import Callable
from functools import partial
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.learning.lessons.grade import LESSONS, examine, run_lesson
from raftlab.playground import own_raft
from raftlab.texts import to_json

RUNS = Path("/home/runs")

_encode = msgspec.json.Encoder(enc_hook=to_json).encode


class Grader:
    """What the page calls."""

    def lessons(self) -> str:
        """The titles of the lessons, and their points."""
        return msgspec.json.encode([(lesson.title, lesson.points) for lesson in LESSONS]).decode()

    def grade(self, source: str, report: Callable[[str], None]) -> str:
        """Run the lessons until a scenario fails. `report` gets each result. Returns what is wrong with the file."""
        try:
            new_raft = own_raft.load(source)
        except SettingsError as error:
            return _encode(own_raft.problem_of(error)).decode()
        for lesson in LESSONS:
            for result in run_lesson(partial(examine, new_raft, runs=RUNS), lesson):
                report(_encode(result).decode())
                if result.failure:
                    return "null"
        return "null"

    def page(self, path: str) -> str:
        """The page that shows the whole run of a failed cluster."""
        return Path(path).read_text(encoding="utf-8")
