"""The client pod's programs: scenario, workload and benchmark."""

from raft_zmq import old_modules

MOVED_MODULES = {
    "client.history": "raftlab.workload.history",
    "client.loop": "raftlab.workload.loop",
    "client.workload": "raftlab.workload.clients",
}

old_modules.install(__path__, {}, MOVED_MODULES)
