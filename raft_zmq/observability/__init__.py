"""A node's logs, metrics and health.

`log.EventLog` writes the events of raft_zmq/events.py (docs/reference/log-events.md). `metrics.Metrics` collects the
metrics for Prometheus. `http.HttpServer` serves the pages of the HTTP port.
"""
