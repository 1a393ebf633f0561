"""The platforms for this project's nodes, with the built-in Raft or a student's.

Start with `raft_nodes.py`, which `local.py` and `kubernetes.py` share. `simulator.py` runs in simulated time.
"""
