"""A student's Raft runs in real nodes."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from raft_zmq.cli.local import local
from raft_zmq.errors import RaftLabError
from raftlab.learning.new import TEMPLATE
from tests import ROOT

pytestmark = pytest.mark.processes


EXAMPLE = str(ROOT / "examples" / "my_raft.py")


@pytest.mark.parametrize("line", ["    def __init__(", "        self.votes = {self.me}\n"])
def test_exception_of_own_raft_is_reported(line, start_cluster, tmp_path):
    before, found, after = Path(EXAMPLE).read_text(encoding="utf-8").partition(line)
    assert found
    indent = line[: len(line) - len(line.lstrip())]
    file = tmp_path / "broken.py"
    file.write_text(f"{before}{indent}{{}}['n1']\n{line}{after}")
    with pytest.raises(RaftLabError, match=rf"broken.py, line {before.count(chr(10)) + 1}: KeyError: 'n1'"):
        start_cluster(1, implementation=str(file))


def test_incomplete_raft_is_not_started(tmp_path):
    result = CliRunner().invoke(local, ["up", "--dir", str(tmp_path / "cluster"), "--raft", str(TEMPLATE)])
    assert re.search(r"is incomplete. Line \d+: current_term is 3; expected 5", str(result.exception))
    assert not (tmp_path / "cluster").exists()


def test_own_nodes_work_with_a_built_in_node(start_cluster):
    cluster = start_cluster(3, settings_of={name: {"implementation": EXAMPLE} for name in ("n1", "n2")})

    with cluster.workload() as workload:
        for name in ("n3", "n1"):  # without n3, one of the own nodes must lead
            cluster.kill(name)
            workload.wait_for_operations()
            cluster.start(name)
        workload.wait_for_operations()

    cluster.wait_until_equal()
    cluster.check()
