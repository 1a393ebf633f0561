"""The page on static hosts as they are configured by default."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser

from tests.raftlab.browser.page.page import Page, is_hint, new_visitor
from tests.raftlab.browser.page.server import HOSTS, Host
from tests.support.sampling import sweep

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes


@pytest.fixture(scope="module")
def visitor(chromium: Browser, page: Page) -> Iterator[Page]:
    """One browser visits all folders of the server, and keeps the files of each."""
    with new_visitor(chromium, page.server) as visitor:
        yield visitor


@pytest.mark.parametrize("host", sweep(HOSTS, "github"))  # only GitHub Pages lets the browser cache files
def test_page_works_on_each_host(visitor: Page, host: str) -> None:
    folder = "http://{}:{}/{}/".format(*visitor.server.server_address, host)
    visitor.visit(folder + ("index.html" if host == "s3" else ""))
    visitor.wait_for(".server.leader")
    visitor.wait_for_python()
    visitor.click("[data-tab=own]")
    visitor.wait_for(".cm-content")
    visitor.wait_until_kept()
    # A new version is used at once, also where the browser may use each file for ten minutes.
    before = Host.requests[f"/{host}/version.txt"]
    visitor.evaluate("fetch('version.txt').then(() => fetch('version.txt')).then(() => true)")
    assert Host.requests[f"/{host}/version.txt"] == before + 2
    assert [problem for problem in visitor.problems if not is_hint(problem)] == []
