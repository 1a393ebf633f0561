"""Speed up the timers of a slow Raft. It has no other clock, so it behaves the same."""

import contextlib
from functools import lru_cache
from statistics import fmean
from typing import Any

from raft_zmq.errors import RaftLabError
from raftlab.learning.lessons.solo import REACTION_S, Solo
from raftlab.learning.runtime.kinds import as_program

USUAL_TIMEOUT_S = 0.375  # the scenarios are written for election timeouts of 0.25 to 0.5 s
SLOW_TIMEOUT_S = 1.0
TIMEOUT_S_MAX = 60.0
SAMPLES = 4


@lru_cache(maxsize=1)
def with_usual_timeouts(new_raft: Any) -> Any:
    """Return the program, with its timers scaled if it is slow."""
    program = as_program(new_raft)
    timeouts_s = _slow_timeouts_s(program)
    if not timeouts_s:
        return program
    return type("Scaled", (program,), {"timer_scale": USUAL_TIMEOUT_S / fmean(timeouts_s)})


def _slow_timeouts_s(program: Any) -> list[float]:
    """The pauses between the elections of a lone server; none unless all of them are long."""
    server = Solo(program.with_record(), save_always=True, starts_timer=False)
    pauses_s: list[float] = []
    with contextlib.suppress(RaftLabError):  # the scenarios report it
        server.start()
        while len(pauses_s) < SAMPLES and (pause_s := _pause_s(server)) > SLOW_TIMEOUT_S:
            pauses_s.append(pause_s)
    return pauses_s if len(pauses_s) == SAMPLES else []


def _pause_s(server: Solo) -> float:
    """The time until the server sends something, after its latest burst of messages; 0 if it never does."""
    server.wait(REACTION_S)
    server.sent = []
    began_s = server.now_s
    return server.now_s - began_s if server.wait(TIMEOUT_S_MAX, lambda: server.sent) else 0.0
