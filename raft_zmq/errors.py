"""The errors of this project. Each message has the problem, the evidence and the fix."""

import errno

# What to do when a majority of the members lost their disks.
RESTORE_DATA = "put the data back, or use that of the other nodes (`raftctl recover` while they run)"

# Why a node takes no part in its cluster.
OUTDATED_DATA = (
    "outdated data, because the cluster was recovered from the data of another node (`raftctl recover`). Keep a "
    "copy of the data directory, then start the node with an empty one: it joins by itself"
)


def fix_access(error: OSError, otherwise: str = "Correct the path.") -> str:
    """What helps if a file cannot be opened. The limit on open files says nothing about the file itself."""
    if error.errno in (errno.EMFILE, errno.ENFILE):
        return "Close some connections, or raise the limit on open files (`ulimit -n`)."
    return "Fix its owner and permissions." if isinstance(error, PermissionError) else otherwise


class RaftLabError(Exception):
    """Base of all errors that the user can see. `exit_code` is the exit code of the command."""

    exit_code = 1


class SettingsError(RaftLabError):
    """A setting, argument, file or key is invalid. Nothing was started or changed."""

    exit_code = 2


class PeerError(RaftLabError):
    """A message from another node or a client is invalid. The receiver drops and counts it."""


class StorageError(RaftLabError):
    """The disk failed or its data is damaged. The node stops and never retries a failed sync (rule 25)."""


class NotLeaderError(RaftLabError):
    """The node is not the leader. `leader_id` is the current leader, or "" if the node knows none."""

    def __init__(self, leader_id: str) -> None:
        super().__init__(f"This node is not the leader. {f'Ask {leader_id}' if leader_id else 'Try again later'}.")
        self.leader_id = leader_id


class OutcomeUnknownError(RaftLabError):
    """No response in time. The operation may or may not take effect, so do not treat it as failed."""

    exit_code = 3


class NotDoneError(RaftLabError):
    """No leader accepted the request in time. It certainly had no effect."""

    exit_code = 3


class RejectedError(RaftLabError):
    """A node rejected the request, which had no effect; `kind` is that of `client_messages.Rejected`."""

    def __init__(self, kind: str, message: str) -> None:
        super().__init__(f"{kind.replace('_', ' ')}: {message}")
        self.kind = kind
        self.exit_code = 2 if kind in ("invalid", "not_allowed") else 1


RefusedError = RejectedError  # its name in raft_zmq.client.errors, which leads to this module


class OperationError(RaftLabError):
    """The state machine could not execute the operation, for example an increment of text. Nothing was changed."""


class LockLostError(RaftLabError):
    """The lock may have expired, so another client may hold it."""

    def __init__(self, name: bytes) -> None:
        super().__init__(name)

    def __str__(self) -> str:
        name = self.args[0].decode(errors="backslashreplace")
        return f"Lost the lock {name!r}: it was not renewed in time, so another client may hold it."


class LockBusyError(RaftLabError):
    """Another client held the lock for the whole waiting time."""

    def __init__(self, name: bytes, wait_s: float) -> None:
        super().__init__(name, wait_s)

    def __str__(self) -> str:
        name, wait_s = self.args
        return f"Another client still holds the lock {name.decode(errors='backslashreplace')!r} after {wait_s:g} s."


class InvariantError(RaftLabError):
    """A safety property of Raft is violated (Figure 3)."""
