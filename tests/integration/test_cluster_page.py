"""GET /cluster asks the other nodes while its caller waits."""

import json
import urllib.request

import pytest

from raft_zmq.local.ports import HOST
from tests.waiting import TIMEOUT_S, wait_until

pytestmark = pytest.mark.engine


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
