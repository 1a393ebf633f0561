"""The commands `raftlab experiment` and `raftlab server`.

Start with `experiment.py` or `server.py`.
"""
