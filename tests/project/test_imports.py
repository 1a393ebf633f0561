"""The simulator and the checker run where there is no ZeroMQ, YAML, compression or metrics library."""

import subprocess
import sys

import pytest

PROGRAM = """
import sys
for missing in ("client", "zmq", "yaml", "zlib_ng", "prometheus_client"):
    sys.modules[missing] = None  # its import raises ImportError
import pkgutil
from importlib import import_module

import raftlab.verdict
import raftlab.learning.lessons
import raftlab.learning.runtime
import raftlab.simulation.core

for package in (raftlab.verdict, raftlab.learning.lessons, raftlab.learning.runtime, raftlab.simulation.core):
    for module in pkgutil.walk_packages(package.__path__, package.__name__ + "."):
        import_module(module.name)

from raftlab.simulation.core.plan import draw
from raftlab.simulation.core.run import run_plan

result, _ = run_plan(draw(1))
assert not result.failure, result.failure
assert result.counts["entry_committed"]
"""


@pytest.mark.slow
def test_simulator_runs_without_the_nodes_libraries():
    done = subprocess.run([sys.executable, "-c", PROGRAM], capture_output=True, text=True, timeout=100)
    assert done.returncode == 0, done.stderr
