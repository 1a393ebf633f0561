"""Clients that run against a real cluster and record each operation, for experiments and for the client pod.

`loop.py` runs many clients in one thread, `clients.py` executes random operations, and `history.py` writes the history
that `raftlab verify` checks.
"""
