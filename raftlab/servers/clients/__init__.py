"""The clients of a server under test: they send operations, understand the responses, and record a history.

Start with `workload.py`, which runs many of `client.py`. `drivers.py` sends one operation, and `responses.py` decides
what the response means.
"""
