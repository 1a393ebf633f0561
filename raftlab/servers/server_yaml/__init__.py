"""server.yaml, and what follows from it.

Start with `server_format.py`, which defines each field. `reading.py` reads the file, and `node_commands.py` fills in
its placeholders.
"""
