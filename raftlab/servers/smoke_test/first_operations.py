"""The smoke test: the first operations on a server under test.

If they fail, the description may be wrong, so the lab suggests a fix. A server that works at first and then crashes or
loses a value gets a finding instead.
"""

import math
import os
import re
import shlex
import time
from collections.abc import Sequence
from functools import partial
from itertools import pairwise
from pathlib import Path

import click
import msgspec

from raft_zmq.errors import RaftLabError
from raft_zmq.waiting import wait
from raft_zmq.wire.invocations import Invocation, OperationName
from raftlab.base import history, steady_clock
from raftlab.experiments.platform import ServerFailedError
from raftlab.servers.clients.client import finish
from raftlab.servers.clients.drivers import ERRORS
from raftlab.servers.clients.responses import ServerAnswer
from raftlab.servers.cluster import ProcessCluster, ServerCluster
from raftlab.servers.smoke_test.first_responses import COPY_S, SLOW_START, FirstAnswers, Problem
from raftlab.servers.smoke_test.other_operations import try_operations
from raftlab.verdict.explaining.finding_text import render
from raftlab.verdict.findings import LostWrite, NodeCrashed
from raftlab.verdict.reading.gather import OUTPUT
from raftlab.verdict.words import shortened, utc

POLL_S = 0.1
ANSWER_S = 3.0
SHOW_S = 5.0  # after this time, report what is not working yet
LINES = 8  # from both the start and the end of a program's output; some print the reason first
LINE_MAX = 400  # characters; some nodes print their whole log in each line
REASON = re.compile(r"\b(?:error|fatal|panic|panicked|assertion)\b|\wException\b", re.IGNORECASE)
GO_PANIC = re.compile(r"panic: |fatal error: ")
GO_PLACE = re.compile(r"\s+\S.*\.(?:go|s):\d+")  # the second line of a frame
GO_LIBRARY = re.compile(r"(?:created by )?(?:panic\(|(?:runtime|reflect|sync|net|internal|encoding|log|time|os)[./])")
TENTATIVE_S = 15.0  # for the first start in network namespaces, if the proxy is an alternative
NOT_IN_NAMESPACES = (
    "the nodes failed or were slow to start in network namespaces. Add `network: namespaces` to server.yaml to see "
    "why, or `network: proxy` to skip this attempt"
)
ABSENT = "-none"  # suffix of a key that is never written
NO_PROXY = (
    "The nodes do not talk to each other through the lab's proxy, so it cannot inject network faults. To enable "
    "them, configure the nodes to use the addresses in {peers}, or to advertise {advertise}. On Linux, they can "
    "instead listen on {host}, with `network: namespaces` in server.yaml."
)


class WrongNamesError(RaftLabError):
    """The nodes reject a name in the client's requests, so neither more time nor another network can help."""


def begin(cluster: ServerCluster, folder: Path) -> Trial:
    """Start the nodes and run the smoke test, storing the evidence in `folder`. Raises RaftLabError."""
    limit_s = cluster.behavior.start_timeout_s
    if isinstance(cluster, ProcessCluster) and cluster.network.is_tentative:
        cluster.network.is_tentative = False
        try:
            return _begin(cluster, folder, min(limit_s, TENTATIVE_S))
        except WrongNamesError:
            raise
        except RaftLabError as error:
            if isinstance(error, ServerFailedError) and isinstance(error.finding, LostWrite):
                raise  # no network explains it, and it may not happen again
            if isinstance(error, ServerFailedError):  # it may be a rare bug, and the nodes' output is discarded
                found = render(error.finding, lambda at_ns: utc(at_ns / 1e9))
                click.echo("\n  ".join([f"! In network namespaces: {found.what}", *found.why]))
            cluster.use_proxy(NOT_IN_NAMESPACES)
            click.echo(cluster.network)
    return _begin(cluster, folder, limit_s)


def _begin(cluster: ServerCluster, folder: Path, limit_s: float) -> Trial:
    folder = folder.resolve()
    tag = f"{os.urandom(2).hex()}-"
    began_s = time.monotonic()
    cluster.start(folder, tag)
    trial = Trial(cluster, folder, tag)
    if problem := trial.run(limit_s):
        raise RaftLabError(problem)
    cluster.start_s = cluster.start_s or time.monotonic() - began_s
    return trial


class Trial:
    """Writes to every node, and reads everything from every node."""

    def __init__(self, cluster: ServerCluster, folder: Path, tag: str) -> None:
        self._cluster, self._nodes, self._folder, self._tag = cluster, cluster.nodes, folder, tag
        self._names = [node.name for node in cluster.nodes]
        self._catch_up_s = cluster.behavior.recovery_timeout_s  # for a node that serves stale reads
        self._number = self._requests = 0
        self._responded: set[str] = set()  # the nodes that have worked
        self._acknowledged: dict[str, history.Operation] = {}  # the write of each key
        self._shown: set[tuple[str, str]] = set()  # (node, key) pairs for which the node returned the value
        # Later reads that missed the value, unless it has since reappeared
        self._vanished: dict[str, history.Operation] = {}
        self.forwards = False  # whether followers also acknowledge writes
        self.uses_proxy = True
        self.steps: list[str] = []  # what worked
        self.notes: list[str] = []  # warnings about omissions in server.yaml that do not prevent testing

    def run(self, limit_s: float) -> str:
        """Retry until the smoke test passes or times out. Returns the problem, or "". Raises WrongNamesError."""
        began_s = time.monotonic()
        wrong_s: dict[float, float] = {}  # when a problem with each grace period first appeared
        show_s = {SLOW_START: began_s + SHOW_S}  # when to report each reason to wait
        is_first = True
        while (problem := self._attempt()) or (is_first and (self._number > 1 or self.notes)):
            if problem is None:  # the first responses after startup can be atypical
                is_first = False
                continue
            if ended := self._ended():
                return ended
            now_s = time.monotonic()
            is_answer = problem.slow_start_s < math.inf  # so the nodes are running
            if not is_answer:
                wrong_s.clear()
            since_s = wrong_s.setdefault(problem.slow_start_s, now_s)
            if now_s > min(began_s + limit_s, since_s + problem.slow_start_s):
                if is_answer and problem.is_rejected:
                    raise WrongNamesError(problem.text)
                return problem.text if is_answer else self._timed_out(problem, limit_s)
            if not is_answer and now_s > show_s.setdefault(problem.delay, now_s + SHOW_S):
                show_s[problem.delay] = math.inf
                click.echo(
                    f"Waiting up to {limit_s:.0f} s in case {problem.delay}. So far: {problem.text}{self._printed()}"
                )
            time.sleep(POLL_S)
        return self._ended()

    def _timed_out(self, problem: Problem, limit_s: float) -> str:
        # This advice would be misleading any earlier: in pods, most servers take a few seconds to listen.
        fix = ""
        if problem.is_refused:
            fix = f" After {limit_s:.0f} s, they still refuse connections. {self._cluster.address_fix}"
        return f"{problem.text}{fix} If {problem.delay}, increase `start_timeout_s` in server.yaml.{self._printed()}"

    def restart(self, limit_s: float) -> str:
        """Kill and restart all nodes. Returns any resulting problem, or "". Raises ServerFailedError."""
        written = [*self._acknowledged.values()][-len(self._names) :]
        self._cluster.control.end(self._names, clean=False, delete_data=False)
        self._cluster.restart(self._names)
        in_memory = "If the nodes keep nothing on disk by design, add to server.yaml: in_memory: true"
        if not (problem := self.run(limit_s)):
            reads = [self._request(name, "get", write.key)[0] for name in self._names for write in written]
            if any(read.output for read in reads):
                self.steps = ["the values survived killing and restarting all nodes"]
                return ""
            read = next((read for read in reads if read.result == "ok"), None)
            if read and not self._cluster.behavior.asynchronous:
                lost = LostWrite(read, (self._acknowledged[read.key],))
                raise ServerFailedError(lost, f"All nodes had been killed and restarted. {in_memory}")
            problem = "no node returns the values."
        return f"After all nodes were killed and restarted, {problem}\n{in_memory}"

    def _ended(self) -> str:
        """Describe a node that has exited, with its output. Raises ServerFailedError if it was working before."""
        ended = self._cluster.control.ended()
        if ended:
            self._cluster.save()
        for name, code in ended.items():
            if code and (name in self._responded or self._cluster.start_s):
                output = some_lines(self._folder / f"{name}{OUTPUT}")
                raise ServerFailedError(NodeCrashed(name, code, tuple(output)), self._log(name))
        for name, code in ended.items():
            lines = self._output(name)
            command = shlex.join(next(node.command for node in self._nodes if node.name == name))
            must = "A node's command must keep running until it is stopped"
            said = f"{self._log(name)}\nIt printed:{lines}" if lines else "It printed nothing."
            return f"{name} exited with code {code}. {must}: {command}\n{said}"
        return ""

    def _log(self, name: str) -> str:
        return f"Full output: {self._folder / name}{OUTPUT}"

    def _output(self, name: str) -> str:
        """A node's output, with each line preceded by a line break."""
        return "".join(f"\n    {line}" for line in some_lines(self._folder / f"{name}{OUTPUT}"))

    def _printed(self) -> str:
        """Diagnostic output from the client program, and from the first node that printed anything."""
        self._cluster.save()
        errors = "\n    ".join(dict.fromkeys(some_lines(self._folder / ERRORS)))  # each attempt repeats them
        client = f" The client program printed: {errors}" if errors else ""
        outputs = ((node.name, self._output(node.name)) for node in self._nodes)
        return client + next((f"\n{name} printed:{lines}\n{self._log(name)}" for name, lines in outputs if lines), "")

    def _attempt(self) -> Problem | None:
        """Execute operations on new keys."""
        if waiting := self._not_ready():
            return waiting
        self._number += 1
        writes = {name: self._ask(name, "put", name) for name in self._names}
        self.forwards = sum(write.result == "ok" for write in writes.values()) > 1
        self._read(writes)  # reading twice reveals whether a read destroys the value
        found = wait(lambda: self._read(writes), self._catch_up_s, POLL_S, until=lambda reads: not reads.is_behind())
        self.steps, self.notes = [], []
        if self._vanished and not self._cluster.control.ended():
            read = next(iter(self._vanished.values()))
            note = f"{read.node} had returned the value before, and no fault was injected."
            raise ServerFailedError(LostWrite(read, (self._acknowledged[read.key],)), note)
        if problem := found.problem() or self._try_operations(writes) or self._try_leader():
            return problem
        self.steps, self.notes = found.steps(), found.notes()
        self.steps += [f"{op} works" for op in self._cluster.behavior.more_operations]
        self._check_proxy()
        return None

    def _not_ready(self) -> Problem | None:
        for name in self._names if self._cluster.behavior.ready else ():
            if why := self._cluster.clients.check("ready", name):
                return Problem(f"{name} fails the `ready` check: {shortened(why)}.")
        return None

    def _try_leader(self) -> Problem | None:
        if not self._cluster.behavior.leader:
            return None
        failures = [self._cluster.clients.check("leader", name) for name in self._names]
        if failures.count("") == 1:
            return None
        said = next((f" One failure: {shortened(why)}" for why in failures if why), "")
        return Problem(
            f"`leader` must succeed for exactly one node, but it succeeds for {failures.count('')}.{said}", COPY_S
        )

    def _try_operations(self, writes: dict[str, ServerAnswer]) -> Problem | None:
        node, clients = next(name for name, write in writes.items() if write.result == "ok"), self._cluster.clients

        def ask(op: str, key: str, value: str, expected: str) -> ServerAnswer:
            return msgspec.convert(clients.ask(node, op, key, value, ANSWER_S, expected), ServerAnswer)

        def read(key: str, wanted: str) -> str | None:
            get = partial(ask, "get", key, "", "")
            return wait(get, self._catch_up_s, POLL_S, until=lambda answer: answer.value == wanted).value

        return try_operations(self._cluster.behavior.more_operations, f"{self._tag}check{self._number}", ask, read)

    def _read(self, writes: dict[str, ServerAnswer]) -> FirstAnswers:
        """Read everything from every node."""
        writers = sorted(writes, key=lambda name: writes[name].result != "ok")
        reads = {name: self._read_from(name, writers) for name in self._names}
        return FirstAnswers(
            addresses={node.name: node.serves for node in self._nodes},
            values={name: self._value(name) for name in self._names},
            writes=writes,
            reads=reads,
            absent={name: self._ask(name, "get", ABSENT) for name, own in reads.items() if len(own) == len(writes)},
            unknown_names=self._cluster.unknown_names,
        )

    def _read_from(self, node: str, writers: Sequence[str]) -> dict[str, ServerAnswer]:
        """Read each writer's value from the node. Stops after one response if the node does not serve reads."""
        first = self._ask(node, "get", writers[0])
        rest = writers[1:] if first.result == "ok" else []
        return {writers[0]: first} | {writer: self._ask(node, "get", writer) for writer in rest}

    def _ask(self, node: str, op: OperationName, writer: str) -> ServerAnswer:
        """Write or read the value that was sent to the node `writer` in this attempt."""
        key = f"{self._tag}check{self._number}{writer}"
        return self._request(node, op, key, self._value(writer) if op == "put" else None)[1]

    def _request(
        self, node: str, op: OperationName, key: str, value: str | None = None
    ) -> tuple[history.Operation, ServerAnswer]:
        """Send an operation to one node, and record what its response proves."""
        self._requests += 1
        begun = history.begin("check", self._requests, Invocation(op, key, value), steady_clock.now_ns())
        answer = msgspec.convert(self._cluster.clients.ask(node, op, key, value or "", ANSWER_S), ServerAnswer)
        ended, write = finish(begun, node, answer, steady_clock.now_ns()), self._acknowledged.get(key)
        if answer.status or (answer.is_of_node and answer.result != "unknown" and self._acknowledged):
            self._responded.add(node)
        if answer.result == "ok" and op == "put":
            self._acknowledged[key] = ended
            self._responded.add(node)
        elif answer.result == "ok" and write and answer.value == write.value:
            self._shown.add((node, key))
            self._vanished.pop(key, None)
        elif answer.result == "ok" and answer.value is None and (node, key) in self._shown:
            self._vanished.setdefault(key, ended)
        return ended, answer

    def _value(self, writer: str) -> str:
        return f"check.{self._number}.{writer}"

    def _check_proxy(self) -> None:
        """Record whether the nodes communicate through the proxy, because network faults work only if they do."""
        self.uses_proxy = True
        if not self._cluster.proxy or self._cluster.has_namespaces:
            return
        if len(self._nodes) > 1 and not self._cluster.proxy.traffic():
            self.uses_proxy = False
            self.notes.append(NO_PROXY)
            return
        self.steps.append("the nodes talk to each other through the lab's proxy")
        self.notes += [str(shortcut) for shortcut in self._cluster.shortcuts()[:1]]


def some_lines(path: Path) -> list[str]:
    """An excerpt of the output in this file, without the lab's timestamps."""
    if not path.exists():
        return []
    lines = path.read_text(encoding="utf-8", errors="replace").splitlines()
    return excerpt([line.partition(" ")[2] if path.suffix == OUTPUT else line for line in lines])


def excerpt(lines: list[str]) -> list[str]:
    """The first and last lines of a program's output, and the last errors between them.

    A Go panic is certain to be the reason for an exit, so only one line precedes it.
    """
    lines, panic = _split_go_panic(lines)
    if panic:
        lines = lines[-1:]
    elif len(lines) > 2 * LINES:
        errors = [line for line in lines[LINES:-LINES] if REASON.search(line)][-LINES:]  # a stack dump may follow them
        lines[LINES:-LINES] = ["…", *errors, "…"] if errors else ["…"]
    return [shortened(line, LINE_MAX) for line in lines + panic]


def _split_go_panic(lines: list[str]) -> tuple[list[str], list[str]]:
    """The lines before the last Go panic, and its message with the first frames outside Go's own library."""
    starts = [index for index, line in enumerate(lines) if GO_PANIC.match(line)]
    if not starts:
        return lines, []

    start = starts[-1]
    frames = [pair for pair in pairwise(lines[start:]) if GO_PLACE.match(pair[1])]
    own = [line for call, place in frames if not GO_LIBRARY.match(call) for line in (call, place)]
    if not own:
        return lines, []

    end = max(index for index, line in enumerate(lines) if GO_PLACE.match(line)) + 1
    return lines[:start], [lines[start], *own[:LINES], *lines[end:][-LINES:]]  # the node may have started again
