"""The `raftlab log` command: all nodes' events merged into one log, with a column for each node.

`sources.py` reads events from files and pods, `situations.py` divides a run into its situations, `selection.py` applies
the options, and `columns.py` lays the events out to fit the terminal.
"""
