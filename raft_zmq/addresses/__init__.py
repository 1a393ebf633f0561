"""Track node addresses, and verify who is behind a connection. There is no I/O, so the simulator uses it too."""
