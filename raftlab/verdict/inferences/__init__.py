"""What the nodes' logs cover, and what they show about faults.

Start with `coverage.py`, which relies on `gaps.py`.
"""
