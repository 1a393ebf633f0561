"""Stream the logs of all containers in a pod, and of its replacement pods, printing each line once.

    python -m raftlab.remote.kubernetes.log_stream CONTAINER,CONTAINER kubectl logs POD

Lines of the second and later containers begin with the container's name: `[sentinel] +switch-master`.
"""

import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from threading import Lock, Thread

RETRY_S = 1.0


def follow(command: Sequence[str]) -> Iterator[bytes]:
    """Yield new lines. For a container that has exited, kubectl prints the same lines every time."""
    began_s = time.monotonic()
    seen: set[int] = set()
    while True:
        options = ("--follow", "--timestamps", f"--since={time.monotonic() - began_s + 1:.0f}s")
        with subprocess.Popen([*command, *options], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as kubectl:
            for line in kubectl.stdout or ():
                if hash(line) not in seen:
                    seen.add(hash(line))
                    yield line.partition(b" ")[2]
        time.sleep(RETRY_S)


def main(containers: Sequence[str], command: Sequence[str]) -> None:
    """Follow each container separately, because `kubectl logs --all-containers` misses container restarts."""
    printing = Lock()

    def copy(container: str, prefix: str) -> None:
        for line in follow([*command, f"--container={container}"]):
            with printing:
                sys.stdout.buffer.write(prefix.encode() + line.rstrip(b"\n") + b"\n")
                sys.stdout.buffer.flush()

    for container in containers[1:]:
        Thread(target=copy, args=(container, f"[{container}] "), daemon=True).start()
    copy(containers[0], "")


if __name__ == "__main__":
    main(sys.argv[1].split(","), sys.argv[2:])
