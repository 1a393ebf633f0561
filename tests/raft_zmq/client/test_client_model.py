"""Hypothesis interleaves locks, watches and transactions in both clients, and compares with a model."""

from functools import partial
from types import SimpleNamespace

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)

from raft_zmq import CompactedError, Holder, LockLostError, NotDoneError
from tests.raft_zmq.client.programs import CANCELLED, ENDED, Async, Blocking, restore
from tests.support.simulated_cluster import AdministeredCluster

KEYS = (b"a", b"b")
TTL_S = 30  # so long that no lock passes on by expiring
WITHIN_S = 8  # a client may first have to find a restored cluster
programs = st.runner().flatmap(lambda machine: st.sampled_from(machine.programs))
SITUATIONS = {"release", "cancel", "fenced", "commit", "conflict", "change", "close", "failover", "restore"}
picks = st.integers(0, 5)


def pick(items, number):
    return items[number % len(items)]


class Lifecycle(RuleBasedStateMachine):
    """The model is a dict, a queue of claims, and for each watch the changes that it has yet to deliver."""

    def __init__(self, folder, reached):
        super().__init__()
        self.folder, self.reached, self.cluster = folder, reached, None
        self.data, self.queue, self.watches, self.locks, self.reads = {}, [], [], [], []
        self.revision = self.writes = 0

    @initialize(seed=st.integers(1, 1000))
    def start(self, seed):
        self.cluster = AdministeredCluster(seed)
        self.cluster.folder, self.file = self.folder, self.folder / "backup"
        self.programs = [kind(self.cluster, timeout_s=WITHIN_S) for kind in (Blocking, Async)]
        self.observer = self.cluster.client(timeout_s=WITHIN_S)
        self.back_up()
        for program in self.programs:
            self.read(program)
            self.watch(program)
            self.acquire(program)

    def teardown(self):
        if self.cluster:
            self.cluster.close()

    @rule(program=programs)
    def acquire(self, program):
        identity = b"%.2f" % self.cluster.now_s
        claim = program.claim(ttl_s=TTL_S, identity=identity)
        claim.program, claim.identity = program, identity
        self.queue.append(claim)
        self.cluster.run_until(lambda: len(self.replica.locks) == len(self.queue), "the claim", WITHIN_S)

    @precondition(lambda self: self.queue)
    @rule()
    def release(self):
        self.queue[0].leave = True
        assert self.queue.pop(0).wait(WITHIN_S) is None
        self.reached.add("release")

    @precondition(lambda self: self.queue)
    @rule(number=picks)
    def cancel(self, number):
        claim = pick(self.queue, number)
        self.queue.remove(claim)
        claim.cancel()
        assert isinstance(claim.wait(WITHIN_S), CANCELLED)
        self.reached.add("cancel")

    @rule(program=programs)
    def read(self, program):
        values = program.call(program.client.get_many, KEYS)
        assert values == self.data
        assert values.revision >= self.revision
        self.revision = values.revision
        self.reads.insert(0, (values, dict(self.data)))

    @rule(program=programs, key=st.sampled_from(KEYS), deletes=st.booleans(), read=picks, lock=st.none() | picks)
    def transact(self, program, key, deletes, read, lock):
        self.read(program)
        self.writes += 1
        values, seen = pick(self.reads, read)
        require = [] if lock is None else [pick(self.locks, lock)]
        value = None if deletes and key in self.data else b"%d" % self.writes
        writes = {"put": {key: value}} if value else {"delete": [key]}
        outcome = program.call(program.client.transact, expect=values, require=require, **writes)
        if require and require != [claim.lock for claim in self.queue[:1]]:
            assert isinstance(outcome, LockLostError)
            self.reached.add("fenced")
            return
        assert outcome is (seen == self.data)
        self.reached.add("commit" if outcome else "conflict")
        if outcome:
            self.data = {name: stored for name, stored in (self.data | {key: value}).items() if stored}
            for watcher in self.watches:
                watcher.changes.append((key, value))

    @rule(program=programs)
    def watch(self, program):
        self.watches.append(SimpleNamespace(program=program, watch=program.watch(), changes=[]))

    @precondition(lambda self: self.watches)
    @rule(number=picks, ending=st.sampled_from(["timeout", "cancel", "close"]))
    def follow(self, number, ending):
        watcher = pick(self.watches, number)
        self.drain(watcher)
        reader = watcher.program.start(watcher.watch.next, 0.2)
        if ending == "cancel":
            reader.cancel()
        elif ending == "close":
            watcher.program.call(watcher.watch.close)
            self.watches.remove(watcher)
        assert isinstance(reader.wait(), {"timeout": TimeoutError, "cancel": CANCELLED, "close": ENDED}[ending])

    def drain(self, watcher):
        while watcher.changes:
            change = watcher.program.call(watcher.watch.next)
            assert (change.key, change.value) == watcher.changes.pop(0)
            self.reached.add("change")

    @rule(program=programs)
    def close(self, program):
        assert program.call(program.close) is None
        for claim in [claim for claim in self.queue if claim.program is program]:
            assert isinstance(claim.wait(), LockLostError if claim.lock else NotDoneError)
            self.queue.remove(claim)
            self.reached.add("close")
        for watcher in [watcher for watcher in self.watches if watcher.program is program]:
            assert isinstance(program.call(watcher.watch.next), NotDoneError)
            self.watches.remove(watcher)
        assert not program.host.sockets.sockets

    @rule()
    def failover(self):
        """The next step begins during the election."""
        self.cluster.wait_for_voters()
        leader = self.cluster.leader()
        self.cluster.kill(leader)
        self.cluster.start(leader)
        self.reached.add("failover")

    @precondition(lambda self: not self.queue)
    @rule()
    def back_up(self):
        self.file.unlink(missing_ok=True)
        self.cluster.succeed("backup", str(self.file))
        self.saved = dict(self.data)

    @rule()
    def restore(self):
        while len(self.queue) > 1:  # waiters would queue again in any order
            self.cancel(1)
        for watcher in self.watches:
            self.drain(watcher)
        restore(self.cluster, self.file)
        self.data = dict(self.saved)
        if self.queue:
            claim = self.queue.pop()
            assert isinstance(claim.program.call(claim.program.client.transact, require=[claim.lock]), LockLostError)
            assert isinstance(claim.wait(TTL_S), LockLostError)
        for watcher in self.watches:
            error = watcher.program.call(watcher.watch.next)
            assert isinstance(error, CompactedError)
            assert error.values == self.data
            watcher.watch = watcher.program.call(watcher.program.client.watch, after=error.values.revision)
        self.reached.add("restore")

    @property
    def replica(self):
        return self.cluster[self.cluster.leader()].replica

    @invariant()
    def only_the_first_claim_holds_the_lock(self):
        holder = None
        if self.queue:
            lock = self.cluster.run_until(lambda: self.queue[0].lock, "the next holder", WITHIN_S)
            holder = Holder(lock.token, self.queue[0].identity)
            if lock not in self.locks:
                assert all(lock.token > earlier.token for earlier in self.locks)
                self.locks.insert(0, lock)
        assert [lock for lock in self.locks if lock.held] == [claim.lock for claim in self.queue[:1]]
        assert not any(claim.lock or claim.done for claim in self.queue[1:])
        if self.cluster.current_leader():
            assert self.observer.holder(b"job") == holder
            assert len(self.replica.locks) == len(self.queue)


@pytest.mark.nightly
def test_generated_sequences_reach_every_situation(tmp_path):
    reached = set()
    limits = settings(max_examples=25, stateful_step_count=25)

    run_state_machine_as_test(lambda: Lifecycle(tmp_path, reached), settings=limits)

    assert reached == SITUATIONS


@pytest.mark.parametrize("number", [0, 1], ids=["blocking", "async"])
def test_clients_match_the_model(tmp_path, number):
    """One sequence with every situation, which is much faster than generating them."""
    model = Lifecycle(tmp_path, set())
    model.start(1)
    acquire, close, transact = (
        partial(step, model.programs[number]) for step in (model.acquire, model.close, model.transact)
    )
    commit, conflict, fenced = (partial(transact, b"a", False, *ages) for ages in [(0, 0), (2, None), (0, 1)])
    for step in (
        acquire,
        commit,
        conflict,
        model.failover,
        commit,
        model.release,
        fenced,
        model.restore,
        acquire,
        close,
    ):
        step()
        model.only_the_first_claim_holds_the_lock()
    assert model.reached == SITUATIONS
    model.teardown()
