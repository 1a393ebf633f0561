"""The course in the browser."""

import pytest

from raftlab.browser.playground.plan import PlaygroundPlan
from raftlab.browser.playground.situations import COURSE, FourthServer
from tests.raftlab.browser.page.page import Page
from tests.support.sampling import nightly

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes


@pytest.mark.nightly
def test_each_task_is_failed_and_solved(page: Page) -> None:
    page.follow("task=1")
    page.shows("#course .know", "A single copy of the data is lost with its server")
    for number, situation in enumerate(COURSE, start=1):
        task = situation.for_course()
        right = task.answer()
        wrong = next(choice for choice in task.choices() if choice not in right)
        for chosen, result in (([wrong], ".wrong"), (right, ".right")):
            page.wait(f"document.querySelector('#course select')?.selectedIndex === {number - 1}")
            page.wait("!document.querySelector('#course .result')")
            for choice in chosen:
                page.click(f"[data-choice={choice!r}]".replace("'", '"'))
            if task.many:
                page.click("#course .choices .primary")
            page.wait_for(f"#course {result}")
            marked = page.evaluate(
                "[...document.querySelectorAll('.choices .right')].map((each) => each.dataset.choice)"
            )
            assert marked == list(map(str, right))
            if result == ".right":
                assert page.evaluate("document.querySelector('#course progress').value") >= number
            page.click(
                "#course .again"
                if result == ".wrong"
                else "#course .next"
                if number < len(COURSE)
                else "#course .write"
            )
    page.wait("!document.querySelector('#own').hidden")


@pytest.mark.parametrize(
    ("number", "asked", "later_s", "part", "shown"),
    [
        nightly(6, "n5 is still isolated", 0.5, "#events", "n5deleted entr"),
        nightly(8, "two seconds later", 1.9, "#story", "Only 2 of 5 servers are running"),
        nightly(9, "A client asks it", 1, "#events", "n5received a read from a client"),
        (10, "n1 and n5 have taken turns as leader", 0.5, "#events", "n2deleted entries 2"),
    ],
)
def test_task_shows_what_it_asks(page: Page, number: int, asked: str, later_s: float, part: str, shown: str) -> None:
    page.follow(f"task={number}")
    assert asked in page.text("#course")
    clock = page.text("#clock")
    page.click("[data-choice]")
    page.settle()
    assert page.text("#clock") == clock, "the answer skips no time"
    page.go_to(float(clock.split()[0]) + later_s)
    assert shown in page.text(part)


def test_task_removes_the_planted_bug(page: Page) -> None:
    """Otherwise, "New run" would plant it again."""
    page.open(PlaygroundPlan(bug="votes_twice"), 0.1)
    page.follow("task=2")
    assert page.evaluate("document.querySelectorAll('[data-bug][aria-pressed=true]').length") == 0


def test_address_of_a_task_opens_it(page: Page) -> None:
    number = 1 + COURSE.index(FourthServer)
    page.open(PlaygroundPlan(), 0.9)
    page.evaluate(f"location.hash = '#task={number}'")
    page.shows("#course h2", "A fourth server has joined")
    page.wait("document.querySelectorAll('.server').length === 4")
    outside = """[...document.querySelectorAll('.server')].filter((server) => {
        const [ring, window] = [server.getBoundingClientRect(), server.closest('svg').getBoundingClientRect()];
        return ring.left < window.left || ring.right > window.right || ring.top < window.top;
    }).length"""
    assert page.evaluate(outside) == 0, "the drawing has space for the rings"
    page.choose("#course select", "0")
    page.shows("#course h2", "Five servers have just started")
    assert page.evaluate("location.hash") == "#task=1"


def test_question_is_asked_again_after_another_run(page: Page) -> None:
    """The answer comes from the cluster, which must be the one of the question."""
    page.follow("task=10")
    page.shows("#course h2", "Then n1 fails")
    page.click("[data-tab=cluster]")
    page.click("#restart")
    page.click("[data-tab=course]")
    page.click('[data-choice="it is replaced"]')
    page.wait_for("#course .right")


def test_course_keeps_the_keyboard_focus(page: Page) -> None:
    page.evaluate("location.hash = '#task=7'")
    page.shows("#course h2", "Choose all")
    for choice in ("n3", "n4"):
        page.press(f"[data-choice={choice}]")
        assert page.evaluate("document.activeElement.dataset.choice") == choice
    page.click("#course .choices .primary")
    page.wait("document.activeElement.matches('.result.right')")
    page.shows("#notice", "Press “Play”")  # this page shows no movement of its own
    page.press("#course .next")
    page.wait("document.activeElement.matches('.know')")


def test_arrow_keys_move_through_the_list_of_tasks(page: Page) -> None:
    page.follow("task=1")
    page.evaluate("document.querySelector('#course select').focus()")
    for waits in (True, False, True):
        page.tab.keyboard.press("ArrowDown")
        if waits:
            page.settle()
    assert page.evaluate("[location.hash, document.activeElement.selectedIndex]") == ["#task=4", 3]


def test_answer_is_played_once(page: Page) -> None:
    """Even if a second press arrives while Python is busy with the first."""
    page.follow("task=9")
    page.follow("task=10")
    page.evaluate("[1, 2].forEach(() => document.querySelector('[data-choice]').click())")
    page.settle()
    page.go_to(float(page.text("#clock").split()[0]) + 0.5)
    page.shows("#story", "n5 is the leader of term 4")


def test_task_that_arrives_after_the_visitor_has_left_is_not_asked(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.9)
    page.evaluate("['course', 'cluster'].forEach((tab) => document.querySelector(`[data-tab=${tab}]`).click())")
    page.settle()
    assert page.text("#course") == ""
