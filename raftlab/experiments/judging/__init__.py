"""The verdict of an experiment.

Start with `judge.py`, which combines the `expectations.py` that were met and the `situations.py` that were reached.
"""
