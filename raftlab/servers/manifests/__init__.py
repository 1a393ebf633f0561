"""A user's own Kubernetes objects.

Start with `rendering.py`, which turns files, charts and kustomizations into plain objects. `inspection.py` finds the
nodes among them.
"""
