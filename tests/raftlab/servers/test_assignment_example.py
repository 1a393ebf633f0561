"""examples/assignment has the current client. tests/kind/test_own_deployment.py builds and runs it."""

import pytest

from tests.raftlab.servers.assignment import EXAMPLE

pytestmark = pytest.mark.processes


def test_lab_client_is_the_template():
    template = EXAMPLE.parents[1] / "raftlab/servers/templates/go-rpc/lab-client.go"
    assert (EXAMPLE / "lab-client.go").read_text() == template.read_text()
