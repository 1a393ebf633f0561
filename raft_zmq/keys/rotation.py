"""The steps of a rotation. Each follows from the content of cluster.secret, so there is no other state.

one secret   --add-->   OLD, next NEW   --use-->   OLD, NEW   --retire-->   NEW
"""

import secrets
from collections.abc import Callable
from typing import Final

from raft_zmq.errors import RaftLabError
from raft_zmq.keys.key_folder import Secrets


def add(current: Secrets) -> Secrets:
    """Let the nodes also accept a new secret."""
    if not is_rotating(current):
        return Secrets(current.used, [current.used, _new_secret()])
    if _uses_newest(current):
        raise RaftLabError("The nodes already use the new secret. Finish this rotation with the step `retire`.")
    return current


def use(current: Secrets) -> Secrets:
    """Let the nodes identify themselves with the new secret."""
    if not is_rotating(current):
        raise RaftLabError("There is only one secret, so no rotation is in progress. Start one with the step `add`.")
    return Secrets(current.accepted[-1], current.accepted)


def retire(current: Secrets) -> Secrets:
    """Let the nodes reject the old secret."""
    if not _uses_newest(current):
        raise RaftLabError(
            "The nodes still use the old secret. Once all clients have new configurations, run the step `use`."
        )
    return Secrets(current.used, [current.used]) if is_rotating(current) else current


def replace(_: Secrets) -> Secrets:
    """Let the nodes reject all present secrets at once."""
    new = _new_secret()
    return Secrets(new, [new])


STEPS: Final[dict[str, Callable[[Secrets], Secrets]]] = {"add": add, "use": use, "retire": retire, "replace": replace}


def is_rotating(current: Secrets) -> bool:
    return len(set(current.accepted)) > 1


def describe(current: Secrets) -> str:
    """Say what the nodes do with these secrets, and what comes next."""
    if not is_rotating(current):
        return "accept only one secret. No rotation is in progress."
    if _uses_newest(current):
        return "use the new secret, and still accept the old one. Next, run the step `retire`."
    return "accept the old and the new secret. Next, give the clients new configurations, and run the step `use`."


def to_text(current: Secrets) -> str:
    """Return the content of cluster.secret."""
    first_unused = current.accepted.index(current.used) + 1
    lines = [*current.accepted[:first_unused], *(f"next {secret}" for secret in current.accepted[first_unused:])]
    return "".join(f"{line}\n" for line in lines)


def _uses_newest(current: Secrets) -> bool:
    return current.used == current.accepted[-1]


def _new_secret() -> str:
    return secrets.token_hex(32)
