"""Read the logs of pods, and keep those of the nodes, because Kubernetes deletes a log with its pod."""

import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from raft_zmq.errors import RaftLabError
from raft_zmq.waiting import wait
from raftlab.remote.kubernetes.release import TIMEOUT_S, Release

# The kubelet sends these errors in place of the log, so kubectl exits with 0.
KUBELET_ERRORS = ("unable to retrieve container logs", "failed to try resolving symlinks")
LAST_LINES_S = 5.0  # time for kubectl to print the rest of a deleted pod's log
SILENCE_S = 1.5  # `kubectl logs --follow` can stall, for example after a rotation
EARLY_END_S = 0.3  # a kubelet that cannot follow a log gives up right after its last line


def read_log(release: Release, pod: str, container: str, *options: str) -> tuple[str, str]:
    """A container's log, and the error if it could not be read to its end."""
    text, error = release.capture("logs", pod, f"--container={container}", *options)
    return ("", text.strip()) if text.startswith(KUBELET_ERRORS) else (text, error)


class NodeLogs:
    """The logs of a release's nodes. POD.log in `folder` has those of earlier pods with that name."""

    def __init__(self, release: Release, folder: Path) -> None:
        self._release = release
        self._folder = folder
        self._followers: dict[str, _Follower] = {}

    def close(self) -> None:
        while self._followers:
            self._followers.popitem()[1].close()

    def recent(self, pod: str) -> str:
        """The log, usually without a call of kubectl. It may lack the lines of the last moment."""
        return self._kept(pod) + self._follow(pod).live_text()

    def whole(self, pod: str) -> str:
        return self._kept(pod) + self._with_previous(pod, self._read(pod))

    def keep(self, pod: str) -> None:
        """Save the log of a pod whose node no longer takes part in the cluster."""
        self._append(pod, self._with_previous(pod, self._read(pod)))

    @contextmanager
    def keeping(self, pods: Sequence[str]) -> Iterator[None]:
        """Follow the logs while the body deletes the pods, because nodes still vote while they shut down.

        Raises RaftLabError before the body if a log would be lost.
        """
        with ThreadPoolExecutor(2 * len(pods)) as pool:
            before_crash = pool.map(lambda pod: self._read(pod, "--previous"), pods)
            list(pool.map(lambda pod: self._follow(pod).verify(), pods))

        is_deleted = False
        try:
            yield
            is_deleted = True
        finally:
            for pod, previous in zip(pods, before_crash, strict=True):
                with closing(self._followers.pop(pod)) as follower:
                    follower.wait(LAST_LINES_S if is_deleted else 0.0)
                    if is_deleted or not follower.is_running():  # a deletion with an error may still take effect
                        self._append(pod, _joined(previous, follower.text()))

    def _follow(self, pod: str) -> "_Follower":
        if pod in self._followers and not self._followers[pod].is_running():
            self._followers.pop(pod).close()
        if pod not in self._followers:
            self._followers[pod] = _Follower(self._release, pod)
        return self._followers[pod]

    def _read(self, pod: str, *options: str) -> str:
        return read_log(self._release, pod, "raft", *options)[0]  # there is none if the container never started

    def _with_previous(self, pod: str, current: str) -> str:
        return _joined(self._read(pod, "--previous"), current)

    def _kept(self, pod: str) -> str:
        file = self._folder / f"{pod}.log"
        return file.read_text(encoding="utf-8", errors="replace") if file.exists() else ""

    def _append(self, pod: str, text: str) -> None:
        with (self._folder / f"{pod}.log").open("a", encoding="utf-8") as file:
            file.write(text)


class _Follower:
    """`kubectl logs --follow` for the running container of a node."""

    def __init__(self, release: Release, pod: str) -> None:
        self._pod = pod
        self._folder = tempfile.TemporaryDirectory()
        self._file = Path(self._folder.name, "log")

        command = [*release.command, "logs", pod, "--container=raft", "--follow"]
        with self._file.open("wb") as output:
            self._kubectl = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.PIPE)
        self._release = release
        self._known = ""
        self._read_directly()

    def is_running(self) -> bool:
        return self._kubectl.poll() is None

    def text(self) -> str:
        if len(printed := self._printed()) > len(self._known):
            self._known, self._known_s = printed, time.monotonic()
        return _whole_lines(self._known)

    def live_text(self) -> str:
        self.text()
        if time.monotonic() - self._known_s > SILENCE_S:
            self._read_directly()
        return _whole_lines(self._known)

    def _read_directly(self) -> None:
        self._known = max(self._known, read_log(self._release, self._pod, "raft")[0], key=len)
        self._known_s = time.monotonic()

    def verify(self) -> None:
        """Raises RaftLabError if kubectl has given up, which it may do with exit code 0."""
        wait(lambda: self._printed() or not self.is_running(), TIMEOUT_S)
        self.wait(EARLY_END_S)
        if self.is_running():
            return

        errors = self._kubectl.communicate()[1].decode(errors="replace").strip() if self._kubectl.returncode else ""
        if error := errors or self._printed().rpartition("\n")[2]:
            cure = " Raise fs.inotify.max_user_instances on its machine." if "fsnotify" in error else ""
            raise RaftLabError(f"Cannot save the log of {self._pod}: {error.rstrip('.')}.{cure}")

    def wait(self, timeout_s: float) -> None:
        with suppress(subprocess.TimeoutExpired):
            self._kubectl.wait(timeout_s)

    def close(self) -> None:
        with self._kubectl, self._folder:
            self._kubectl.kill()

    def _printed(self) -> str:
        return self._file.read_text(encoding="utf-8", errors="replace")


def _joined(previous: str, current: str) -> str:
    """While a container waits to restart, both logs are those of its last run."""
    return "".join(dict.fromkeys(map(_whole_lines, (previous, current))))


def _whole_lines(text: str) -> str:
    return text[: text.rfind("\n") + 1]
