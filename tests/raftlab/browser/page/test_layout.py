"""What is in view together, on small screens and in both languages."""

from collections.abc import Iterator

import pytest

from raftlab.browser.playground.plan import PlaygroundPlan
from tests.raftlab.browser.page.page import HEIGHT, WIDTH, Page
from tests.support.sampling import sweep

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes

LAPTOPS = ((1366, 640), (1280, 600))
TOGETHER = ("#story", "#drawing", "#actions button:last-child", "#logs tbody tr:last-child th", "#play")
PLACES = """((row) => [...row.querySelectorAll('button, select, input')].map((control) => {
  const [first, own] = [row.querySelector('button'), control].map((each) => each.getBoundingClientRect());
  return [own.left, own.top - first.top, own.width].map(Math.round);
}))(document.querySelector('%s'))"""


@pytest.fixture(params=sweep(["en", "es"], "es"))  # Spanish texts are longer
def reader(page: Page, request: pytest.FixtureRequest) -> Iterator[Page]:
    page.use_language(request.param)
    yield page
    page.use_language("en")
    page.resize(WIDTH, HEIGHT)


def hidden(page: Page, sizes: tuple[tuple[int, int], ...], *selectors: str) -> list[tuple[int, str]]:
    """The elements that are not in view, each with the width of the window."""
    found: list[tuple[int, str]] = []
    for width, height in sizes:
        page.resize(width, height)
        page.settle()
        page.evaluate("for (const element of document.querySelectorAll('html, #side, #facts')) element.scrollTop = 0")
        found += ((width, selector) for selector in selectors if not page.is_in_view(selector))
    return found


def test_everything_is_in_one_view(reader: Page) -> None:
    reader.open(PlaygroundPlan(), 0.95)
    reader.click(".server.follower")  # it has the most buttons
    assert hidden(reader, LAPTOPS, *TOGETHER, "[data-bug]") == []
    reader.inject("votes_twice")
    reader.wait("!document.querySelector('#violation').hidden")
    reader.click(".server.follower")
    assert hidden(reader, LAPTOPS, *TOGETHER, "#violation h2") == []


@pytest.mark.parametrize("number", sweep([1, 10], 10), ids=["first", "Figure 8"])
def test_long_task_is_in_view_with_its_choices(reader: Page, number: int) -> None:
    reader.follow(f"task={number}")
    assert hidden(reader, LAPTOPS, "#course .know", "#course .choices", "#logs tbody tr:last-child th") == []


def test_term_and_role_are_readable_on_a_projector(reader: Page) -> None:
    reader.follow("task=1")
    assert hidden(reader, ((1280, 720),), "#drawing") == []
    size_px = "(text) => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a"
    assert min(reader.evaluate(f"[...document.querySelectorAll('.server text')].map({size_px})")) >= 18


def test_phone_shows_the_selected_log_below_the_drawing(reader: Page) -> None:
    reader.open(PlaygroundPlan(), 0.95)
    reader.click(".server.follower")
    assert hidden(reader, ((390, 844),), "#drawing", "#logs tr.selected th") == []
    assert reader.evaluate("document.querySelector('#drawing').offsetWidth") >= 360


@pytest.mark.parametrize("size", [(390, 844), (WIDTH, HEIGHT)], ids=["phone", "laptop"])
def test_controls_stay_in_place_when_their_labels_change(reader: Page, size: tuple[int, int]) -> None:
    def stay_in_place(row: str, *clicked: str) -> None:
        reader.settle()
        before = reader.evaluate(PLACES % row)
        for selector in clicked:
            reader.click(selector)
            reader.settle()
            assert reader.evaluate(PLACES % row)[: len(before)] == before, selector

    reader.resize(*size)
    reader.open(PlaygroundPlan(), 0.95)
    stay_in_place("#controls", "#play", "#play")
    stay_in_place("#actions", "[data-action=lose_messages]")
    reader.click(".server.leader")
    stay_in_place("#actions", *(f"[data-action={name}]" for name in ("cut", "slow_disk", "pause", "kill")))
    stay_in_place("#bugs", "[data-bug]")
    reader.follow("task=10")
    stay_in_place(".choices", "[data-choice]")


def test_phone_plays_a_bug_in_view(reader: Page) -> None:
    reader.open(PlaygroundPlan(), 0.95)
    assert hidden(reader, ((390, 844),), "#drawing") == []
    reader.evaluate("document.querySelector('#bugs').scrollIntoView()")
    assert not reader.is_in_view("#drawing")
    reader.inject("votes_twice")
    reader.wait("!document.querySelector('#violation').hidden")
    assert reader.is_in_view("#story")
    assert reader.is_in_view("#drawing")


def test_selection_and_faults_look_unlike_the_timer_and_the_player(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.95)
    page.click(".server.follower")
    page.shows("#actions", "Suspend")
    assert "Pause" not in page.text("#actions")
    assert page.evaluate("document.querySelector('.selected .selection').tagName") == "rect"


def test_phone_shows_the_first_question_with_the_timers(reader: Page) -> None:
    reader.resize(390, 760)
    reader.follow("task=2")  # the shared page may already show the first
    reader.follow("task=1")
    assert reader.is_in_view("#course .know")
    assert reader.is_in_view("#drawing")


@pytest.mark.parametrize("number", sweep([7, 10], 10), ids=["who can win", "Figure 8"])
def test_phone_shows_the_question_with_the_logs(reader: Page, number: int) -> None:
    reader.follow(f"task={number}")
    reader.click(".server")
    assert hidden(reader, ((390, 844),), "#course h2", "#course .choices", "#logs tbody tr:last-child th") == []


def test_phone_shows_the_confirmation_of_share(reader: Page) -> None:
    reader.resize(390, 844)
    reader.open(PlaygroundPlan(), 0.95)
    reader.tab.locator("#share").click()
    reader.settle()
    assert reader.is_in_view("#notice")


def test_narrow_phone_never_scrolls_sideways(reader: Page) -> None:
    reader.resize(320, 640)
    for tab in ("course", "own", "cluster"):
        reader.click(f"[data-tab={tab}]")
        reader.settle()
        assert reader.evaluate("document.documentElement.scrollWidth") == 320, tab
