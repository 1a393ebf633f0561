"""The web page, which runs all servers in one process, gives the same points as `raftlab grade`.

Both run the same lessons, and differ only in how they load and call a class. The cases therefore vary how a file is
written, and only the example runs all lessons.
"""

import io
import json

import pytest
from click.testing import CliRunner

from raftlab.browser import grading
from raftlab.browser.bridge import Bridge
from raftlab.browser.playground import own_raft
from raftlab.classroom.course_file import as_line
from raftlab.cli.grade import grade
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.syllabus import Course
from tests import ROOT
from tests.raftlab.learning.rafts import RAFTS
from tests.raftlab.learning.rafts.mistakes import EXAMPLE, named
from tests.support.sampling import nightly

pytestmark = pytest.mark.timeout(900)  # a slow design is graded twice

CONSTRUCTOR = "    def __init__("
FIRST_LINE = "        self.role = "
TIMEOUT = "self.node.random(*ELECTION_TIMEOUT_S)"


def changed(*edits, before=""):
    source = EXAMPLE
    for old, new in edits:
        assert old in source, old
        source = source.replace(old, new, 1)
    return before + source


# In one process, each of these would behave differently, unless the page keeps the servers apart.
DEPENDS_ON_ITS_PROCESS = {
    "class attribute": changed(
        ("        self.votes: set[str] = set()\n", ""),
        ("self.votes = {self.me}", "self.votes.add(self.me)"),
        (CONSTRUCTOR, f"    votes = set()\n\n{CONSTRUCTOR}"),
    ),
    "global variable": changed(
        (FIRST_LINE, f"        STARTED.append(me)\n        assert STARTED == [me]\n{FIRST_LINE}"),
        before="STARTED = []\n",
    ),
    "global random numbers": changed(
        (FIRST_LINE, f"        self.state = random.getstate()\n{FIRST_LINE}"),
        ("self.votes = {self.me}", "self.votes = {self.me}; assert self.state == random.getstate()"),
        before="import random\n",
    ),
    "random timeout from the import": changed(
        (TIMEOUT, "DRAWN_S"), before="import random\nDRAWN_S = random.uniform(0.25, 0.5)\n"
    ),
    "timer without a form in JSON": changed((TIMEOUT, "float('inf')")),
    "handler of a logger": changed(
        (FIRST_LINE, f"        assert len(LOGGER.handlers) == 1\n{FIRST_LINE}"),
        before="import logging\nLOGGER = logging.getLogger('mine')\nLOGGER.addHandler(logging.NullHandler())\n",
    ),
}
TELLING = ("class attribute", "global random numbers", "timer without a form in JSON")
FILES = (ROOT / "raftlab" / "learning" / "template.py", *sorted((RAFTS / "legal_designs").glob("*.py")))


def cases():
    for name, source in DEPENDS_ON_ITS_PROCESS.items():
        level = pytest.mark.slow if name in TELLING else pytest.mark.nightly
        yield pytest.param(source, LESSONS[:1], id=name, marks=level)
    yield nightly(EXAMPLE, LESSONS, id="the example")
    for file in FILES:
        yield nightly(file.read_text(encoding="utf-8"), LESSONS[:2], id=file.name)
    for name in ("votes twice in a term", "drops the entries after a snapshot"):
        yield nightly(named(name).source(), [LESSONS[named(name).lesson - 1]], id=name)


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(own_raft, "FILE", tmp_path / "my_raft.py")
    monkeypatch.setattr(grading, "RUNS", tmp_path / "runs")
    monkeypatch.setattr(grading, "COURSE", tmp_path / "course.json")


@pytest.mark.parametrize(("source", "lessons"), list(cases()))
def test_page_gives_the_points_of_the_command(source, lessons):
    grading.COURSE.write_text(as_line(Course(lessons, maximum=10)))
    reports = []
    assert grading.Grader().grade(source, reports.append) == "null"
    page = json.loads(reports[-1])

    result = CliRunner().invoke(grade, ["my_raft.py", "--course", "course.json", "--json"], catch_exceptions=False)
    assert result.stdout, result.stderr
    command = json.loads(result.stdout)
    assert page["total"] == {"points": command["mark"], "possible": 10}
    assert [each["failed"] for each in page["marks"]] == [each["failed"] for each in command["lessons"]]


@pytest.mark.slow
@pytest.mark.parametrize("is_in_class", [False, True], ids=["import", "call"])
@pytest.mark.parametrize(
    ("line", "said"), [("input()", "a server has no terminal"), ("raise ValueError('x' * 10**5)", "xxx…")]
)
def test_exception_is_explained_briefly(is_in_class, line, said, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO())  # as worker.js arranges
    grading.COURSE.write_text(as_line(Course(LESSONS[:1])))
    source = changed((FIRST_LINE, f"        {line}\n{FIRST_LINE}")) if is_in_class else changed(before=f"{line}\n")
    reports = []
    reports.append(grading.Grader().grade(source, reports.append))
    command = CliRunner().invoke(grade, ["my_raft.py", "--course", "course.json"])
    for output in (reports[0], " ".join([*command.output.split(), str(command.exception)])):
        assert said in output
        assert "x" * 1000 not in output.replace(" ", "")


def test_servers_of_the_simulated_cluster_share_no_variable():
    bridge = Bridge()
    assert "problem" not in json.loads(bridge.use_raft(DEPENDS_ON_ITS_PROCESS["global variable"], everywhere=True))
    records = json.loads(bridge.advance(2.0))["records"]
    assert records["violation"] is None
    assert "became_leader" in {name for _, _, name, _ in records["events"]}
