"""One page for all tests, because Python takes seconds to start in it.

It shows no movement of its own, so that each test waits for a state and not for a moment.
"""

from collections.abc import Iterator

import msgspec
import pytest

from tests.browser import Browser
from tests.network import own_network
from tests.simulation.mistakes import SOLUTION
from tests.site.page import MAIN, Page
from tests.site.server import address_of, build_site, serve_site

WIDTH, HEIGHT = 1366, 640  # a small laptop


@pytest.fixture(scope="package")
def network() -> Iterator[None]:
    build_site()  # it downloads packages
    with own_network():
        yield


@pytest.fixture(scope="package")
def page(network: None) -> Iterator[Page]:
    """The page when Python runs its cluster."""
    with serve_site() as server, Browser(WIDTH, HEIGHT, still=True) as browser:
        browser.visit(address_of(server))
        page = Page(browser, server)
        page.wait("!!document.querySelector('.server.leader')")
        # The lessons take longest, and run in a worker of their own while the first tests use the cluster.
        solution = msgspec.json.encode(SOLUTION.read_text(encoding="utf-8")).decode()
        page.evaluate(f"localStorage.setItem('raftlab.my_raft', {solution})")  # as earlier versions stored it
        page.evaluate(f"{MAIN}.then(({{own}}) => {{ window.graded = own.open().then(() => own.grade()); }})")
        yield page


@pytest.fixture(autouse=True)
def starts_in_english(request: pytest.FixtureRequest) -> None:
    """Reset the shared page's language, because tests wait for English strings and an earlier test may change it."""
    if "page" not in request.fixturenames:  # a test with its own browser should not start the shared page
        return
    page: Page = request.getfixturevalue("page")
    if page.evaluate("document.documentElement.lang") != "en":
        page.use_language("en")
