"""Plugins that other packages, such as raftlab, register as entry points."""

from importlib.metadata import entry_points
from typing import Any

from raft_zmq.errors import SettingsError

GROUP = "raft_zmq.plugins"


def plugin(name: str) -> Any:
    """Import a registered function or module. Raises SettingsError if it is missing."""
    for found in entry_points(group=GROUP, name=name):
        return found.load()
    raise SettingsError(
        f"This requires the raftlab package, which provides {name!r}. Reinstall raft-zmq with pip. "
        "The server image lacks that package, so build one for your Raft with `make lab RAFT=FILE`."
    )
