"""Delete pods of a release, and keep their logs, which Kubernetes deletes with them."""

import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import ClassVar

from raft_zmq.errors import RaftLabError
from raft_zmq.waiting import wait
from raftlab.experiments.targets import Effect, Fault
from raftlab.remote.release import TIMEOUT_S, Release

LAST_LINES_S = 5.0  # time for kubectl to print the rest of a deleted pod's log


class PodDeletion:
    """The injector of `delete_pod`. It appends the log of each deleted pod to POD.log in `folder`."""

    actions: ClassVar[frozenset[str]] = frozenset({"delete_pod"})

    def __init__(self, release: Release, folder: Path) -> None:
        self._release = release
        self._folder = folder

    def begin(self, fault: Fault) -> str:
        """Return once the pods are gone."""
        began_s = time.monotonic()
        try:
            with ExitStack() as logs:
                for pod in fault.nodes:
                    logs.enter_context(self._keeping_log(pod))
                fault.at_s += time.monotonic() - began_s  # until now, the pods were undisturbed
                self._release.kubectl("delete", "pod", *fault.nodes)
        except RaftLabError as error:
            return str(error)
        return ""

    def end(self, fault: Fault) -> Effect:  # noqa: ARG002
        """The StatefulSet recreates the pods."""
        return Effect()

    @contextmanager
    def _keeping_log(self, pod: str) -> Iterator[None]:
        """Follow the log while the body deletes the pod, because nodes still vote while they shut down."""
        read = ["logs", pod, "--container=raft"]
        before_crash = self._release.kubectl(*read, "--previous", accept=1)

        command = [*self._release.command, *read, "--follow"]
        is_deleted = False
        with (
            tempfile.TemporaryFile() as log,
            subprocess.Popen(command, stdout=log, stderr=subprocess.PIPE, text=True) as kubectl,
        ):
            try:
                wait(lambda: log.tell() or kubectl.poll() is not None, TIMEOUT_S)
                if kubectl.poll():
                    raise RaftLabError(f"Cannot save the log of {pod}: {kubectl.communicate()[1].strip()}")
                yield
                is_deleted = True
                with suppress(subprocess.TimeoutExpired):
                    kubectl.wait(LAST_LINES_S)
            finally:
                has_stopped = kubectl.poll() == 0  # a deletion that reports an error may still take effect
                kubectl.kill()
                if is_deleted or has_stopped:
                    log.seek(0)
                    self._keep(pod, before_crash.encode(), log.read())

    def _keep(self, pod: str, *logs: bytes) -> None:
        with (self._folder / f"{pod}.log").open("ab") as kept:
            for log in dict.fromkeys(logs):  # while a container waits to restart, both are its last run
                complete_lines, line_end, _ = log.rpartition(b"\n")
                kept.write(complete_lines + line_end)
