"""A state machine that applies slowly, and a bulk import that gives it a backlog."""

import asyncio

from tests.raft_zmq.client.programs import Async

APPLY_S = 0.01


def slow_down(node, apply_s=APPLY_S):
    execute, host = node.state_machine.execute, node.host

    def slowly(operation):
        host.sleep(apply_s)
        return execute(operation)

    node.state_machine.execute = slowly


def start_import(cluster, writes, value=b"v"):
    program = Async(cluster, timeout_s=120)

    async def run():
        return await asyncio.gather(*(program.client.append(b"imported", value) for _ in range(writes)))

    return program.start(run)
