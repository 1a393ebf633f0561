"""Where this installation has the lab's files besides its code: the chart, the docs, the examples and so on."""

from raft_zmq.version import ROOT

_IN_WHEEL = ROOT / "raftlab" / "lab_files"  # pyproject.toml puts them there, in the layout of a checkout
LAB_FILES = _IN_WHEEL if _IN_WHEEL.exists() else ROOT
