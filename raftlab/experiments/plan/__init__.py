"""What an experiment does.

Start with `experiment_format.py`, which defines the file. `catalog.py` finds or generates an experiment, and
`targets.py` picks the nodes of a step.
"""
