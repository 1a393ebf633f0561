"""The page after its server has gone. This is the last test of the folder."""

import pytest

from tests.raftlab.browser.page.page import Page
from tests.raftlab.browser.page.server import without_network

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes

WITHOUT_SCRIPT = """fetch('index.html').then((response) => response.text()).then((text) => {
  const srcdoc = text.replace('main.js', 'missing.js').replace(/<link .*>/g, '');
  document.body.append(Object.assign(document.createElement('iframe'), { srcdoc }));
})"""


def test_page_asks_no_other_host(page: Page) -> None:
    host = "http://{}:{}/".format(*page.server.server_address)  # another course there is the page's own host
    assert [problem for problem in page.problems if host not in problem] == []


def test_page_says_that_a_script_is_missing(page: Page) -> None:
    page.evaluate(WITHOUT_SCRIPT)
    page.wait("frames[0]?.document.querySelector('#story')?.textContent.includes('Reload it')")
    page.evaluate("document.querySelector('iframe').remove()")


def test_page_works_without_its_server(page: Page) -> None:
    page.wait_until_kept()
    page.follow("task=2")
    with without_network(page.server):
        page.reload()
        page.wait("document.querySelector('#course select')?.selectedIndex === 1")
        page.write("offline = True\n")
        page.click("#grade")  # the first one after this visit: its modules come from the browser
        page.shows("#results", "on_message")
