"""The client pod's programs: scenario, workload and benchmark."""

from raft_zmq import old_modules

old_modules.install(__path__)
