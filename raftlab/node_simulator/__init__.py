"""Real nodes and real clients on simulated machines: `SimulatedCluster` in cluster.py.

Only the bottom is replaced: clock and threads (processes.py), libzmq (zeromq.py, network.py), the file system (disk.py)
and the memory gauge (memory.py). Everything else is the code that ships, and a seed replays exactly.
"""
