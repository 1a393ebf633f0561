"""The layer between clients and the core: it turns requests into core inputs, and core decisions into responses.

`Requests` keeps one `Pending` for each request, and puts the response into `Responses`. Nothing here does I/O, so the
simulator runs the same code as the node.
"""
