"""Programs and pods that are controlled from here.

`connection.py` calls the methods of an object in another process, on this machine or in a pod. `calls.py` is the other
end. `processes.py` runs nodes, `process_tree.py` signals them, and `disk.py` injects disk faults. `children.py` kills
what they leave behind. `release.py` reaches a release of the chart.
"""
