"""An HTML report for a run: the verdict, and a timeline of faults, nodes and client operations.

`timeline.py` puts the logs and histories on one time axis. The scripts in `page/` draw it on a canvas.
"""
