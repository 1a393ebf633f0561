"""Every call of `kubectl logs`: read a log, or stream it."""

import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from threading import Lock, Thread
from typing import NamedTuple

from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes.release import Release

# The kubelet sends these errors in place of the log, so kubectl exits with 0.
KUBELET_ERRORS = ("unable to retrieve container logs", "failed to try resolving symlinks")
RETRY_S = 1.0


class PodLog(NamedTuple):
    """The output of one run of a container, and the error if it could not be read to its end."""

    text: str
    error: str = ""


def read_log(release: Release, pod: str, container: str = "", *options: str) -> PodLog:
    """Read a container's log. Without a container, kubectl takes the pod's default one."""
    text = release.proxy.log(pod, container) if release.proxy and container and not options else None
    error = ""
    if text is None:
        text, error = release.capture("logs", pod, *([f"--container={container}"] if container else []), *options)
    return PodLog("", text.strip()) if text.startswith(KUBELET_ERRORS) else PodLog(text, error)


def log_text(release: Release, pod: str, container: str = "", *options: str) -> str:
    """Return a container's log. Raises RaftLabError unless the log can be read to its end."""
    text, error = read_log(release, pod, container, *options)
    if error:
        raise RaftLabError(f"Cannot read the log of {pod}: {error}")
    return text


def read_runs(release: Release, pod: str, container: str, *options: str, has_previous: bool = True) -> list[PodLog]:
    """The logs of a container's previous and current run, in this order."""
    current = read_log(release, pod, container, *options)
    if not has_previous:
        return [current]
    return _distinct(read_log(release, pod, container, "--previous", *options), current)


def _distinct(previous: PodLog, current: PodLog) -> list[PodLog]:
    """Return both logs, or only the longer one if they are of the same run.

    From a container's exit until its restart, both logs are those of its last run.
    """
    shorter, longer = sorted((current, previous), key=lambda log: len(log.text))
    return [longer] if shorter.text and longer.text.startswith(shorter.text) else [previous, current]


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
