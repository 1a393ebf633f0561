"""Every call of `kubectl logs`: read a log, stream it, or keep it, because Kubernetes deletes a log with its pod."""

import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from threading import Lock, Thread
from typing import NamedTuple

from raft_zmq.errors import RaftLabError
from raft_zmq.waiting import wait
from raftlab.remote.kubernetes.release import TIMEOUT_S, Release

# The kubelet sends these errors in place of the log, so kubectl exits with 0.
KUBELET_ERRORS = ("unable to retrieve container logs", "failed to try resolving symlinks")
LAST_LINES_S = 5.0  # time for kubectl to print the rest of a deleted pod's log
SILENCE_S = 1.5  # `kubectl logs --follow` can stall, for example after a rotation
EARLY_END_S = 0.3  # a kubelet that cannot follow a log gives up right after its last line
RETRY_S = 1.0


class Log(NamedTuple):
    """The output of one run of a container, and the error if it could not be read to its end."""

    text: str
    error: str = ""


def read_log(release: Release, pod: str, container: str = "", *options: str) -> Log:
    """Without a container, kubectl takes the pod's default one."""
    text, error = release.capture("logs", pod, *([f"--container={container}"] if container else []), *options)
    return Log("", text.strip()) if text.startswith(KUBELET_ERRORS) else Log(text, error)


def log_text(release: Release, pod: str, container: str = "", *options: str) -> str:
    """Raises RaftLabError unless the log can be read to its end."""
    text, error = read_log(release, pod, container, *options)
    if error:
        raise RaftLabError(f"Cannot read the log of {pod}: {error}")
    return text


def read_runs(release: Release, pod: str, container: str, *options: str, has_previous: bool = True) -> list[Log]:
    """The logs of a container's previous and current run, in this order."""
    current = read_log(release, pod, container, *options)
    if not has_previous:
        return [current]
    return _distinct(read_log(release, pod, container, "--previous", *options), current)


def _distinct(previous: Log, current: Log) -> list[Log]:
    """From a container's exit until its restart, both logs are those of its last run."""
    shorter, longer = sorted((current, previous), key=lambda log: len(log.text))
    return [longer] if shorter.text and longer.text.startswith(shorter.text) else [previous, current]


class NodeLogs:
    """The logs of a release's nodes. POD.log in `folder` has those of earlier pods with that name."""

    def __init__(self, release: Release, folder: Path) -> None:
        self._release = release
        self._folder = folder
        self._followers: dict[str, _Follower] = {}

    def close(self) -> None:
        while self._followers:
            self._followers.popitem()[1].close()

    def recent(self, pod: str) -> list[str]:
        """The log of the earlier pods and that of this one, which may lack the lines of the last moment."""
        return [self._kept(pod), self._follow(pod).live_text()]

    def whole(self, pod: str) -> str:
        return self._kept(pod) + _joined(read_runs(self._release, pod, "raft"))

    def keep(self, pod: str) -> None:
        """Save the log of a pod whose node no longer takes part in the cluster."""
        self._append(pod, _joined(read_runs(self._release, pod, "raft")))

    @contextmanager
    def keeping(self, pods: Sequence[str]) -> Iterator[None]:
        """Follow the logs while the body deletes the pods, because nodes still vote while they shut down.

        Raises RaftLabError before the body if a log would be lost.
        """
        with ThreadPoolExecutor(2 * len(pods)) as pool:
            before_crash = pool.map(lambda pod: read_log(self._release, pod, "raft", "--previous"), pods)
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
                        self._append(pod, _joined(_distinct(previous, Log(follower.text()))))

    def _follow(self, pod: str) -> "_Follower":
        if pod in self._followers and not self._followers[pod].is_running():
            self._followers.pop(pod).close()
        if pod not in self._followers:
            self._followers[pod] = _Follower(self._release, pod)
        return self._followers[pod]

    def _kept(self, pod: str) -> str:
        file = self._folder / f"{pod}.log"
        return file.read_text(encoding="utf-8", errors="replace") if file.exists() else ""

    def _append(self, pod: str, text: str) -> None:
        with (self._folder / f"{pod}.log").open("a", encoding="utf-8") as file:
            file.write(text)


class _Follower:
    """`kubectl logs --follow` for one container of a node, as evidence.

    `follow` continues with the next container and ignores errors. This ends with its container, and reports a loss.
    """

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
        self._known = max(self._known, read_log(self._release, self._pod, "raft").text, key=len)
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


def _joined(runs: Sequence[Log]) -> str:
    """Errors are left out, because a container that never ran or never restarted has no such log."""
    return "".join(_whole_lines(run.text) for run in runs)


def _whole_lines(text: str) -> str:
    return text[: text.rfind("\n") + 1]


def stream_command(release: Release, pod: str, containers: Sequence[str], *, only_new: bool) -> tuple[str, ...]:
    """A program that prints the logs of these containers until it is stopped, even if the pod is replaced."""
    kubectl = (*release.command, "logs", pod)
    return (sys.executable, "-P", "-m", __name__, "new" if only_new else "all", ",".join(containers), *kubectl)


def follow(command: Sequence[str], only_new: bool = True) -> Iterator[bytes]:
    """Yield each line once. kubectl exits with the container, and prints the same lines until the next one starts."""
    began_s = time.monotonic()
    seen: set[int] = set()
    while True:
        since = [f"--since={time.monotonic() - began_s + 1:.0f}s"] if only_new else []
        arguments = [*command, "--follow", "--timestamps", *since]
        kubectl = subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        try:
            for line in kubectl.stdout or ():
                if line[:1].isdigit() and hash(line) not in seen:  # the kubelet's errors have no timestamp
                    seen.add(hash(line))
                    yield line.partition(b" ")[2]
        finally:
            with kubectl:
                kubectl.kill()
        time.sleep(RETRY_S)


def main(containers: Sequence[str], command: Sequence[str], only_new: bool = True) -> None:
    """Follow each container separately, because `kubectl logs --all-containers` misses container restarts.

    Lines of the second and later containers begin with the container's name: `[sentinel] +switch-master`.
    """
    printing = Lock()

    def copy(container: str, prefix: str) -> None:
        for line in follow([*command, f"--container={container}"], only_new):
            with printing:
                sys.stdout.buffer.write(prefix.encode() + line.rstrip(b"\n") + b"\n")
                sys.stdout.buffer.flush()

    for container in containers[1:]:
        Thread(target=copy, args=(container, f"[{container}] "), daemon=True).start()
    copy(containers[0], "")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # so that `follow` stops kubectl
    main(sys.argv[2].split(","), sys.argv[3:], only_new=sys.argv[1] == "new")
