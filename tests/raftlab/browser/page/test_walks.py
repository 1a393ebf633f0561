"""Random walks through the controls, in two tabs. The page shows the run of its link, and loses no work."""

from random import Random
from typing import Any

import pytest
from playwright.sync_api import Browser

from raftlab.browser.choices import BUG_TITLES, TITLES
from raftlab.browser.playground.situations import COURSE
from tests.raftlab.browser.page.page import EDITOR, MAIN, Page, is_hint, new_visitor
from tests.raftlab.browser.page.server import address_of, serve_site
from tests.support.sampling import sweep

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes

TELLING_SEED = 3845  # it solves a task in each tab, and goes from the bug with the widest effect to another
# The link to a question is its address. Other runs have the button, which must leave the address as it is.
LINK = """(() => {
  if (document.querySelector('#course:not([hidden]) [data-choice]:enabled')) return location.hash;
  const before = location.href;
  document.querySelector('#share').click();
  const { hash } = location;
  history.replaceState(null, '', before);
  return hash;
})()"""
RUN = f"""{MAIN}.then(async ({{ simulation }}) => ({{
  digest: await simulation.python.call('digest'),
  bugs: [...document.querySelectorAll('[data-bug][aria-pressed=true]')].map(({{ dataset }}) => dataset.bug),
  experiment: document.querySelector('#experiment').value,
  clients: document.querySelector('#clients').checked,
  rule: simulation.recording.causes[0]?.[1].rule_id,
  verdicts: simulation.recording.verdicts.map(({{ status }}) => status),
}}))"""
IS_READY = f"""{MAIN}.then(({{ simulation }}) =>
  simulation.isLive && !simulation.calls && document.querySelectorAll('[data-bug]').length > 0)"""
IS_KEPT = f"""{MAIN}.then(({{ simulation }}) =>
  Object.keys(simulation.plan).length > 0 && !location.hash.startsWith('#task'))"""
STORED = """Promise.all([import('./storage.js'), import('./versions.js')]).then(([storage, { versions }]) => ({
  solved: storage.storedJson('course solved') ?? [],
  texts: [storage.stored('my_raft'), ...versions().map(({ text }) => text)],
}))"""


class Walk:
    """A visitor with two tabs, who remembers what the page must not lose."""

    def __init__(self, page: Page, address: str, seed: int) -> None:
        self._page, self._address, self._random = page, address, Random(seed)
        self._linked_runs: dict[str, Any] = {}
        self._solved: set[int] = set()
        self._texts: list[str] = []
        load(page, address)

    def steps(self) -> list[Any]:
        """Each kind of step, in random order. Those that involve a second run or a second tab come twice."""
        once = [self.choose_experiment, self.new_run, self.act_in_the_past, self.reload]
        steps = [*once, *[self.toggle_bug, self.solve_task, self.write_code, self.switch_tab] * 2]
        return self._random.sample(steps, len(steps))

    def toggle_bug(self) -> None:
        self._in_cluster().click(f"[data-bug={self._random.choice(list(BUG_TITLES))}]")

    def choose_experiment(self) -> None:
        self._in_cluster().choose("#experiment", self._random.choice(list(TITLES)))

    def new_run(self) -> None:
        page = self._in_cluster()
        page.evaluate(f"void (Math.random = () => {self._random.random()})")
        page.click("#restart")
        page.settle()
        page.click("#forward")

    def act_in_the_past(self) -> None:
        page = self._in_cluster()
        for _ in range(self._random.randint(1, 4)):
            page.click("#back")
        page.click(f".server:nth-child({self._random.randint(1, 3)})")
        page.settle()
        buttons = "document.querySelectorAll('#actions button:enabled')"
        page.evaluate(f"{buttons}[{self._random.randrange(60)} % {buttons}.length].click()")
        page.settle()
        page.click("#forward")

    def solve_task(self) -> None:
        page, number = self._page, self._random.randrange(len(COURSE))
        page.click("[data-tab=course]")
        page.settle()
        page.choose("#course select", str(number))
        page.settle()
        if self._random.random() < 0.25:
            return  # the question stays open
        task = COURSE[number].for_course()
        for choice in task.answer():
            page.click(f'[data-choice="{choice}"]')
        if task.many:
            page.click("#course .choices .primary")
        page.wait_for("#course .result.right")
        self._solved.add(number)
        page.click("#forward")

    def write_code(self) -> None:
        """Add a line to the code, and sometimes start over afterward."""
        page = self._page
        page.click("[data-tab=own]")
        page.wait_for(".cm-content")
        self._texts.append(f"line_{len(self._texts)} = 1\n")
        page.write(page.evaluate(EDITOR) + self._texts[-1])
        if self._random.random() < 0.5:
            page.evaluate("void (confirm = () => true)")
            page.click("#template")

    def reload(self) -> None:
        """A task starts again. Any other run continues, unless it is the untouched one of a first visit."""
        page = self._page
        before = page.evaluate(RUN)
        is_kept = page.evaluate(IS_KEPT)
        page.reload()
        wait_until_ready(page)
        assert page.evaluate(RUN) == before or not is_kept

    def switch_tab(self) -> None:
        page = self._page
        if others := [tab for tab in page.tab.context.pages if tab is not page.tab]:
            page.tab = others[0]
            page.tab.bring_to_front()
            page.evaluate("dispatchEvent(new Event('focus'))")  # under Playwright, no tab ever loses the focus
        else:
            page.tab = page.tab.context.new_page()
            load(page, self._address)

    def check(self) -> None:
        page = self._page
        wait_until_ready(page)
        assert [problem for problem in page.problems if not is_hint(problem)] == []
        stored = page.evaluate(STORED)
        assert set(stored["solved"]) == self._solved
        assert [line for line in self._texts if not any(line in text for text in stored["texts"])] == []

        run, link = page.evaluate(RUN), page.evaluate(LINK)
        if link not in self._linked_runs:
            with new_visitor(page.tab.context.browser, page.server) as other_page:
                load(other_page, self._address + link)
                self._linked_runs[link] = other_page.evaluate(RUN)
                page.problems += other_page.problems
        assert run == self._linked_runs[link], link

    def _in_cluster(self) -> Page:
        self._page.click("[data-tab=cluster]")
        return self._page


def load(page: Page, address: str) -> None:
    page.visit(address)
    page.wait_for("[role=tab][aria-selected]")
    wait_until_ready(page)


def wait_until_ready(page: Page) -> None:
    page.wait(IS_READY)
    page.settle()


@pytest.mark.parametrize("seed", sweep([*range(3), TELLING_SEED], TELLING_SEED))
def test_page_shows_the_run_of_its_link_and_loses_no_work(chromium: Browser, seed: int) -> None:
    with serve_site() as server, new_visitor(chromium, server) as page:
        walk = Walk(page, address_of(server), seed)
        for step in walk.steps():
            print(step.__name__)
            step()
            walk.check()
