"""How the attributes of a student's class are read, by the grader and by the nodes alike."""

from enum import Enum
from typing import Any

import msgspec


class Attributes(msgspec.Struct):
    """The attributes that the node reads after each event."""

    role: str
    current_term: int
    voted_for: str | None
    commit_index: int
    peers: list[str]


NAMES = Attributes.__struct_fields__


def has_all_attributes(raft: object) -> bool:
    """Whether the instance has set all the attributes that the node reads.

    A constructor may call the node before it has set them. Until then, the stored state applies.
    """
    return all(hasattr(raft, name) for name in (*NAMES, "log"))


def role_name(role: object) -> Any:
    """The lowercase name of a string or an Enum member. Any other value is left for the caller to reject."""
    name = role.name if isinstance(role, Enum) else role
    return name.lower() if isinstance(name, str) else name
