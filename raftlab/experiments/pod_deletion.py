"""Delete pods of a release, and keep their logs, which Kubernetes deletes with them."""

import subprocess
import tempfile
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
        try:
            with ExitStack() as logs:
                for pod in fault.nodes:
                    logs.enter_context(self._keeping_log(pod))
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
        command = [*self._release.command, "logs", pod, "--container=raft", "--follow"]
        with (
            tempfile.TemporaryFile() as log,
            subprocess.Popen(command, stdout=log, stderr=subprocess.PIPE, text=True) as kubectl,
        ):
            try:
                wait(lambda: log.tell() or kubectl.poll() is not None, TIMEOUT_S)
                if kubectl.poll():
                    raise RaftLabError(f"Cannot save the log of {pod}: {kubectl.communicate()[1].strip()}")
                yield
                with suppress(subprocess.TimeoutExpired):
                    kubectl.wait(LAST_LINES_S)
            finally:
                kubectl.kill()

            log.seek(0)
            complete_lines, line_end, _ = log.read().rpartition(b"\n")
            with (self._folder / f"{pod}.log").open("ab") as kept:
                kept.write(complete_lines + line_end)
