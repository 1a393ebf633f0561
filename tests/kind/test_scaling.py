"""Add and remove nodes. Each test leaves three voters. test_sequences.py also scales with kubectl."""

import pytest

from tests.kind.release import NODES, WITHOUT_CLIENT, temporary, wait_for

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]

READ_READINESS = """
from http.client import HTTPConnection
connection = HTTPConnection("localhost", 8080)
connection.request("GET", "/readyz")
print(connection.getresponse().read())
"""


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    with temporary(tmp_path_factory.mktemp("scaling")) as release:
        release.install(WITHOUT_CLIENT, "--wait")
        yield release


def test_playbook_scales_without_a_restart_and_the_check_passes(release):
    before = release.pods()

    for nodes in (5, 3):
        assert release.play("playbooks/scale.yml", kube_context=release.context, lab_nodes=nodes).returncode == 0
        assert release.voters() == [f"raft-{number}" for number in range(nodes)]

    assert before.items() <= release.pods().items()
    assert release.play("playbooks/check.yml", kube_context=release.context).returncode == 0


def test_removed_pod_waits_to_be_added_again(release):
    """A pod joins by itself only with an empty volume."""
    change_members(release, "remove", "raft-2", voters=NODES[:2])
    release.kubectl("delete", "pod", "raft-2")

    waits = "not a member of its cluster"
    wait_for(lambda: waits in release.in_pod("python", "-c", READ_READINESS, pod="raft-2").stdout, 60, waits)
    assert waits.capitalize() in release.kubectl("logs", "raft-2")

    change_members(release, "add", f"raft-2=raft-2.raft-headless.{release.namespace}.svc:6001:6000", voters=NODES)
    release.wait_for_status("3 of 3 voters respond")


def change_members(release, *change, voters):
    """raftctl sends a change only once, so an administrator repeats one that an election has interrupted."""

    def has_changed():
        print(release.in_pod("raftctl", "members", *change).stderr)
        return release.voters() == [*voters]

    wait_for(has_changed, 60, f"the voters {voters}")
