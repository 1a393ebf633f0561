"""The main way through the page in Firefox. Its Python starts from memory that Node.js has saved."""

import pytest

from tests.conftest import firefox_path
from tests.firefox import Firefox
from tests.site.page import TIMEOUT_S
from tests.site.server import address_of, serve_site, without_network
from tests.waiting import wait_until

pytestmark = [pytest.mark.firefox, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes


class Visit:
    """What a visitor does and sees."""

    def __init__(self, browser: Firefox) -> None:
        self._browser = browser

    def click(self, selector: str) -> None:
        found = f"document.querySelector('{selector}:not(:disabled)')"
        click = f"{found}?.dispatchEvent(new MouseEvent('click', {{bubbles: true}}))"
        wait_until(lambda: self._browser.evaluate(click), selector, TIMEOUT_S)

    def reads(self, selector: str, text: str) -> None:
        found = f"document.querySelector('{selector}')?.textContent ?? ''"
        wait_until(lambda: text in self._browser.evaluate(found), f"{selector} with {text!r}", TIMEOUT_S)


@pytest.mark.nightly
@pytest.mark.usefixtures("network")
def test_leader_is_cut_off_and_a_class_graded_in_firefox() -> None:
    with serve_site() as server, Firefox(firefox_path()) as browser:
        browser.visit(address_of(server))
        visit = Visit(browser)
        for selector in (".server.leader", "[data-action=cut]", "[data-action=write]"):
            visit.click(selector)
        visit.reads("#story", "reaches only 1 of 5 servers")
        visit.click("[data-tab=course]")
        visit.click("[data-choice=n5]")
        visit.reads("#course", "Correct: n5.")
        kept = "!!navigator.serviceWorker.controller"  # it takes control after it has cached all files
        wait_until(lambda: browser.evaluate(kept), "the files in the browser", TIMEOUT_S)
        with without_network(server):
            visit.click("[data-tab=own]")
            visit.reads(".cm-content", "My Raft")
            visit.click("#grade")
            visit.reads("#results", "Lesson 1: Leader election")  # the template has no rules
