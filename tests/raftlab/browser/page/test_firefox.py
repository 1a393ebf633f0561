"""The main way through the page in Firefox. Its Python starts from memory that Node.js has saved.

Selenium drives it, because Playwright needs a WebDriver BiDi command that Firefox ESR 153 lacks.
"""

import shutil

import pytest
from selenium.webdriver import Firefox, FirefoxOptions, FirefoxService
from selenium.webdriver.support.wait import WebDriverWait

from tests.conftest import firefox_path
from tests.raftlab.browser.page.page import TIMEOUT_S
from tests.raftlab.browser.page.server import address_of, serve_site, without_network

pytestmark = [pytest.mark.firefox, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes


def start_firefox() -> Firefox:
    options = FirefoxOptions()
    options.binary_location = firefox_path()
    options.add_argument("--headless")
    return Firefox(options, FirefoxService(shutil.which("geckodriver")))  # with a path, Selenium downloads no driver


def wait(browser: Firefox, expression: str) -> None:
    WebDriverWait(browser, TIMEOUT_S).until(lambda _: browser.execute_script(f"return {expression}"), expression)


def click(browser: Firefox, selector: str) -> None:
    event = "new MouseEvent('click', {bubbles: true})"
    wait(browser, f"document.querySelector('{selector}:not(:disabled)')?.dispatchEvent({event})")


def read(browser: Firefox, selector: str, text: str) -> None:
    wait(browser, f"document.querySelector('{selector}')?.textContent.includes('{text}')")


@pytest.mark.nightly
@pytest.mark.usefixtures("network")
def test_leader_is_cut_off_and_a_class_graded_in_firefox() -> None:
    with serve_site() as server, start_firefox() as browser:
        browser.get(address_of(server))
        for selector in (".server.leader", "[data-action=cut]", "[data-action=write]"):
            click(browser, selector)
        read(browser, "#story", "reaches only 1 of 5 servers")
        click(browser, "[data-tab=course]")
        click(browser, "[data-choice=n5]")
        read(browser, "#course", "Correct: n5.")
        wait(browser, "!!navigator.serviceWorker.controller")  # it takes control after it has cached all files
        with without_network(server):
            click(browser, "[data-tab=own]")
            read(browser, ".cm-content", "My Raft")
            click(browser, "#grade")
            read(browser, "#results", "Lesson 1: Leader election")  # the template has no rules
