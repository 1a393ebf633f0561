"""Raft in simulated time, with random faults that a seed replays. Nothing here opens a socket or a node's file.
A student's scenarios belong in `learning`, and the faults of an experiment in `experiments`.

`core` runs only the Raft core, and checks it after every step. `nodes` runs real nodes and clients on simulated
machines. `command.py` is `raftlab simulate`.
"""
