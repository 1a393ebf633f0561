"""Break a cluster in the browser. `tests/raftlab/browser/test_playground.py` tests it without one."""

import pytest

from raftlab.browser.playground.plan import PlaygroundPlan, VisitorAction
from raftlab.experiments.plan.catalog import find, read
from tests.raftlab.browser.page.page import MAIN, Page, native
from tests.support.sampling import sweep

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes

LAST_ENTRY = "document.querySelector('#logs tbody tr:last-child td:nth-of-type(2)').ariaLabel"
LISTEN = """window.heard = [];
new MutationObserver(([{ target }]) => heard.push({ text: target.textContent, at: performance.now() }))
  .observe(document.querySelector('#spoken'), { childList: true });"""

ARROW_TARGETS = """[...document.querySelectorAll('.link.cut')].map((line) => {
  const end = getComputedStyle(line).markerEnd === 'none' ? 1 : 2;
  const [x, y] = ['x', 'y'].map((axis) => line.getAttribute(axis + end));
  const distance = ({ transform }) => Math.hypot(transform.baseVal[0].matrix.e - x, transform.baseVal[0].matrix.f - y);
  const [nearest] = [...document.querySelectorAll('.server')].sort((a, b) => distance(a) - distance(b));
  return nearest.querySelector('.name').textContent;
})"""


@pytest.mark.parametrize("seed", sweep(range(10), 0))
def test_runs_are_those_of_the_simulator(page: Page, seed: int) -> None:
    plan = PlaygroundPlan(
        seed=seed, clients=2, actions=(VisitorAction(0.7, "cut", ("n1",)), VisitorAction(1.0, "heal"))
    )
    page.open(plan, 1.5)  # which compares the run with that of the simulator


def test_shared_run_is_repeated(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.9)
    page.click(".server.leader")
    page.press("[data-action=cut]")
    page.shows("#story", "reaches only 1 of 5 servers")
    page.wait("document.activeElement.dataset.action === 'heal'")  # the keyboard focus stays at this place
    page.click("#share")
    page.wait("location.hash.startsWith('#run=')")
    address, digest = page.evaluate("location.hash"), page.python("digest")
    page.click("#restart")
    page.wait("!location.hash && !document.querySelector('#story').textContent.includes('reaches')")
    page.evaluate(f"location.hash = '{address}'")
    page.shows("#story", "reaches only 1 of 5 servers")
    assert page.python("digest") == digest


def test_leader_is_cut_off_after_a_follower(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.95)
    page.click(".server.follower")
    page.click("[data-action=cut]")
    page.wait("document.querySelectorAll('.link.cut').length === 4")
    assert "client can still reach" not in page.text("#notice"), "the leader has its majority"
    page.click(".server.leader")
    page.click("[data-action=cut]")
    page.shows("#story", "reaches only 1 of 5 servers")
    page.shows("#notice", "client can still reach")


def test_stale_leader_differs_from_the_current_one(page: Page) -> None:
    page.open(PlaygroundPlan(actions=(VisitorAction(0.9, "cut", ("n5",)), VisitorAction(2.0, "kill", ("n2",)))), 2.05)
    for at_s, leader, stale in ((1.0, "n5", ""), (1.99, "n2", "n5"), (2.05, "", "n5")):
        page.go_to(at_s)
        assert (page.text(".server.leader .name"), page.text(".server.stale_leader .name")) == (leader, stale)
    assert page.text(".server.stale_leader").endswith("stale leader")


def test_one_way_cuts_have_arrows_toward_the_server_that_receives_nothing(page: Page) -> None:
    page.open(PlaygroundPlan(experiment=read(find("leader-cannot-hear"))), 1.8)
    page.go_to(1.8)
    deaf = page.text(".server.leader .name, .server.stale_leader .name")
    others = page.evaluate("document.querySelectorAll('.server').length") - 1
    assert page.evaluate(ARROW_TARGETS) == [deaf] * others
    page.click(".link.cut + .hit")
    page.wait(f"document.querySelectorAll('.link.cut').length === {others - 1}")


def test_buttons_and_hints_are_those_of_the_moment_shown(page: Page) -> None:
    actions = VisitorAction(1.0, "cut", ("n5",)), VisitorAction(1.1, "lose_messages")
    page.open(PlaygroundPlan(actions=actions), 1.2)
    assert page.text("[data-action=lose_messages]") == "Stop dropping"
    page.go_to(0.9)
    assert page.text("[data-action=lose_messages]") == "Drop messages"
    assert "earlier moment" in page.text("#notice")
    page.choose("#speed", "0.02")
    page.click("#play")
    page.shows("#notice", "select the leader n5")
    page.click("#play")
    page.choose("#speed", "0.1")


def test_pause_and_a_step_forward_stay_in_the_present(page: Page) -> None:
    """The simulation is always a little ahead of both."""
    page.open(PlaygroundPlan(clients=1), 0.95)
    for control in ("#play", "#play", "#forward") * 3:
        page.click(control)
        page.settle()
        assert "earlier moment" not in page.text("#notice")


def test_space_on_the_legend_only_opens_it(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.95)
    for _ in range(2):
        page.press("#legend summary")
        page.settle()
        assert "Play" in page.text("#play")


def test_link_is_cut_with_the_keyboard(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.9)
    page.evaluate("document.querySelector('.server').focus()")
    page.tab.keyboard.press("Enter")
    page.wait_for(".server.selected")
    page.evaluate("document.querySelector('.hit[tabindex=\"0\"]').focus()")
    page.tab.keyboard.press("Enter")
    page.wait("document.querySelectorAll('.link.cut').length === 1")


@pytest.mark.parametrize("run", ["eyJzZWVkIjo", "eyJzZWVkIjoieCJ9"], ids=["cut", "wrong seed"])
def test_damaged_link_starts_another_run(page: Page, run: str) -> None:
    page.open(PlaygroundPlan(servers=3), 0.2)
    page.follow(f"run={run}")
    page.shows("#notice", "is damaged")
    assert page.python("digest") == native(PlaygroundPlan(), 0.9).digest()


@pytest.mark.nightly
def test_screen_reader_hears_of_a_commit(page: Page) -> None:
    """Also of one that the page no longer lists at the end of the pause between two sentences."""
    page.evaluate(LISTEN)
    actions = (
        VisitorAction(0.9, "write", ("n5",)),
        VisitorAction(1.1, "kill", ("n5",)),
        VisitorAction(1.2, "kill", ("n1",)),
    )
    page.open(PlaygroundPlan(actions=(*actions, VisitorAction(1.3, "start", ("n1",)))), 1.3)
    page.go_to(0.91)
    assert page.evaluate(LAST_ENTRY) == "term 1, not known to be committed w1"
    page.go_to(1.09)
    assert page.evaluate(LAST_ENTRY) == "term 1, committed w1"
    page.go_to(2.5)
    assert "committed w1" not in page.text("#events")
    page.wait("heard.some(({text}) => text.includes('n5 committed w1'))")
    # A pause may have ended while no server led. The page does not repeat that sentence at the start of the run.
    page.wait("heard.at(-1).text.endsWith(document.querySelector('#story').textContent)")
    count = page.evaluate("heard.length")
    page.go_to(0.1)
    page.wait(f"heard.length > {count}")
    assert page.evaluate("heard.at(-1).at - heard.at(-2).at") > 3000


def test_injected_bug_is_explained(page: Page) -> None:
    page.inject("votes_twice")
    page.shows("#story", "Split brain: n1 and n2 are both leaders of term 1.")
    assert page.evaluate("document.querySelectorAll('.server.leader').length") == 2
    page.shows("#violation", "Each server votes for at most one candidate in a term.")
    page.use_language("es")
    page.shows("#violation", "En un mandato, cada servidor vota como mucho a un candidato.")
    page.use_language("en")
    page.remove_bug()


def test_violation_card_says_what_happened_and_fails_the_experiment(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.9)
    page.inject("replies_before_the_sync")
    page.shows("#story", "w1 was committed as entry 2")
    page.shows("#violation", "acknowledged entry 2, but its synced log ends at entry 1")
    page.choose("#experiment", "leader-isolated")
    page.settle()
    page.go_to(9.0)
    assert page.text("#verdict") == "The experiment failed"


def test_selected_leader_shows_its_vote_and_indexes(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.95)
    page.click(".server.leader")
    page.shows("#server", "n5 voted for n5 in term 1. Its commit index is 1.")
    assert page.text("#server table") == "n1n2n3n4" + "nextIndex2222" + "matchIndex1111"
    page.click(".server.follower")
    page.shows("#server", "n1 voted for n5")
    assert page.text("#server table") == ""


def test_own_actions_stay_in_the_list_of_events(page: Page) -> None:
    kills = (VisitorAction(1.0, "kill", (name,)) for name in ("n3", "n4", "n5"))
    page.open(PlaygroundPlan(actions=tuple(kills)), 6.0)  # the other two start one election after another
    names = page.evaluate("[...document.querySelectorAll('#events li')].map((line) => line.className)")
    assert "did" not in names[:7]
    assert names[7:] == ["did"] * 3


def test_double_click_counts_once_except_on_buttons_that_step(page: Page) -> None:
    page.open(PlaygroundPlan(), 0.95)
    page.double_click(".server.leader")
    for action in ("cut", "slow_disk", "kill"):
        page.double_click(f"[data-action={action}]")
    actions = page.evaluate(f"{MAIN}.then(({{simulation}}) => simulation.plan.actions)")
    assert [name for _, name, _ in actions] == ["cut", "slow_disk", "kill"]
    page.double_click("#clients")
    assert page.evaluate("document.querySelector('#clients').checked")
    page.double_click("[data-bug]")
    assert page.text("[data-bug][aria-pressed=true]")

    page.open(PlaygroundPlan(), 0.95)
    page.double_click("#back")
    clock = page.text("#clock")
    page.go_to(0.95)
    page.click("#back")
    page.click("#back")
    page.settle()
    assert page.text("#clock") == clock
