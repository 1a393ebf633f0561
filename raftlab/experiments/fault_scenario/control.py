"""The experiments' control process, with the single reads and writes that the scenario needs.

    python -m raftlab.experiments.fault_scenario.control FOLDER

Every operation is recorded in the history. Exceptions cannot reach the calling process, so the methods below return an
error's message, or None after a success, unless they say otherwise.
"""

import asyncio
import sys
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

import msgspec

from raft_zmq.client.config import ClientConfig
from raft_zmq.client.engine import Engine
from raft_zmq.client.session import ClientSession, opening
from raft_zmq.errors import RaftLabError
from raft_zmq.host import REAL_HOST, Host
from raft_zmq.wire.client_messages import NodeStatus, Read, Status, Write
from raft_zmq.wire.commands import SessionCommand
from raft_zmq.wire.invocations import Invocation, to_wire
from raftlab.base import steady_clock
from raftlab.base.history import PROBE
from raftlab.clusters.workload.history import to_history
from raftlab.clusters.workload.loop import ClientRequests, Loop, Steps, output_of_call
from raftlab.experiments.background import Background
from raftlab.experiments.control import OPERATION_S, Control, main


class ScriptedControl(Control):
    """A control process that also sends the fault scenario's single reads and writes.

    Each write has its own key, so that no later write hides its loss.
    """

    def __init__(
        self,
        config: ClientConfig,
        history: Path,
        host: Host = REAL_HOST,
        now_ns: Callable[[], int] = steady_clock.now_ns,
    ) -> None:
        super().__init__(config, history, host, now_ns)
        self._name = f"faults-{host.random_bytes(3).hex()}"
        self._keys: list[str] = []
        # For requests that must not follow the leader, and for concurrent ones
        self._direct = Engine(self._client.config, host)
        self._session = ClientSession(0)  # until `connect_to_leader`
        self._sending = Background(host)

    def close(self) -> None:
        """Clear the faults that an interrupted scenario has left."""
        for node_id in self.statuses():
            self.fault(node_id, "clear")

        self._sending.finish()
        self._direct.close()
        super().close()

    def write(self) -> str | None:
        """Write a new key through the current leader."""
        put = self._new_put()
        try:
            with self._writer.record(self._name, put):
                self._client.put(put.key.encode(), str(put.value).encode())
        except RaftLabError as error:
            return str(error)
        return None

    def read_back(self) -> str | None:
        """Read every key through the current leader. The reads are concurrent, as each may take a heartbeat."""
        self._sending.finish()
        errors: list[str] = []
        Loop(self._direct, [self._read_once(key, errors) for key in self._keys]).run()
        return errors[0] if errors else None

    def _read_once(self, key: str, errors: list[str]) -> Steps[None]:
        get = Invocation("get", key)
        try:
            with self._writer.record(f"{self._name}-reader", get) as record:
                record.output = to_history((yield from ClientRequests(self._direct, OPERATION_S).execute(to_wire(get))))
        except RaftLabError as error:
            errors.append(str(error))

    def connect_to_leader(self) -> str | None:
        """Prepare `write_to` and `read_from` while the leader can still accept a connection and open a session."""
        self._sending.finish()
        call = self._direct.write(opening(), OPERATION_S)
        self._direct.wait(call)
        if call.error:
            return str(call.error)

        self._session = ClientSession(output_of_call(call))
        return None

    def write_to(self, node_id: str, count: int) -> None:
        """Send this node several writes at once, in the background. They are never sent to another node."""
        writers = [self._write_once(node_id, self._new_put()) for _ in range(count)]
        self._sending.start(Loop(self._direct, writers).run)

    def _write_once(self, node_id: str, put: Invocation) -> Steps[None]:
        self._session.number += 1
        operation = msgspec.msgpack.encode(to_wire(put))
        command = msgspec.msgpack.encode(SessionCommand(self._session.session_id, self._session.number, 0, operation))
        request = partial(Write, command=command)
        with suppress(RaftLabError), self._writer.record(f"{PROBE}{node_id}", put):
            call = yield partial(self._direct.ask, request, OPERATION_S, address=self._addresses[node_id], retry=False)
            output_of_call(call)

    def read_from(self, node_id: str, timeout_s: float) -> str | None:
        """Send this node a read of the newest key, and leave it pending in the background.

        Returns the node's role when it received the read; None if unknown.
        """
        # Both requests travel in one message, so the node handles them before its next timer.
        reading = Loop(self._direct, [self._read_directly(node_id, timeout_s)])
        status = self._direct.ask(Status, timeout_s, address=self._addresses[node_id], retry=False)
        self._direct.wait(status)

        self._sending.start(reading.run)
        return None if status.error else msgspec.msgpack.decode(status.body, type=NodeStatus).role

    def _read_directly(self, node_id: str, timeout_s: float) -> Steps[None]:
        get = Invocation("get", self._keys[-1])
        request = partial(Read, query=msgspec.msgpack.encode(to_wire(get)))
        with suppress(RaftLabError), self._writer.record(f"{PROBE}{node_id}", get) as record:
            call = yield partial(self._direct.ask, request, timeout_s, address=self._addresses[node_id], retry=False)
            record.output = to_history(output_of_call(call))

    def _new_put(self) -> Invocation:
        number = len(self._keys) + 1
        self._keys.append(f"{self._name}/k{number}")
        return Invocation("put", self._keys[-1], f"{self._name}-value-{number}")


if __name__ == "__main__":
    asyncio.run(main(Path(sys.argv[1]), ScriptedControl))
