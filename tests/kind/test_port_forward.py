"""A client outside the cluster needs one forwarded port."""

import sys

import pytest

from tests.support.commands import run


# At least one of the two pods is a follower, which forwards the requests.
@pytest.mark.parametrize("target", ["service/service-raft", "pod/raft-0", "pod/raft-1"])
def test_client_writes_and_reads_through_one_port(lab, target, tmp_path):
    key = f"forwarded to {target}"  # the cases run at the same time

    with lab.forwarded(target, tmp_path) as config:
        raftctl = [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={config}"]

        run(*raftctl, "put", key, target)
        assert run(*raftctl, "get", key) == f"{target}\n"
        run(*raftctl, "delete", key)
