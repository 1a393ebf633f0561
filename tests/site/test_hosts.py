"""The page on static hosts as they are configured by default."""

from collections.abc import Iterator

import pytest

from tests.browser import Browser
from tests.sampling import sweep
from tests.site.page import Page, is_hint
from tests.site.server import HOSTS, Host

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes


@pytest.fixture(scope="module")
def visitor(page: Page) -> Iterator[Page]:
    """One browser visits all folders of the server, and keeps the files of each."""
    with Browser(still=True) as browser:
        yield Page(browser, page.server)


@pytest.mark.parametrize("host", sweep(HOSTS, "github"))  # only GitHub Pages lets the browser cache files
def test_page_works_on_each_host(visitor: Page, host: str) -> None:
    folder = "http://{}:{}/{}/".format(*visitor.server.server_address, host)
    visitor.browser.visit(folder + ("index.html" if host == "s3" else ""))
    visitor.wait("!!document.querySelector('.server.leader')")
    visitor.wait_for_python()
    visitor.click("[data-tab=own]")
    visitor.wait("!!document.querySelector('.cm-content')")
    visitor.wait_until_kept()
    # A new version is used at once, also where the browser may use each file for ten minutes.
    before = Host.requests[f"/{host}/version.txt"]
    visitor.evaluate("fetch('version.txt').then(() => fetch('version.txt')).then(() => true)")
    assert Host.requests[f"/{host}/version.txt"] == before + 2
    assert [problem for problem in visitor.browser.problems if not is_hint(problem)] == []
