"""The lessons say what keeps a cluster from making progress. mistakes.py has the stalls."""

import pytest
from click.testing import CliRunner

from raftlab.base.texts import translate
from raftlab.cli import raftlab
from raftlab.learning.lessons.explain import attempt
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.runtime.load import load
from tests.raftlab.learning.rafts.mistakes import named


@pytest.mark.slow
def test_random_run_of_a_lesson_fails_for_a_stall(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = named("never retries an election").write(tmp_path)

    graded = CliRunner().invoke(raftlab, ["grade", str(file), "--lesson", "2", "--only", "Random1"])

    assert graded.exit_code == 1
    assert "connected after random faults, but did not commit a new command" in " ".join(graded.output.split())


@pytest.mark.parametrize(
    ("mistake", "scenario", "english", "spanish"),
    [
        ("never commits as a follower", "RPCBytes", "does not advance commitIndex", "no avanza commitIndex"),
        ("never retries an election", "Random1", "election timer is not restarted", "temporizador"),
        (
            "goes back to the committed configuration when it is elected",
            "ChangeEveryServer",
            "but the latest configuration in its log",
            "pero la última configuración de su",
        ),
        ("ignores the term of a reply", "MajorityCommits", "including the term of a reply", "de una respuesta"),
    ],
)
def test_lesson_gives_the_advice_of_the_check_that_failed(mistake, scenario, english, spanish, tmp_path):
    number, chosen = next((lesson.number, each) for lesson in LESSONS[1:] for each in lesson.scenarios(only=scenario))

    hint = attempt(load(named(mistake).write(tmp_path)), number, chosen).failure.hint

    assert english in hint
    assert spanish in translate(hint, "es")
