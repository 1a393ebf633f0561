"""The client library: finds the leader, keeps a session, and retries without applying a write twice."""

DEFAULT_TIMEOUT_S = 5.0  # here, so that `raftctl --version` need not import the client
