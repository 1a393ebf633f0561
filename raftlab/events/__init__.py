"""The `raftlab log` command: all nodes' events merged into one log, with a column for each node.

`sources.py` reads events from files and pods, and `columns.py` lays them out to fit the terminal.
"""
