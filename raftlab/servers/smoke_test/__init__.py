"""The smoke test, so that a wrong server.yaml is not blamed on the server.

Start with `first_operations.py`. `first_responses.py` looks for inconsistencies, and `suggested_lines.py` says what to
add.
"""
