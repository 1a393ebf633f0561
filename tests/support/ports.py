"""Free ports on loopback, for servers that a test starts."""

from raft_zmq.local import ports


def free_port() -> int:
    """Return a port without a listener, which other tests and their commands leave alone."""
    (port,) = ports.free_ports(1)
    return port
