"""Parse the files of a run, without judging them.

Start with `node_events.py` for a node's log lines, or `jepsen_file.py` for the histories of other tools. The lab's own
histories are read by `linearizability/history.py`.
"""
