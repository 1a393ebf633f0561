"""An HTML report for a run: the verdict, a short story for each situation, and a timeline of the whole run.

`timeline.py` puts the logs and histories on one time axis. `situations.py` tells parts of it as stories, and the
scripts in `page/` draw all of it on a canvas.
"""
