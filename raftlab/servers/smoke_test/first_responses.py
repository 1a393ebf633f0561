"""Analyze the nodes' first responses to find inconsistencies and suggest missing server.yaml lines."""

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property

import msgspec

from raftlab.servers.clients.drivers import REFUSED
from raftlab.servers.clients.responses import REDIRECTS, ServerAnswer
from raftlab.servers.server_yaml import go_client_names
from raftlab.servers.smoke_test import suggested_lines
from raftlab.verdict.words import listed

WRONG_S = 5.0  # after this time, a slow start no longer explains a wrong response
COPY_S = 20.0  # time for all nodes to get the data; some servers take seconds to start replicating
SAID_MAX = 200  # characters of a response to show
SLOW_START = "the server starts slowly"
UNKNOWN_OPERATION = re.compile(
    r"unknown op(eration)?\b(?! (outcome|result|status))|operaci.n desconocida", re.IGNORECASE
)

Answers = Mapping[str, ServerAnswer]  # by node


class Problem(msgspec.Struct, frozen=True):
    """A problem found by the smoke test. A slow start can explain it for `slow_start_s` (default: until the timeout).

    `is_refused` means that nodes refuse connections, and `is_rejected` that they all respond but execute nothing.
    """

    text: str
    slow_start_s: float = math.inf
    is_refused: bool = False
    is_rejected: bool = False

    @property
    def delay(self) -> str:
        """Why waiting might help."""
        return "the first election takes long" if self.is_rejected else SLOW_START


class FirstAnswers(msgspec.Struct, dict=True):
    """The responses after writing a distinct value to each node, and reading all values and a missing key from each.

    A node's first read shows whether it serves reads; if not, it is sent no more. `addresses` are the client addresses.
    """

    addresses: Mapping[str, str]
    values: Mapping[str, str]  # keyed by the node that received the write
    writes: Answers
    reads: Mapping[str, Answers]  # keyed by the node that was read, then by the node that received the write
    absent: Answers
    unknown_names: Sequence[str] = ()  # which the Go client uses, but the server's code lacks

    def problem(self) -> Problem | None:
        """The first problem; None if the experiments can begin."""
        checks = (
            self._writes_work,
            self._reads_work,
            self._all_answer,
            self._writes_fit,
            self._reads_fit,
            self._no_key,
        )
        return next(filter(None, (check() for check in checks)), None)

    def is_behind(self) -> bool:
        """Whether a node that serves reads does not yet return all acknowledged values."""
        return any(
            answer.value is None for node in self._readers for answer in map(self.reads[node].get, self._done) if answer
        )

    def steps(self) -> list[str]:
        """Describe the parts of the smoke test that worked, in one sentence each."""
        reads = {node: self._read(node) for node in self.reads}
        left = {
            node: answer
            for answers in (self.writes, reads)
            for node, answer in answers.items()
            if answer.result == "fail"
        }
        return [
            f"{listed(self._done)} acknowledged a write",
            f"{listed(self._readers)} returned all values",
            *(f"{listed(nodes)} referred the client to another node: {said}" for said, nodes in _by_answer(left)),
        ]

    def notes(self) -> list[str]:
        """Warnings about unrecognized responses to writes. Experiments count them as unknown outcomes."""
        unknown = {node: answer for node, answer in self.writes.items() if answer.result == "unknown"}
        return [
            f"{listed(nodes)} responded to a write: {said}. This counts as an unknown outcome.{self._meaning(nodes[0])}"
            for said, nodes in _by_answer(unknown)
        ]

    def _meaning(self, node: str) -> str:
        answer, done = self.writes[node], [self.writes[writer] for writer in self._done]
        if not answer.is_of_node:
            return ""
        if node in self._shown:
            return f" If this always means success, {suggested_lines.done([answer], [], 'put')}."
        return f" If it means that the write was definitely not executed, {suggested_lines.not_done(answer, done)}."

    @cached_property
    def _done(self) -> list[str]:
        return [node for node, answer in self.writes.items() if answer.result == "ok"]

    @cached_property
    def _readers(self) -> list[str]:
        """The nodes that serve reads."""
        return [node for node in self.reads if self._read(node).result == "ok"]

    def _read(self, node: str) -> ServerAnswer:
        """The node's response to its first read."""
        return next(iter(self.reads[node].values()))

    @cached_property
    def _shown(self) -> dict[str, ServerAnswer]:
        """The writes that took effect, each with a read response that proves it."""
        answers = ((writer, answer) for own in self.reads.values() for writer, answer in own.items())
        return {writer: answer for writer, answer in answers if answer.value == self.values[writer]}

    def _writes_work(self) -> Problem | None:
        if self._done:
            return None
        if done := [node for node in self._shown if self.writes[node].result == "unknown"]:
            answer = self.writes[done[0]]
            return Problem(
                f"{listed(done)} executed a write and responded `{_said(answer)}`, which server.yaml does not "
                f"describe. If this always means success, {suggested_lines.done([answer], [], 'put')}.",
                WRONG_S,
            )
        return self._not_executed("No node executed a write.", self.writes)

    def _reads_work(self) -> Problem | None:
        writer = self._done[0]
        reads = {node: self._read(node) for node in self.reads}
        if not self._readers:
            return self._not_executed(f"{writer} acknowledged a write, but no node executed a read.", reads)
        if self._shown:
            return None
        expected = self.values[writer]
        found = [answer for node in self._readers for answer in self.reads[node].values()]
        if wrong := next((answer for answer in found if answer.value), None):
            return Problem(
                f"Reads do not return the value that was written: expected {expected!r}, found {wrong.value!r}. "
                "Correct `get` in server.yaml, or the client program, so that it returns only the value. If the "
                "response is JSON, add the value's path to `get`, such as read: data.value",
                WRONG_S,
            )
        return Problem(
            f"Reads return no value: {writer} acknowledged a write of {expected!r}, but a subsequent read from "
            f"{self._readers[0]} returned nothing: `{_said(found[0])}`. The lab cannot detect lost writes unless "
            f"reads return values. {self._names_fix or 'Fix `get` in server.yaml or in the client program.'}",
            WRONG_S,
        )

    def _all_answer(self) -> Problem | None:
        """Report the first node that neither serves reads nor defers to another node."""
        for node in self.reads:
            answer = self._read(node)
            if answer.text == REFUSED or (answer.result == "unknown" and not answer.is_of_node):
                return Problem(
                    f"{node} does not respond to clients: {_said(answer)}. It must accept client connections at "
                    f"{self.addresses[node]}."
                )
            if answer.result == "unknown":
                return Problem(
                    f"{node} responded to a read with `{_said(answer)}`, which server.yaml does not describe. If it "
                    "means that the client should try another node, "
                    f"{suggested_lines.not_done(answer, [*self._shown.values()])}.",
                    COPY_S,
                )
        return None

    def _writes_fit(self) -> Problem | None:
        """Report the first write that was acknowledged but is not visible, or definitely failed but is visible."""
        there = [self.writes[node] for node in self._done if node in self._shown]
        for node, answer in self.writes.items():
            said = f"{node} responded to a write with `{_said(answer)}`. According to server.yaml, this means"
            if answer.result == "ok" and node not in self._shown:
                fix = suggested_lines.done(there, [answer], "put") if there else "correct it"
                return Problem(
                    f"{said} success, but no node returns the value. {_capital(fix)}. If it means that "
                    f"the write was definitely not executed, {suggested_lines.not_done(answer, there)}.",
                    WRONG_S,
                )
            if answer.result == "fail" and node in self._shown:
                fix = "remove it from `not_done`"
                if answer.status in REDIRECTS or not answer.status:
                    fix = suggested_lines.done([answer], [], "put")
                return Problem(f"{said} a definite failure, but the value was stored. {_capital(fix)}.", WRONG_S)
        return None

    def _reads_fit(self) -> Problem | None:
        """Report the first node that serves reads, but lacks a value that other nodes return."""
        complete = [node for node in self._readers if all(self.reads[node][writer].value for writer in self._shown)]
        known = [*self._shown.values(), *(self.absent[node] for node in complete)]
        for node in self._readers:
            if node in complete:
                continue
            answer = next(self.reads[node][writer] for writer in self._shown if not self.reads[node][writer].value)
            problem = f"{node} does not return a value that other nodes return. It responded `{_said(answer)}`"
            if not answer.status or not (
                place := suggested_lines.place([answer for answer in known if answer.text], [answer])
            ):
                return Problem(f"{problem}, as it does for a missing key. Is the data replicated to it?", COPY_S)
            return Problem(
                f"{problem}, which counts as a missing key. Add to `get`: done: {place}. If it means that the client "
                f"should try another node, also {suggested_lines.not_done(answer, known)}.",
                WRONG_S,
            )
        return None

    def _no_key(self) -> Problem | None:
        """Report a response for a missing key that the lab does not recognize, as it could not detect lost writes."""
        for node in self._readers:
            answer = self.absent[node]
            if answer.result == "unknown" or answer.value:
                fix = suggested_lines.missing(answer, [*self._shown.values()])
                return Problem(
                    f"{node} responded to a read of a missing key with `{_said(answer)}`. The lab must recognize "
                    f"this response to detect lost writes: {fix}.",
                    WRONG_S,
                )
        return None

    def _not_executed(self, what: str, answers: Answers) -> Problem:
        if all(answer.is_of_node and answer.text != REFUSED for answer in answers.values()):
            return self._rejected(what, answers)
        refused = [self.addresses[node] for node, answer in answers.items() if answer.text == REFUSED]
        must = f" The nodes must accept client connections at {listed(refused)}." if refused else ""
        return Problem(f"{what} {_listed_answers(answers)}{must}", is_refused=bool(refused))

    def _rejected(self, what: str, answers: Answers) -> Problem:
        """Nodes without a leader reject requests too, so only a response that blames a name ends the wait."""
        found = f"{what} {_listed_answers(answers)} The nodes respond"
        fix = self._names_fix or "Compare the operations in `client` with those that your server expects."
        if any(self._blames_a_name(answer.text) for answer in answers.values()):
            return Problem(f"{found}, but reject a name that the client uses. {fix}", WRONG_S, is_rejected=True)
        return Problem(f"{found}, so they have no leader or do not understand the request. {fix}", is_rejected=True)

    def _blames_a_name(self, response: str) -> bool:
        return bool(UNKNOWN_OPERATION.search(response) or set(re.findall(r"\w+", response)) & set(self.unknown_names))

    @property
    def _names_fix(self) -> str:
        return go_client_names.advice(self.unknown_names)


def _said(answer: ServerAnswer) -> str:
    return answer.said[:SAID_MAX]


def _capital(text: str) -> str:
    return text[:1].upper() + text[1:]


def _by_answer(answers: Answers) -> Iterator[tuple[str, list[str]]]:
    """Group the nodes by their response."""
    nodes: dict[str, list[str]] = {}
    for node, answer in answers.items():
        nodes.setdefault(_said(answer), []).append(node)
    return iter(nodes.items())


def _listed_answers(answers: Answers) -> str:
    return " ".join(f"{listed(nodes)}: {said}." for said, nodes in _by_answer(answers))
