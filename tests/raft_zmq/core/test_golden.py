"""Every golden script gives what is written below its ruler. A changed behaviour is a diff that a person reads."""

import pytest

from tests.raft_zmq.core.golden import GoldenError, ScenarioLog, play, scripts


@pytest.mark.parametrize("path", scripts(), ids=lambda path: path.stem)
def test_golden_script(path):
    written = path.read_text()
    assert play(written) == written, "if this is meant: make golden, and read the diff"


def test_unknown_command_is_rejected():
    with pytest.raises(GoldenError, match="docstring, found 'dance'"):
        ScenarioLog().tell("dance n1")


def test_script_must_start_with_a_cluster():
    with pytest.raises(GoldenError, match="`cluster` as the first"):
        ScenarioLog().tell("crash n1")
