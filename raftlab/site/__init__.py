"""The lab as a static web page: the simulator, the course and the lessons run in the visitor's browser.

`bridge` connects the cluster of `raftlab.playground` to the scripts in `page`, and `build` writes the static files.
"""
