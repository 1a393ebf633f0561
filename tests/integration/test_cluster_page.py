"""GET /cluster asks the other nodes while its caller waits."""

import json
import urllib.request

import pytest

from raft_zmq.local.ports import HOST
from tests.browser import Browser
from tests.waiting import TIMEOUT_S, wait_until

pytestmark = pytest.mark.engine

ROWS = """Object.fromEntries([...document.querySelectorAll('#nodes tr')].map(({className, cells}) =>
  [cells[0].textContent, [className, cells[1].className, cells[1].textContent, cells[6].textContent]]))"""


def test_cluster_page_describes_the_present(start_cluster):
    cluster = start_cluster()
    url = f"http://{HOST}:{cluster.node('n1').http_port}/cluster"

    def page():
        with urllib.request.urlopen(url, timeout=TIMEOUT_S) as response:
            return json.load(response)

    wait_until(lambda: page()["responding"] == ["n1", "n2", "n3"], "all nodes report")
    cluster.kill("n2")
    cluster.pause("n3")  # its connection stays open

    shown = page()
    cluster.resume("n3")
    assert shown["responding"] == ["n1"]
    assert shown["health"][0].startswith("No majority: 1 of 3 voters responding")


@pytest.mark.browser
def test_dead_leader_is_shown_as_ready_on_no_page(start_cluster):
    cluster = start_cluster()

    def visit(name):
        browser.open_tab()
        browser.visit(f"http://{HOST}:{cluster.node(name).http_port}/")
        wait_until(lambda: browser.evaluate(ROWS), f"the page of {name}")

    def leaders():
        return [name for name, row in browser.evaluate(ROWS).items() if row[2:] == ["leader", "ready"]]

    with Browser() as browser:
        visit("n1")
        wait_until(leaders, "a leader")
        (leader,) = leaders()
        follower = "n2" if leader == "n1" else "n1"
        visit(follower)
        browser.visit("about:blank")
        visit(leader)

        cluster.kill(leader)
        wait_until(lambda: browser.evaluate("document.title") == "This node is not responding", "the failure")
        rows = browser.evaluate(ROWS)
        assert rows[leader] == ["silent", "", "was leader", "unknown"]
        assert rows[follower] == ["silent", "", "was follower", "unknown"]

        visit(follower)
        *role, state = browser.evaluate(ROWS)[leader]
        assert role == ["silent", "", "was leader"]
        assert state.startswith("no response")
