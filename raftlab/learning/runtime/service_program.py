"""Both ends of a student's service: the proxy that the lesson calls, and the guest that runs the class."""

from typing import Any, ClassVar, Literal, assert_never

import msgspec

from raftlab.base.texts import Text
from raftlab.learning.runtime.guest import raised
from raftlab.learning.runtime.program import Raised, Remote
from raftlab.service_lesson import Request


class ServiceResponse(msgspec.Struct, omit_defaults=True):
    """What the class has returned, and the reads that it has answered."""

    result: str = ""
    answers: list[tuple[int, str]] = []
    raised: Raised | None = None


class ServiceProgram(Remote):
    """The proxy for a service. Implements `Service`."""

    response = ServiceResponse

    def __init__(self, node: Any, snapshot: str = "") -> None:
        super().__init__(node.name, node)
        self._ask("start", snapshot=snapshot)

    def apply(self, index: int, request: Request) -> str:
        return str(self._ask("apply", index=index, request=request).result)

    def read(self, read: int, key: str, read_index: int) -> None:
        self._ask("read", read=read, key=key, read_index=read_index)

    def snapshot(self) -> str:
        return str(self._ask("snapshot").result)

    def _follow(self, response: ServiceResponse, event: str, received: object) -> None:  # noqa: ARG002 - as for a Raft
        for answer in response.answers:
            self._node.answer(*answer)


EventType = Literal["start", "apply", "read", "snapshot"]
CALLS: dict[EventType, str] = {
    "start": "__init__(node, snapshot)",
    "apply": "apply(index, request)",
    "read": "read(read, key, read_index)",
    "snapshot": "snapshot()",
}


class ServiceEvent(msgspec.Struct, omit_defaults=True):
    """One JSON line from the lesson."""

    type: str
    snapshot: str = ""
    index: int = 0
    request: Request | None = None
    read: int = 0
    key: str = ""
    read_index: int = 0


class ServiceGuest:
    """Runs the class, and implements `Node` for it."""

    event: ClassVar = ServiceEvent

    def __init__(self, new_service: Any, file: str, watched: bool) -> None:  # noqa: ARG002 - no attribute is watched
        self._new_service = new_service
        self._file = file
        self._service: Any = None
        self._answers: list[tuple[int, str]] = []

    def ask(self, event: dict[str, Any]) -> ServiceResponse:
        self._answers = []
        try:
            result = self._handle(event)
        except BaseException as error:  # noqa: BLE001 - the grader reports every exception from the class
            return ServiceResponse(raised=raised(error, self._new_service, self._file, CALLS[event["type"]]))
        return ServiceResponse(result, self._answers)

    def answer(self, read: int, value: str) -> None:
        if not isinstance(value, str):
            raise TypeError(Text(t"node.answer: expected a string, found {value!r:.80}."))
        self._answers.append((int(read), value))

    def _handle(self, event: dict[str, Any]) -> str:
        result: object = ""
        kind: EventType = event["type"]
        match kind:
            case "start":
                self._service = self._new_service(self, event["snapshot"])
            case "apply":
                result = self._service.apply(event["index"], event["request"])
            case "read":
                self._service.read(event["read"], event["key"], event["read_index"])
            case "snapshot":
                result = self._service.snapshot()
            case _:
                assert_never(kind)
        if not isinstance(result, str):
            raise TypeError(Text(t"It returned {result!r:.80}; expected a string"))
        return result
