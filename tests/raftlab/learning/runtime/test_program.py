"""A Raft in another language: the example in Go passes all lessons, and mistakes of a program are explained."""

import os
import re
import subprocess

import pytest

from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.runtime.load import load
from raftlab.learning.runtime.program import SEPARATOR, ProgramError
from tests import ROOT
from tests.raftlab.learning.rafts.mistakes import results_of
from tests.support.sampling import sweep
from tests.support.waiting import wait_until


@pytest.fixture(scope="session")
def go_example(tmp_path_factory):
    program = tmp_path_factory.mktemp("go") / "my-raft"
    source = ROOT / "examples" / "my_raft.go"
    subprocess.run(["go", "build", "-o", program, source], check=True, env={**os.environ, "GO111MODULE": "off"})
    return program


@pytest.mark.go
@pytest.mark.parametrize("lesson", sweep(LESSONS, LESSONS[1]), ids=lambda lesson: lesson.title)
def test_go_example_passes(lesson, go_example):
    results = results_of(go_example, lesson)
    assert results[-1].failure is None
    assert len(results) == lesson.points


@pytest.mark.parametrize(
    ("script", "problem"),
    [
        ("exit 3", "exited instead of waiting"),
        ("read line; exit 3", "exited instead of waiting"),
        ("read line; echo hello", "exited instead of waiting"),
        ("read line; echo '{\"role\": 1}'", r"Expected `str`, got `int` - at `\$.role`"),
    ],
)
def test_invalid_response_is_explained(script, problem, tmp_path):
    program = tmp_path / "broken"
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)
    with pytest.raises(ProgramError, match=problem):
        load(program)


def test_program_without_end_is_ended(tmp_path, monkeypatch, late_after_output):
    """It ignores the end of its input. It has the limits of a class in Python, and does not get the secret."""
    monkeypatch.setenv("RAFTLAB_SECRET", "hidden")
    program = tmp_path / "endless"
    program.write_text('#!/bin/sh\necho "$$ $(ulimit -t) $RAFTLAB_SECRET." >&2\nwhile :; do sleep 1; done\n')
    program.chmod(0o755)
    with (
        pytest.raises(ProgramError, match=r"did not respond within 90 s.* It printed: (\d+) 60 \.") as error,
        in_child(program),
    ):
        pass
    (process,) = re.findall(r"printed: (\d+)", str(error.value))
    state = ["ps", "-o", "stat=", "-p", process]
    wait_until(lambda: subprocess.run(state, capture_output=True, text=True).stdout[:1] in ("", "Z"), "its end")


def test_what_a_program_prints_is_in_the_result(tmp_path):
    program = tmp_path / "prints"
    program.write_text(
        "#!/bin/sh\nwhile read line; do printf 'an ' >&2; echo event >&2\n"
        'echo \'{"role":"follower","current_term":0,"voted_for":"","commit_index":0,"peers":[]}\'\ndone\n'
    )
    program.chmod(0o755)
    with in_child(program) as examine:
        result = examine(LESSONS[0], next(LESSONS[0].scenarios()))
    assert result.failure
    assert set(result.printed) - {SEPARATOR} == {"n1: an event"}
