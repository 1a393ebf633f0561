"""The processes, disks and networks of this machine. Most modules need Linux.

Start with `process_tree.py` to signal a node, `disk_faults.py` to break its disk, or `namespaces.py` to give it a
network.
"""
