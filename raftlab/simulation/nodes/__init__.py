"""Real nodes and real clients on simulated machines: `SimulatedCluster` in cluster.py.

Only the lowest layer is simulated: the clock and threads (processes.py), libzmq (zeromq.py, network.py), the file
system (disk.py) and the memory gauge (memory.py). Everything else is production code, and a seed replays exactly.
"""
