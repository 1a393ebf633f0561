"""Tell what the nodes' logs show, in sentences that keep the lines which prove them.

Each module finds one kind of episode, such as a restart, and `chronicle.py` joins those that overlap.
"""
