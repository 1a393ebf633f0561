"""One page for all tests, because Python takes seconds to start in it.

It shows no movement of its own, so that each test waits for a state and not for a moment.
"""

from collections.abc import Iterator

import msgspec
import pytest
from playwright.sync_api import Browser, sync_playwright

from tests.raftlab.browser.page.page import HEIGHT, MAIN, Page, new_visitor
from tests.raftlab.browser.page.server import address_of, build_site, serve_site
from tests.raftlab.learning.rafts.mistakes import SOLUTION
from tests.support.browser import launch_chromium
from tests.support.network import own_network


@pytest.fixture(scope="package")
def network() -> Iterator[None]:
    build_site()  # it downloads packages
    with own_network():
        yield


@pytest.fixture(scope="package")
def chromium(network: None) -> Iterator[Browser]:
    with sync_playwright() as playwright, launch_chromium(playwright) as browser:
        yield browser


@pytest.fixture(scope="package")
def page(chromium: Browser) -> Iterator[Page]:
    """The page when Python runs its cluster."""
    with serve_site() as server, new_visitor(chromium, server, HEIGHT) as page:
        page.visit(address_of(server))
        page.wait_for(".server.leader")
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
