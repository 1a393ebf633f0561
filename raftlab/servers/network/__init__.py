"""Carry the messages between a server's nodes, and drop or delay them on request.

Start with `choice.py`, which picks `switch.py` for nodes in network namespaces, or else `proxy.py`. Both use
`faults.py`, and `injector.py` tells them what an experiment wants.
"""
