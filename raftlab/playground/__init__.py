"""A simulated cluster that people break, and questions about it.

`cluster.py` is the cluster, and `plan.py` what has been done to it. The page (raftlab/site) draws it. `situations.py`
has the questions of its course, from which `questions.py` also draws those about the run of a student's own Raft.
"""
