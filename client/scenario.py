"""The lab's scenario, in which one client checks the cluster's guarantees step by step.

It checks the operations of the key-value store, then the nodes (cluster_steps.py). After that it runs concurrent
clients, whose history `raftlab verify` checks later, kills the leader under load, and compares the nodes again.
"""

import os
import subprocess
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial

import msgspec

from client import cluster_steps
from client.scenario_log import ScenarioLog
from raft_zmq.client.client import RaftClient
from raft_zmq.client.engine import Engine
from raft_zmq.errors import RaftLabError
from raft_zmq.wire.commands import Get, Increment
from raft_zmq.wire.invocations import Invocation, Result, to_wire
from raftlab.clusters.linux.process_group import send_signal
from raftlab.clusters.workload.clients import Workload, run
from raftlab.clusters.workload.history import HistoryOutput, HistoryWriter, to_history

STEP_TIMEOUT_S = 10.0


class ClientPlan(msgspec.Struct, frozen=True, kw_only=True):
    """Parameters of a run. `tag` is part of its keys and values, so that runs do not affect each other."""

    tag: str
    writes: int = 10
    burst_clients: int = 8
    burst_s: float = 2.0
    kill_leader: str = ""  # shell command that kills and restarts the node $LEADER under load
    deadline_s: float = 120.0


# A step with operations in order, each with its expected output: title, expected result, operations.
type Operations = tuple[str, str, list[tuple[Invocation, HistoryOutput]]]


class ClientScenario:
    """One run of the scenario."""

    def __init__(self, client: RaftClient, plan: ClientPlan, log: ScenarioLog, history: HistoryWriter) -> None:
        self.client = client
        self.plan = plan
        self.log = log
        self._history = history
        self._name = f"{log.name}-{plan.tag}"
        self._ends_at = self.client.host.now_s() + plan.deadline_s

    def run(self) -> bool:
        """Run all steps and return whether each passed. Without a leader or a first write, skip the other steps."""
        compare = partial(cluster_steps.compare, self.client, self.log, self._ends_at)
        steps: tuple[Callable[[], None], ...] = (
            partial(cluster_steps.find_leader, self.client, self.log, self._ends_at),
            *(partial(self._check, *operations) for operations in self._operations()),
            self._send_twice,
            self._scan,
            partial(cluster_steps.redirect, self.client, self.log),
            compare,
            self._burst,
            self._kill_leader,
            compare,
        )
        for number, step in enumerate(steps, 1):
            self.client.timeout_s = min(STEP_TIMEOUT_S, max(0.1, self._ends_at - self.client.host.now_s()))
            step()
            if number <= 2 and not self.log.steps[-1].passed:
                break
        return self.log.result()

    def _key(self, name: str) -> str:
        return f"{self.plan.tag}/{name}"

    def _numbered(self) -> list[tuple[str, str]]:
        """The keys and values of the first writes."""
        return [
            (self._key(f"k{number:02}"), f"{self.plan.tag}-value-{number}") for number in range(1, self.plan.writes + 1)
        ]

    def _operations(self) -> Iterator[Operations]:
        pairs = self._numbered()
        deleted, swapped, text, counter = pairs[0][0], self._key("cas"), self._key("append"), self._key("counter")
        yield (
            f"write the keys {pairs[0][0]} to {pairs[-1][0]}",
            "every write acknowledged by a majority",
            [(Invocation("put", key, value), None) for key, value in pairs],
        )
        yield ("read the keys", "every value as written", [(Invocation("get", key), value) for key, value in pairs])
        yield ("read a key that does not exist", "no value", [(Invocation("get", self._key("missing")), None)])
        yield (
            "delete a key twice",
            "only the first delete finds the key, and it has no value afterwards",
            [
                (Invocation("delete", deleted), True),
                (Invocation("get", deleted), None),
                (Invocation("delete", deleted), False),
            ],
        )
        yield (
            "compare-and-swap with the current value",
            "both swaps succeed",
            [(Invocation("cas", swapped, "one", None), True), (Invocation("cas", swapped, "two", "one"), True)],
        )
        yield (
            "compare-and-swap with a stale value",
            "both swaps fail and the value is unchanged",
            [
                (Invocation("cas", swapped, "three", "one"), False),
                (Invocation("cas", swapped, "three", None), False),
                (Invocation("get", swapped), "two"),
            ],
        )
        yield (
            "append twice",
            "the new length in each response, then both parts in order",
            [
                (Invocation("append", text, "left,"), 5),
                (Invocation("append", text, "right"), 10),
                (Invocation("get", text), "left,right"),
            ],
        )
        yield (
            "increment a counter by 1, 5 and -2",
            "1, 6, 4, and then the value 4",
            [
                *((Invocation("incr", counter, amount), total) for amount, total in ((1, 1), (5, 6), (-2, 4))),
                (Invocation("get", counter), "4"),
            ],
        )

    def _check(self, title: str, expected: str, operations: list[tuple[Invocation, HistoryOutput]]) -> None:
        """Execute the operations as one step, and compare their outputs."""
        with self.log.step(title, expected) as step:
            for invocation, wanted in operations:
                found = self._execute(invocation)
                step.log(f"{describe(invocation)} → {'ok' if invocation.op == 'put' else found}")
                if found != wanted:
                    raise RaftLabError(f"{describe(invocation)} returned {found!r}, expected {wanted!r}")
            step.check(True, "all responses as expected")

    def _execute(self, invocation: Invocation) -> HistoryOutput:
        """Execute and record one operation."""
        wire = to_wire(invocation)
        with self._history.record(self._name, invocation) as record:
            record.output = to_history(self.client.query(wire) if isinstance(wire, Get) else self.client.write(wire))
        return record.output

    def _send_twice(self) -> None:
        """Resend a write. This is left out of the history, which records each operation once."""
        key = self._key("once").encode()
        with self.log.step("resend an acknowledged write", "identical responses, and the counter is 1") as step:
            command = self.client.open_session().next_command(Increment(key, 1))
            outputs = [self.client.send_command(command) for _ in range(3)]
            step.log(f"increment a counter by 1, sent 3 times with the same session and sequence number → {outputs}")
            total = self.client.get(key)
            step.check(outputs == [1, 1, 1] and total == b"1", f"responses {outputs}, the counter is {total!r}")

    def _scan(self) -> None:
        pairs = self._numbered()[1:]  # the first one has been deleted
        with self.log.step("list the keys", f"the {len(pairs)} remaining keys, in order") as step:
            prefix = self._key("k").encode()
            found = [(key.decode(), value.decode()) for key, value in self.client.scan(prefix)]
            step.log(f"scan {prefix.decode()} → {len(found)} pairs")
            step.check(found == pairs, f"{len(found)} keys" + ("" if found == pairs else f": {found}"))

    def _burst(self) -> None:
        plan = self.plan
        title = f"run {plan.burst_clients} concurrent clients for {plan.burst_s:g} s"
        with self.log.step(title, "a response to every operation (`raftlab verify` checks the history)") as step:
            counts = self._run_clients(f"{plan.tag}b", plan.burst_s)
            step.check(counts["ok"] == counts.total() > 0, describe_completed(counts))

    def _kill_leader(self) -> None:
        plan = self.plan
        if not plan.kill_leader:
            return
        before = self.client.status()
        title = f"kill the leader {before.node_id} while {plan.burst_clients} clients run"
        with self.log.step(title, f"a leader in a term after {before.term}, and operations resume") as step:
            counts = self._run_clients_during(plan.kill_leader, before.node_id)
            after = self.client.status()
            step.check(
                after.term > before.term and counts["ok"] > 0,
                f"{after.node_id} is the leader of term {after.term}, {describe_completed(counts)}",
            )

    def _run_clients_during(self, command: str, leader_id: str) -> Counter[Result]:
        """Run concurrent clients until the command has exited, and once more after that."""
        counts: Counter[Result] = Counter()
        with subprocess.Popen(
            ["sh", "-c", command],
            env={**os.environ, "LEADER": leader_id},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
            start_new_session=True,
        ) as process:
            running = True
            while running:
                running = process.poll() is None
                if self.client.host.now_s() > self._ends_at:
                    send_signal(process)  # including the shell's children
                counts += self._run_clients(f"{self.plan.tag}f{counts.total()}", self.plan.burst_s / 2)
            _, problem = process.communicate()
        if process.returncode:
            raise RaftLabError(f"`{command}` failed: {problem.strip() or f'exit code {process.returncode}'}")
        return counts

    def _run_clients(self, tag: str, seconds: float) -> Counter[Result]:
        """Run concurrent clients on a separate set of keys."""
        workload = Workload(
            tag=tag,
            clients=self.plan.burst_clients,
            keys=5,
            seconds=min(seconds, max(0.1, self._ends_at - self.client.host.now_s())),
            seed=self.plan.tag,
            timeout_s=STEP_TIMEOUT_S,
        )
        with closing(Engine(self.client.config, self.client.host)) as engine:
            return run(engine, workload, self._history)


def describe(invocation: Invocation) -> str:
    if invocation.op == "cas":
        return f"cas {invocation.key} from {invocation.expected or 'nothing'} to {invocation.value}"
    return f"{invocation.op} {invocation.key}" + ("" if invocation.value is None else f" {invocation.value}")


def describe_completed(counts: Counter[Result]) -> str:
    """Describe how many operations got a response."""
    return f"{counts['ok']} of {counts.total()} operations completed"
