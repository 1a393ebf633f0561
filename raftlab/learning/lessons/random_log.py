"""Random runs for lesson 8, with duplicate requests and server restarts."""

import random
from collections.abc import Sequence
from typing import ClassVar

import msgspec

from raftlab.learning.lessons.lab import Lab
from raftlab.service_lesson import Request

STEPS = 24
_REPEAT_SHARE = 0.4  # of the steps, as are the next two
_READ_SHARE = 0.3
_RESTART_SHARE = 0.1


class LogStep(msgspec.Struct, frozen=True):
    """One log entry, and the server that applies it."""

    client: str
    op: str
    key: str
    repeats: float  # selects an earlier request to duplicate (0 to 1); 0 for a new request
    server: int
    reads: str  # the key to read, or ""
    restarts: bool  # from the latest snapshot


class RandomLog(msgspec.Struct, frozen=True):
    """The random runs of the lesson."""

    rule: ClassVar = "§8: each request takes effect exactly once, and reads see the latest write, even after failures."
    hint: ClassVar = "Trace the events of the server named in the error, from the last time it started."

    def draw(self, seed: object) -> list[LogStep]:
        rng = random.Random(f"{seed}/services")
        return [
            LogStep(
                client=f"c{rng.randint(1, 3)}",
                op=rng.choice(("put", "append")),
                key=rng.choice("xy"),
                repeats=rng.random() if rng.random() < _REPEAT_SHARE else 0.0,
                server=rng.randrange(2),
                reads=rng.choice("xy") if rng.random() < _READ_SHARE else "",
                restarts=rng.random() < _RESTART_SHARE,
            )
            for _ in range(STEPS)
        ]

    def play(self, steps: Sequence[LogStep], lab: Lab) -> None:
        cluster = lab.services()
        servers = [cluster.start("n1"), cluster.start("n2")]
        sent: list[Request] = []
        for number, step in enumerate(steps, 1):
            if step.repeats and sent:
                cluster.commit(sent[int(step.repeats * len(sent))])
            else:
                sent.append(cluster.request(step.client, step.op, step.key, f"{number},"))
                cluster.commit(sent[-1])

            server = servers[step.server]
            if step.reads:
                server.read(step.reads)
            server.apply()
            server.check_reads()

            if step.restarts:
                newest = max(servers, key=lambda each: each.applied)
                servers[step.server] = cluster.start(server.name, newest.snapshot(), newest.applied)
