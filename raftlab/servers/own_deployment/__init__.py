"""Build, deploy and test a server that brings its own images and manifests.

Start with `run.py`, which has the steps. `stages.py` lists the experiments.
"""
