"""The client pod's programs: scenario, workload and benchmark."""

import raft_zmq  # noqa: F401  # it finds the modules that were here in version 0.1.0, such as client.history
