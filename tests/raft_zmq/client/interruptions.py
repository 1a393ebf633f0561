"""A program that interrupts a client at each step of connecting, calling and closing, and checks the calls after it.

A step is a place where Python may run a signal handler: the start of a function, or the return from a built-in one.
Calls into libzmq are invisible to a profiler, so each line of the transport is a step too.
"""

import gc
import os
import sys
from contextlib import suppress

from raft_zmq import RaftClient
from tests.support.waiting import TIMEOUT_S


class Interrupter:
    """Records the steps of an action. At `target`, it collects garbage and raises KeyboardInterrupt."""

    def __init__(self, target=None):
        self.target = target
        self.steps = {}

    def run(self, action, client, key):
        with suppress(KeyboardInterrupt):
            try:
                sys.settrace(self._trace)
                sys.setprofile(self._profile)
                action(client, key)
                client.close()
            finally:
                sys.setprofile(None)
                sys.settrace(None)

    def _profile(self, frame, event, _):
        if event in ("call", "c_return") and module_of(frame).startswith(("raft_zmq", "zmq", "contextlib")):
            self._step(frame)

    def _trace(self, frame, event, _):
        if event == "line":
            self._step(frame)
        return self._trace if module_of(frame).startswith("raft_zmq.transport") else None

    def _step(self, frame):
        step = (module_of(frame), frame.f_lineno, frame.f_lasti, frame.f_back.f_lineno)
        is_new = step not in self.steps
        self.steps[step] = None
        if is_new and step == self.target:
            gc.collect()
            raise KeyboardInterrupt


def module_of(frame):
    return frame.f_globals.get("__name__", "")


def write(client, key):
    value = os.urandom(8)
    client.put(key, value)
    assert client.get(key) == value


def lock(client, key):
    with client.lock(key, ttl_s=3600, wait_s=TIMEOUT_S) as held:
        assert held.held


def watch(client, key):
    with client.watch(key) as changes:
        client.put(key, b"")
        assert changes.next(TIMEOUT_S).key == key


def interrupt(step, action, bystander, key, fate):
    """Return whether the action reached the step, which may depend on timing."""
    client = RaftClient(bystander.config, timeout_s=TIMEOUT_S)
    client.cycle = client  # the garbage collector frees a cycle in any order
    interrupter = Interrupter(step)
    interrupter.run(action, client, key)

    if fate == "reused":
        gc.collect()
        action(client, key)
    del client
    gc.collect()

    action(bystander, key if action is lock else b"bystander")  # an abandoned write may still change `key`
    return step in interrupter.steps


def main(config_file, name, action_name, fate):
    action = {"write": write, "lock": lock, "watch": watch}[action_name]
    key = name.encode()
    bystander = RaftClient(config_file, timeout_s=TIMEOUT_S)
    action(bystander, key)

    recorder = Interrupter()
    recorder.run(action, RaftClient(config_file, timeout_s=TIMEOUT_S), key)
    steps = list(recorder.steps)
    gc.freeze()  # makes the collections cheap

    reached = 0
    for step in steps:
        print(step, flush=True)
        reached += interrupt(step, action, bystander, key, fate)
    print(f"interrupted at {reached} of {len(steps)} steps")
    assert reached > len(steps) / 2


if __name__ == "__main__":
    main(*sys.argv[1:])
