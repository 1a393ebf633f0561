"""Windows lacks the signals, file locks and resource limits that the nodes, the client and the lab use."""

import sys

USE_WSL = "raft-zmq needs Linux or macOS. On Windows, use WSL: https://learn.microsoft.com/windows/wsl/install"


def exit_on_windows() -> None:
    """End a command with one line, instead of a traceback about a missing module or signal."""
    if sys.platform == "win32":
        print(USE_WSL, file=sys.stderr)
        sys.exit(2)
