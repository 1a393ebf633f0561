"""GET /cluster asks the other nodes while its caller waits."""

import json
import urllib.request

import pytest
from playwright.sync_api import expect, sync_playwright

from raft_zmq.local.ports import HOST
from tests.support.browser import launch_chromium
from tests.support.waiting import TIMEOUT_S, wait_until

pytestmark = pytest.mark.processes


PHONE = {"width": 320, "height": 640}
ROWS = """Object.fromEntries([...document.querySelectorAll('#nodes tr')].map(({className, cells}) =>
  [cells[0].textContent, [className, cells[1].className, cells[1].textContent, cells[2].textContent]]))"""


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
        tab = browser.new_page(viewport=PHONE)
        tab.goto(f"http://{HOST}:{cluster.node(name).http_port}/")
        wait_until(lambda: tab.evaluate(ROWS), f"the page of {name}")
        return tab

    def leaders():
        return [name for name, row in first.evaluate(ROWS).items() if row[2:] == ["leader", "ready"]]

    with sync_playwright() as playwright, launch_chromium(playwright) as browser:
        first = visit("n1")
        wait_until(leaders, "a leader")
        (leader,) = leaders()
        first.close()
        follower = "n2" if leader == "n1" else "n1"
        visit(follower).close()
        tab = visit(leader)

        cluster.kill(leader)
        expect(tab).to_have_title("This node is not responding", timeout=TIMEOUT_S * 1000)
        rows = tab.evaluate(ROWS)
        assert rows[leader] == ["silent", "", "was leader", "unknown"]
        assert rows[follower] == ["silent", "", "was follower", "unknown"]

        tab = visit(follower)
        *role, state = tab.evaluate(ROWS)[leader]
        assert role == ["silent", "", "was leader"]
        assert state.startswith("no response")
        box = tab.get_by_role("cell", name="no response").bounding_box()
        assert box["x"] + box["width"] <= PHONE["width"]

        advice = (
            "show({members: [], health: ['Run `raftctl <b>recover`.']}), document.querySelector('#health p').innerHTML"
        )
        assert tab.evaluate(advice) == 'Run <code class="">raftctl &lt;b&gt;recover</code>.'
