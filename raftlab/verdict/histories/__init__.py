"""Find out what went wrong in a client history.

Start with `anomalies.py`, which gives each key that is not linearizable its most specific finding.
"""
