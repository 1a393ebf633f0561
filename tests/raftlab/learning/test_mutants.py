"""A mutant of the example loses points in the lesson that teaches the mutated code, without its random runs."""

import os
import random
from itertools import islice
from pathlib import Path

import pytest
import yaml

from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.grade import LESSONS, run_all

REASONS = yaml.safe_load(Path(__file__).with_name("surviving_mutants.yaml").read_text(encoding="utf-8"))
SURVIVORS = {name for each in REASONS for name in each["mutants"]}
SAMPLE = int(os.environ.get("RAFT_MUTANTS", "20"))


@pytest.mark.nightly
@pytest.mark.timeout(60 * SAMPLE)
def test_mutants_lose_points(tmp_path):
    pytest.importorskip("mutmut", reason="mutmut needs libcst, which has no wheel for macOS on x86-64")
    from tests.raftlab.learning.rafts.mutants import (  # importing libcst would slow down every test run
        lesson_of,
        mutants,
    )

    assert SURVIVORS - mutants().keys() == set()
    names = sorted(mutants().keys() - SURVIVORS)
    random.Random(1).shuffle(names)
    missed = []
    for number, name in enumerate(names[:SAMPLE]):
        file = tmp_path / f"mutant_{number}.py"
        file.write_text(mutants()[name], encoding="utf-8")
        lesson = LESSONS[lesson_of(name, mutants()[name]) - 1]
        with in_child(file) as examine:  # some mutants never return
            scripted = islice(run_all(examine, [lesson], explain=False), len(lesson.functions))
            if not any(result.failure for result in scripted):
                missed.append(name)
    assert missed == []
