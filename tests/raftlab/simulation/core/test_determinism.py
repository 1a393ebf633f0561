"""One seed is one run, to the same byte: in another process, and with another order of hashes."""

import os
import subprocess
import sys

import pytest

pytestmark = pytest.mark.slow

PROGRAM = """
import hashlib, sys
from raftlab.simulation.core.plan import draw
from raftlab.simulation.core.run import run_plan
from raftlab.simulation.core.trace import as_text
for seed in sys.argv[1:]:
    _, world = run_plan(draw(int(seed)))
    print(hashlib.sha256("\\n".join(as_text(world.trace)).encode()).hexdigest())
"""
SEEDS = ["3", "11", "23", "40"]


def digests_in_a_new_process(hash_seed: str) -> list[str]:
    done = subprocess.run(
        [sys.executable, "-c", PROGRAM, *SEEDS],
        env={**os.environ, "PYTHONHASHSEED": hash_seed},
        capture_output=True,
        text=True,
        check=True,
    )
    return done.stdout.split()


def test_seed_gives_one_trace_for_any_hash_order():
    first, second = digests_in_a_new_process("1"), digests_in_a_new_process("31337")
    assert first == second
    assert len(set(first)) == len(SEEDS)  # and another seed gives another one
