"""A first visit on a slow network that then ends. Unlike the page of the other tests, this one moves."""

import pytest
from playwright.sync_api import Browser

from tests.raftlab.browser.page.page import EDITOR, HEIGHT, MAIN, Page, new_visitor
from tests.raftlab.browser.page.server import address_of, python_held_back, serve_site, without_network
from tests.raftlab.learning.rafts.mistakes import SOLUTION

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes

# Counts the times that Python simulates a run again, which takes longer with each minute of it.
COUNT_RESTARTS = f"""{MAIN}.then(({{ simulation: {{ recording }} }}) => {{
  const {{ clear }} = recording;
  window.restarts = 0;
  recording.clear = () => (restarts += 1) && clear.call(recording);
}})"""


def test_first_visit_goes_on_without_a_network(chromium: Browser) -> None:
    with serve_site() as server, new_visitor(chromium, server, HEIGHT, still=False) as page:
        with python_held_back():
            page.visit(address_of(server))
            act_while_python_loads(page)
        page.wait_for_python()
        page.tab.keyboard.press("y")
        assert page.evaluate(EDITOR).startswith("xy"), "the visitor writes on"
        page.wait_until_kept()
        with without_network(server):
            see_the_effect(page)
            page.write(SOLUTION.read_text(encoding="utf-8").replace("self.votes = {self.me}", "unknown()"))
            page.click("#grade")
            page.shows("#results", "Lesson 1: Leader election")
            page.click("#run-own")
            page.shows("#notice", "n1 runs your Raft")


def act_while_python_loads(page: Page) -> None:
    page.wait_for(".server")
    assert page.evaluate("!!document.querySelector('.server.leader')"), "the first picture has a leader"
    page.wait("(({hidden, value}) => !hidden && value > 0 && value < 1)(document.querySelector('#loading'))")
    for selector in (".server.leader", "[data-action=cut]", "[data-action=write]", "[data-tab=own]"):
        page.click(selector)
    page.wait_for(".cm-content")
    page.evaluate("document.querySelector('.cm-content').focus()")
    page.tab.keyboard.press("x")


def see_the_effect(page: Page) -> None:
    """Two clicks that waited for Python together do not stop the time."""
    page.click("[data-tab=cluster]")
    page.choose("#speed", "0.5")
    page.shows("#story", "will be lost")
    page.evaluate(COUNT_RESTARTS)
    page.click("[data-action=heal]")
    page.shows("#events", "deleted entr")
    assert page.evaluate("restarts") == 0
