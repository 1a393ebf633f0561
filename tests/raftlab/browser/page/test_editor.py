"""Write and grade a Raft in the browser."""

import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from raftlab.browser.playground.plan import PlaygroundPlan
from raftlab.cli.grade import grade
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.runtime.limits import PRINTED_LINES_MAX
from tests.raftlab.browser.page.page import MAIN, Page
from tests.raftlab.learning.rafts.mistakes import MISTAKES, SOLUTION
from tests.support.sampling import nightly, sweep

pytestmark = [
    pytest.mark.browser,
    pytest.mark.node,
    pytest.mark.timeout(900),  # a busy machine builds for minutes
]

EXPLAINED = [mistake for mistake in MISTAKES if mistake.lesson == 1][:3]
FAULTY = [next(mistake for mistake in MISTAKES if mistake.lesson == lesson) for lesson in (1, 2, 3)]
WITH_REPORT = next(mistake for mistake in MISTAKES if mistake.name == "sends heartbeats too rarely")
FIRST_LINE = "        self.role = "  # of the constructor in the solution


def elections_only(source: str) -> str:
    """The page runs every lesson that the class attempts, which takes long."""
    source = source.replace("self.log.append(entry)", "pass").replace("self.node.save()", "pass")
    source = source.replace(" + len(request.entries)", "")
    return source.replace("def on_snapshot", "def no_snapshot").replace("def on_read", "def no_read")


def check_against_the_command(page: Page, folder: Path) -> None:
    """The page's Python has 32 bits. Only a faulty solution shows a difference, such as other random numbers."""
    report = page.evaluate(f"{MAIN}.then(({{own}}) => own.report)")
    file = folder / "my_raft.py"
    file.write_text(report["source"], encoding="utf-8")
    command = json.loads(CliRunner().invoke(grade, [str(file), "--json"], catch_exceptions=False).stdout)
    assert [(each["points"], each["failed"]) for each in report["marks"]] == [
        (each["points"], each["failed"]) for each in command["lessons"]
    ]


def test_solution_passes_all_lessons(page: Page) -> None:
    page.evaluate("window.graded")
    points = sum(lesson.points for lesson in LESSONS)
    assert f"{points} of {points} points" in page.text("#results")


@pytest.mark.parametrize("mistake", sweep(EXPLAINED, EXPLAINED[0]), ids=lambda mistake: mistake.name)
def test_mistake_is_explained_with_its_line(page: Page, mistake: Any, tmp_path: Path) -> None:
    found = page.grade(elections_only(mistake.source()))
    assert mistake.places[0].rule in found
    assert "line " in found
    assert "Log replication (not attempted)" in found
    page.wait_for(".cm-line.mistake")
    check_against_the_command(page, tmp_path)


@pytest.mark.nightly
@pytest.mark.parametrize("mistake", FAULTY, ids=lambda mistake: mistake.name)
def test_each_scenario_of_all_lessons_ends_as_with_the_command(page: Page, mistake: Any, tmp_path: Path) -> None:
    page.grade(mistake.source())
    check_against_the_command(page, tmp_path)


def test_grade_outlives_a_run_in_the_cluster(page: Page) -> None:
    page.grade(SOLUTION.read_text().replace("self.votes = {self.me}", "input()"))
    total = page.text("#results .total")
    assert "a server has no terminal" in page.text("#results .problem")
    page.click("#run-own")
    page.click("#everywhere:not([hidden])")
    page.shows("#notice", "All servers run your Raft")
    page.click("#forward")
    page.shows("#story", "Your class failed")
    page.click("[data-tab=own]")
    assert page.text("#results .report + .report .total") == total


def test_passed_lesson_comes_before_the_next_one(page: Page) -> None:
    found = page.grade(elections_only(SOLUTION.read_text()))
    assert found.startswith("Lesson 1 passed.")
    assert page.text("#results h2") == "Next is lesson 2: Log replication"
    assert not page.evaluate("!!document.querySelector('#results .problem, .cm-line.mistake')")


def test_exception_gets_a_hint_of_its_own(page: Page) -> None:
    page.grade(SOLUTION.read_text().replace(FIRST_LINE, f"        self.unknown\n{FIRST_LINE}", 1))
    assert "every attribute of your class in __init__" in page.text("#results details")


def test_line_that_cannot_be_imported_is_marked(page: Page) -> None:
    page.grade("first = 1\nsecond = = 2\n")
    page.shows(".cm-line.mistake", "second")
    page.write("first = 1\nsecond = 2\nthird()\n")
    page.click("#run-own")
    page.shows("#results .code", "line 3: third()")


def test_printed_lines_are_shown_and_cut(page: Page) -> None:
    printing = "        for number in range(100): print('line', number)\n"
    page.grade(elections_only(EXPLAINED[0].source()).replace(FIRST_LINE, printing + FIRST_LINE, 1))
    lines = page.text("#results .output").splitlines()
    assert lines[0] == "…"
    assert lines[-1].endswith("line 99")
    assert len(lines) <= PRINTED_LINES_MAX + 1
    assert page.text("#results h3") == f"Output of your class in {page.text('#results .problem').partition(':')[0]}"


def test_only_stop_ends_a_grading(page: Page) -> None:
    page.evaluate("window.graded")
    page.write("sum(iter(int, 1))")  # a loop in Python would end after seconds, perhaps before the test stops it
    box = page.evaluate("document.querySelector('#grade').getBoundingClientRect().toJSON()")
    for _ in range(2):
        page.tab.mouse.click(box["x"] + 10, box["y"] + 10)
    page.settle()
    assert "stopped" not in page.text("#results"), "a double click only starts the grading"
    assert page.evaluate("getComputedStyle(document.querySelector('#results'), '::before').animationName") == "turn"
    page.click("#stop:not([hidden])")
    page.shows("#results", "You stopped the lessons.")
    assert page.is_in_view("#grade")


@pytest.mark.parametrize(("language", "limits"), [nightly("es", "0,25"), ("en", "0.25 to 0.5 s")])
def test_guide_is_beside_the_editor(page: Page, language: str, limits: str) -> None:
    page.grade(elections_only(EXPLAINED[0].source()))
    page.use_language(language)
    for text in (limits, "node.set_timer(seconds)", "last_log_index"):
        page.shows("#guide", text)
    links = page.evaluate("[...document.querySelectorAll('#guide > p a, #results a')].map(({href}) => href)")
    assert links[0].startswith("https://raft.github.io/raft.pdf#page="), "the section of the broken rule"
    for link, text in zip(links[-2:], (limits, "def advance_commit_index"), strict=True):
        assert text in page.evaluate(f"fetch('{link}').then((response) => response.text())")


def test_report_of_a_failed_cluster_opens(page: Page) -> None:
    page.grade(elections_only(WITH_REPORT.source()))
    read = "(address) => fetch(address).then((file) => file.text()).then((text) => (window.opened = text))"
    page.evaluate(f"void (window.open = {read})")  # Playwright would call a function that the expression returns
    page.click("#results button")
    page.wait("window.opened?.includes('InitialElection')")


@pytest.mark.parametrize(
    ("code", "message"),
    [("unknown()", "name 'unknown' is not defined"), nightly("while True: pass", "did not return within 2 s")],
)
def test_failure_in_the_cluster_marks_its_line(page: Page, code: str, message: str) -> None:
    source = SOLUTION.read_text().replace("self.votes = {self.me}", code)
    page.write(source)
    page.click("#run-own")
    page.shows("#notice", "n1 runs your Raft")
    page.click(".server")
    page.click("[data-action=time_out]")
    page.click("#forward")
    page.shows("#story", message)
    page.click("[data-tab=own]")
    page.shows("#results", message)
    page.shows(".cm-line.mistake", code)


@pytest.mark.parametrize(
    ("code", "message"),
    [
        ("while True: pass", "did not return within 2 s"),
        nightly("while True: __import__('time').sleep(0.1)", "did not return within 2 s"),
        nightly("with (lock := __import__('threading').Lock()), lock: pass", "Is there an infinite loop?"),
        nightly("while True: print('here')", "did not return within 2 s"),
        nightly("sum(iter(int, 1))", "Is there an infinite loop?"),
    ],
)
def test_endless_loop_is_ended(page: Page, code: str, message: str) -> None:
    """A loop inside a built-in function ends after a time in which each scenario would pass on a slow computer."""
    found = page.grade(SOLUTION.read_text().replace(FIRST_LINE, f"        {code}\n{FIRST_LINE}", 1))
    assert message in found
    assert code in found, "the line"


def test_failure_during_playback_marks_its_line_until_the_code_changes(page: Page) -> None:
    page.write(SOLUTION.read_text().replace("self.votes = {self.me}", "unknown()"))
    page.click("#run-own")
    page.click("#everywhere:not([hidden])")
    page.shows("#notice", "All servers run your Raft")
    page.click("#forward")  # to the first election timeout
    page.shows("#story", "name 'unknown' is not defined")
    page.click("[data-tab=own]")
    page.shows(".cm-line.mistake", "unknown()")

    page.write(SOLUTION.read_text())
    page.click("[data-tab=cluster]")
    page.shows("#notice", "earlier version of your code")


def test_reload_replays_a_run_with_the_class(page: Page) -> None:
    page.write(SOLUTION.read_text())
    page.click("#run-own")
    page.shows("#notice", "n1 runs your Raft")
    page.click(".server")
    page.click("[data-action=kill]")
    page.wait_for(".server.down")
    digest = page.python("digest")
    page.reload()
    page.shows("#notice", "n1 runs your Raft")
    assert page.python("digest") == digest


def test_shared_run_has_the_built_in_raft(page: Page) -> None:
    page.write(SOLUTION.read_text())
    page.click("#run-own")
    page.shows("#notice", "n1 runs your Raft")
    page.open(PlaygroundPlan(), 1.0)


@pytest.mark.nightly
def test_loop_in_a_built_in_function_ends_in_the_cluster(page: Page) -> None:
    source = SOLUTION.read_text().replace("self.votes = {self.me}", "sum(iter(int, 1))")
    page.write(source)
    page.click("#run-own")
    page.shows("#notice", "n1 runs your Raft")
    page.click(".server")
    page.click("[data-action=time_out]")
    page.shows("#notice", "Is there an infinite loop?")
    page.wait("document.querySelectorAll('.server.leader').length === 1")
    page.inject("votes_twice")  # Python works again
    page.shows("#violation", "Each server votes for at most one candidate in a term.")
    page.remove_bug()
