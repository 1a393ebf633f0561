"""Servers that apply a shared log, each with its own instance of the student's service."""

from random import Random
from typing import NamedTuple

from raftlab.base.texts import Text
from raftlab.learning.lessons.service_reference import ReferenceService
from raftlab.learning.runtime.failure import RuleBrokenError, expect
from raftlab.learning.runtime.service_program import ServiceProgram
from raftlab.service_lesson import Request


class Services:
    """A log with committed entries, and servers that apply it."""

    def __init__(self, program: type[ServiceProgram], secret: str = "") -> None:
        self.events: list[str] = []
        self.log: list[Request] = []
        self.method = "__init__"  # the method that handled the last event
        self.program = program
        self._numbers: dict[str, int] = {}
        self._mark = str(Random(secret).randint(1, 1000)) if secret else ""  # makes the requests unpredictable

    def start(self, name: str, snapshot: str = "", applied: int = 0) -> ServiceReplica:
        """Start a server, or restart it from a snapshot."""
        if applied:
            self.note("__init__", Text(t"{name} starts from a snapshot up to entry {applied}"))
        else:
            self.note("__init__", Text(t"{name} starts with no data"))
        return ServiceReplica(self, name, snapshot, applied)

    def note(self, method: str, event: str) -> None:
        """Record an event and the method that will handle it."""
        self.method = method
        self.events.append(event)

    def request(self, client: str, op: str, key: str, value: str) -> Request:
        """Create a request. Call `commit` to add it to the log."""
        self._numbers[client] = self._numbers.get(client, 0) + 1
        return Request(client + self._mark, self._numbers[client], op, key, value + self._mark)

    def commit(self, *requests: Request) -> None:
        self.log += requests


class ServiceRead(NamedTuple):
    """A pending read."""

    key: str
    read_index: int


class ServiceReplica:
    """One server in the cluster, which acts as the `Node` for its service."""

    def __init__(self, cluster: Services, name: str, snapshot: str, applied: int) -> None:
        self.name = name
        self.applied = applied
        self._cluster = cluster
        self._reference = ReferenceService()
        for request in cluster.log[:applied]:
            self._reference.apply(request)
        self._reads: dict[int, ServiceRead] = {}
        self._read_count = 0
        self._service = cluster.program(self, snapshot)

    def apply(self) -> None:
        """Apply the entries that this server has not applied yet, and check each response."""
        for index in range(self.applied + 1, len(self._cluster.log) + 1):
            request = self._cluster.log[index - 1]
            self.applied = index
            expected = self._reference.apply(request)

            what = f"{request.op} {request.key} {request.value!r}"
            self._cluster.note(
                "apply",
                Text(t"{self.name} applies entry {index}: {what}, request {request.number} from {request.client}"),
            )

            found = self._service.apply(index, request)
            problem = t"{self.name} returned {found!r} for entry {index}; expected {expected!r}."
            expect(expected in (None, found), problem)

    def read(self, key: str, read_index: int | None = None) -> None:
        """Read a key. By default, the last log entry must be visible."""
        index = len(self._cluster.log) if read_index is None else read_index
        self._read_count += 1
        self._reads[self._read_count] = ServiceRead(key, index)
        self._cluster.note(
            "read",
            Text(t"{self.name} receives read {self._read_count} for key {key} with read_index {index}"),
        )
        self._service.read(self._read_count, key, index)

    def answer(self, number: int, value: str) -> None:
        """Check the response to a read."""
        read = self._reads.pop(number, None)
        if read is None:
            raise RuleBrokenError(Text(t"{self.name} answered read {number}, which is not pending."))

        found = Text(t"{self.name} answered read {number} after applying entry {self.applied}")
        expect(self.applied >= read.read_index, t"{found}; it must wait for entry {read.read_index}.", unsafe=True)

        allowed = self._reference.values_since(read.read_index, read.key)
        problem = t"{self.name} returned {value!r} for a read of {read.key}; expected {max(allowed)!r}."
        expect(value in allowed, problem)

    def check_reads(self) -> None:
        for number, read in self._reads.items():
            problem = Text(
                t"{self.name} has not answered read {number} even though it has applied entry {read.read_index}."
            )
            raise RuleBrokenError(problem)

    def snapshot(self) -> str:
        self._cluster.note("snapshot", Text(t"{self.name} takes a snapshot"))
        return self._service.snapshot()
