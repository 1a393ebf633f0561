"""What a visitor finds again: after a reload, in another tab, and in another course on the same host."""

import pytest

from raftlab.browser.choices import FIRST, TITLES
from raftlab.browser.playground.plan import PlaygroundPlan, VisitorAction
from tests.raftlab.browser.page.page import EDITOR, Page
from tests.raftlab.browser.page.server import FOLDERS, python_held_back

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes

KEY = f"raftlab {FOLDERS[0]} my_raft"
# A document of the same host, as another tab would have it. Its storage sends events to the page.
OTHER_TAB = """new Promise((done) => {
  const frame = document.createElement('iframe');
  frame.onload = () => done(true);
  frame.src = '%s';
  document.body.append(frame);
})"""


def test_tabs_follow_each_other(page: Page) -> None:
    page.write("first = 1\n")
    page.evaluate(OTHER_TAB % "version.txt")
    page.evaluate(f"frames[0].localStorage.setItem('{KEY}', 'first = 1\\nsecond = 2\\n')")
    page.wait(f"{EDITOR}.then((text) => text.includes('second'))")
    page.write("first = 1\nsecond = 2\nthird = 3\n")
    assert "third" in page.evaluate(f"frames[0].localStorage.getItem('{KEY}')")
    page.evaluate("document.querySelector('iframe').remove()")


def test_progress_of_two_tabs_is_merged(page: Page) -> None:
    key = f"raftlab {FOLDERS[0]} course solved"
    page.follow("task=10")
    page.evaluate(f"localStorage.setItem('{key}', '[0, 2]')")  # another tab, whose event this one has missed
    page.click('[data-choice="it is replaced"]')
    page.wait_for("#course .result.right")
    assert {0, 2, 9} <= set(page.evaluate(f"JSON.parse(localStorage.getItem('{key}'))"))


def test_text_outlives_the_data_of_the_browser(page: Page) -> None:
    page.write("mine = 1\n")
    page.evaluate("window.kept = {...localStorage}, localStorage.clear(), dispatchEvent(new Event('focus'))")
    found = page.evaluate(f"localStorage.getItem('{KEY}')")
    page.evaluate("void Object.assign(localStorage, kept)")  # for other tests
    assert found == "mine = 1\n"


def test_each_grading_keeps_a_version(page: Page) -> None:
    page.grade("this is no Python\n")
    page.write("something = 'else'\n")
    page.restore(1)
    page.wait(f"{EDITOR}.then((text) => text === 'this is no Python\\n')")


def test_courses_on_one_host_have_their_own_text(page: Page) -> None:
    page.write("of 2026\n")
    page.evaluate(OTHER_TAB % f"{FOLDERS[1]}version.txt")
    other = "frames[0].eval(\"import('./storage.js')\").then(({stored}) => stored('my_raft'))"
    assert "2026" not in page.evaluate(other), "it has what an earlier version stored for all"
    assert "class" in page.evaluate(other)
    page.evaluate("document.querySelector('iframe').remove()")


def test_back_button_returns_to_the_last_tab(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.95)
    page.click("[data-tab=course]")
    page.click("[data-tab=own]")
    page.evaluate("history.back()")
    page.wait("document.querySelector('[data-tab=course]').getAttribute('aria-selected') === 'true'")
    page.evaluate("document.querySelector('[data-tab=course]').focus()")
    page.tab.keyboard.press("ArrowRight")
    page.wait("!document.querySelector('#own').hidden && document.activeElement.dataset.tab === 'own'")


def test_run_outlives_the_course(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.95)
    page.click(".server.leader")
    for action in ("cut", "write"):
        page.click(f"[data-action={action}]")
        page.settle()
    before = page.python("digest"), page.text("#clock"), page.text("#events")
    page.click("[data-tab=course]")
    page.wait_for("#course [data-choice]")
    page.evaluate("history.back()")
    page.wait_for("#course[hidden]")  # until then, the picture can still be that of before the course
    page.settle()
    page.wait_for(".link.cut")
    assert (page.python("digest"), page.text("#clock"), page.text("#events")) == before

    with page.declining():
        for control in ("[data-bug]", "#clients", "#restart"):
            page.click(control)
    page.settle()
    assert page.python("digest") == before[0]
    assert not page.evaluate("document.querySelector('#clients:checked, [data-bug][aria-pressed=true]')")


@pytest.mark.nightly
def test_long_run_outlives_a_reload_in_the_course(page: Page) -> None:
    page.open(PlaygroundPlan(servers=1, actions=(VisitorAction(601.0, "kill", ("n1",)),)), 601.0)
    digest = page.python("digest")
    page.click("[data-tab=course]")
    page.wait_for("#course [data-choice]")
    page.reload()
    page.click("[data-tab=cluster]")
    page.wait_for(".server.down")
    assert page.python("digest") == digest


def test_reload_shows_the_same_part_with_the_last_result(page: Page) -> None:
    page.grade("this is no Python\n")
    result = page.text("#results")
    assert "line 1" in result
    page.reload()
    page.wait_for(".cm-content")
    page.shows("#results", result)
    page.wait_for_python()
    assert page.evaluate("!document.querySelector('#own').hidden")
    assert page.text("#results") == result
    assert page.text(".cm-line.mistake") == "this is no Python"


def test_result_of_other_code_is_marked_as_outdated(page: Page) -> None:
    result = page.grade("this is no Python\n")
    page.write("other = 1\n")
    assert page.text("#results").startswith("This result is outdated.")
    assert not page.text(".cm-line.mistake")
    page.write("this is no Python\n")
    assert page.text("#results") == result


@pytest.mark.nightly
def test_shared_run_begins_with_a_picture_of_its_own(page: Page) -> None:
    """Before Python has loaded: four servers, and no leader."""
    page.open(PlaygroundPlan(servers=4), 0.2)
    with python_held_back():
        page.reload()
        page.shows("#story", "Someone shared this run with you")
        assert page.evaluate("[...document.querySelectorAll('.server')].map(({classList}) => classList[1])") == 4 * [
            "follower"
        ]
    page.wait_for_python()


def test_own_actions_stand_beside_their_effects(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.95)
    page.click(".server.leader")
    page.click("[data-action=write]")
    page.shows("#events", "received a write from a client")
    page.go_to(1.3)
    page.shows("#events", "committed w1")
    page.click("[data-action=lose_disk]")
    page.shows("#events", "lost its disk, including its log and vote")


def test_experiment_begins_with_its_fault_and_ends_with_a_verdict(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.95)
    page.wait_for("#experiment optgroup")
    titles = page.evaluate("[...document.querySelector('#experiment optgroup').children].map(({text}) => text)")
    assert titles == list(TITLES.values())[:FIRST]
    page.choose("#experiment", "leader-killed")
    page.shows("#events", "begins: kill")
    page.go_to(8)
    page.shows("#verdict", "No acknowledged write was lost.")
    page.use_language("es")
    assert not set(TITLES.values()) & set(
        page.evaluate("[...document.querySelectorAll('option')].map(({text}) => text)")
    )
    page.use_language("en")
