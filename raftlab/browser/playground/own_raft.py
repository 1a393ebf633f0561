"""Run the visitor's Raft class in the web page's cluster."""

import linecache
import re
from importlib import import_module
from pathlib import Path
from typing import Any

from raft_zmq.core.config import Config
from raft_zmq.core.interface import RaftCore, RaftFactory, Uniform
from raft_zmq.core.raft import Raft
from raft_zmq.core.stored import Stored
from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.base.texts import Text, changed, said

FILE = Path("/home/my_raft.py")
OWN_SERVER = "n1"  # the others run the built-in Raft


def load(source: str, *, gives_up: bool = True) -> Any:
    """Return the server class for this code, as the lessons run it. Raises SettingsError."""
    FILE.parent.mkdir(exist_ok=True)
    FILE.write_text(source, encoding="utf-8")
    linecache.clearcache()
    # The lessons are slow to import, and most visitors start without their own Raft.
    try:
        return import_module("raftlab.learning.runtime.in_process").InProcessHost(FILE, gives_up=gives_up).program
    except SettingsError as error:
        raise SettingsError(changed(said(error), shorten)) from error.__cause__
    except RaftLabError as error:  # an infinite loop outside the class
        raise SettingsError(Text(t"Cannot import {describe(error)}")) from error


def factory(source: str, everywhere: bool) -> RaftFactory:
    """Use the class on one server, or on all. Raises SettingsError."""
    # Until lesson 3, the node saves after each call.
    make_node = import_module("raftlab.learning.runtime.bootstrap").factory
    own: RaftFactory = make_node(load(source, gives_up=False), save_always=".save" not in source)

    def make_raft(config: Config, stored: Stored, uniform: Uniform, now_s: float) -> RaftCore:
        make = own if everywhere or config.node_id == OWN_SERVER else Raft
        return make(config, stored, uniform, now_s)

    return make_raft


def describe(error: BaseException) -> str:
    """Describe the exception and the line in the class that caused it."""
    return changed(import_module("raftlab.learning.runtime.load").describe(error, FILE), shorten)


def line_of(error: BaseException | None) -> int:
    """The last line in the class that led to the exception, or 0."""
    lines = import_module("raftlab.learning.runtime.load").lines_before(error, FILE)[0] if error else []
    return next(iter(lines), 0)


def problem_of(error: SettingsError) -> dict[str, object]:
    """Why the class cannot start, for the page."""
    return {"problem": said(error), "line": line_of(error.__cause__)}


def shorten(part: str) -> str:
    """Strip the file's directory, which is internal to the page, and the exception's module."""
    return re.sub(r"(\w+\.)+(?=\w+Error: )", "", part.replace(str(FILE), FILE.name))
