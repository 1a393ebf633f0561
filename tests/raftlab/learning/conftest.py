"""Fixtures for tests of students' programs."""

import pytest

from raftlab.learning.runtime import processes
from tests.support.waiting import TIMEOUT_S


@pytest.fixture
def late_after_output(monkeypatch: pytest.MonkeyPatch) -> None:
    """The time for a response is over when the program has printed a line. A short limit could end before that."""
    monkeypatch.setattr(processes, "RESPONSE_S_MAX", TIMEOUT_S)
    read_output = processes.ServerProcess._read_output

    def read_late(server: processes.ServerProcess, output: int) -> None:
        read_output(server, output)
        if not server._is_interrupted:
            server._until_s -= TIMEOUT_S

    monkeypatch.setattr(processes.ServerProcess, "_read_output", read_late)
