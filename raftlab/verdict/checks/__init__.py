"""One function for each property. `../check.py` lists them.

Start with `elections.py`, `logs.py` or `clients.py`.
"""
