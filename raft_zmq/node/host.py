"""The operating system services that a node needs beyond those of a client. Disk access is in storage/disk.py."""

import os
import random
from collections.abc import Callable
from pathlib import Path

from raft_zmq.host import Host
from raft_zmq.monotonic import monotonic_s
from raft_zmq.node import process_faults
from raft_zmq.node.memory_gauge import MemoryGauge
from raft_zmq.observability.http import HttpServer, MemberReport
from raft_zmq.observability.log import EventLog
from raft_zmq.settings import Settings
from raft_zmq.storage.journal import Journal, JournalFile
from raft_zmq.transport import sockets
from raft_zmq.wire.client_messages import InjectFault, NodeStatus


class NodeHost(Host):
    """The real operating system, as opposed to the simulator's."""

    now_s = staticmethod(monotonic_s)  # the same clock, without the cost of a method call

    def __init__(self) -> None:
        self._random = random.Random()  # seeding the shared generator would give all nodes identical timeouts

    def uniform(self, low: float, high: float) -> float:
        return self._random.uniform(low, high)

    def context(self) -> sockets.Context:
        """Create a private ZeroMQ context, which the node must terminate."""
        return sockets.new_context()

    def yield_cpu(self) -> None:
        os.sched_yield()

    def memory_gauge(self) -> MemoryGauge:
        return MemoryGauge()

    def event_log(self, settings: Settings) -> EventLog:
        return EventLog(settings.node_id, settings.log_level)

    def journal(self, settings: Settings) -> Journal | None:
        file = JournalFile(Path(settings.data_dir), settings.journal_bytes, reserved_bytes=2 * settings.segment_bytes)
        return Journal(file)

    def serve_pages(
        self,
        settings: Settings,
        status: Callable[[], NodeStatus],
        metrics: Callable[[], bytes],
        reports: Callable[[], list[MemberReport]],
    ) -> Callable[[], None]:
        """Start the HTTP server, and return the function that stops it. Raises SettingsError."""
        host, port = settings.listening_host(), settings.http_port
        return HttpServer(host, port, status, metrics, reports, public_status=settings.public_status).close

    def inject_process_fault(
        self, fault: InjectFault, discard_data: Callable[[], None], lose_unsynced: Callable[[], int]
    ) -> None:
        """Kill, pause or restart the node at a client's request. Raises SettingsError if that is not possible."""
        process_faults.inject(fault, discard_data, lose_unsynced)
