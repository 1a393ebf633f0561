"""Each built-in experiment catches an injected bug."""

from functools import partial
from pathlib import Path
from unittest import mock

import pytest
from msgspec.structs import replace

from raft_zmq.core import backpressure, configuration, elections, following, leading, reads, rules
from raft_zmq.core.interface import Role
from raft_zmq.core.raft import Raft
from raft_zmq.state_machine.kv import KeyValueStore
from raftlab.experiments.judging.judge import verdict
from raftlab.experiments.our_nodes.simulator import Simulator
from raftlab.experiments.plan import catalog
from raftlab.experiments.run import run
from raftlab.simulation.core.disk import CoreDisk
from raftlab.simulation.core.server import Server
from tests.raftlab.simulation.core.patched_bugs import patched
from tests.support.sampling import nightly

TELLING_EXPERIMENTS = ("leader-killed", "lost-disk")  # one bug breaks safety, and the other one liveness
BUGS = {}  # by name: the function that injects it, and the experiments that catch it


def bug(owner, name, *experiments):
    """Replace this function. The decorated one gets the sound one as its first argument."""

    def add(broken):
        sound = getattr(owner, name)
        inject = lambda: mock.patch.object(owner, name, lambda *given, **named: broken(sound, *given, **named))  # noqa: E731
        BUGS[broken.__name__] = inject, experiments

    return add


BUGS["commits_by_counting"] = partial(patched, "commits_an_earlier_term_by_counting"), ["figure-8"]
BUGS["votes_twice"] = partial(patched, "votes_twice"), ["split-votes"]


@bug(
    rules,
    "match_indexes",
    *("leader-isolated", "leader-cannot-speak", "minority-partition", "majority-down", "no-majority"),
    *("follower-down", "ring-partition", "bridge-partition"),
)
def counts_silent_followers(sound, state):
    silent = [name for name, progress in state.progress.items() if state.now_s - progress.last_heard_s > 0.3]
    return sound(state) | dict.fromkeys(silent, state.log.last_index)


@bug(
    elections,
    "_become_leader",
    *("leader-killed", "leader-restarted", "leader-paused", "leaders-killed-in-a-row", "leader-lost-disk"),
    *("leader-removed", "leadership-transfer", "rolling-restart"),
)
def new_leader_drops_its_last_entry(sound, state):
    if state.log.last_index > 5:
        state.commit_index = min(state.commit_index, state.log.last_index - 1)
        state.log.truncate(state.log.last_index)
    sound(state)


@bug(CoreDisk, "load", "first-leader", "power-failure")
def restart_loses_the_last_entry(sound, disk):
    del disk.log.entries[-1:]
    return sound(disk)


@bug(Server, "crash", "overlapping-faults")
def crash_on_a_slow_disk_loses_entries(sound, server, *given):
    is_slow = min(server.sync_s) >= 0.02
    fate = sound(server, *given)
    if is_slow and not any(other.up for other in server.world.servers.values()):
        for other in server.world.servers.values():
            del other.disk.log.entries[-3:]
    return fate


@bug(CoreDisk, "sync", "failing-disk")
def ignores_failed_syncs(sound, disk):
    if disk.failing_sync:
        disk._unsynced = None
    else:
        sound(disk)


@bug(following, "_reply", "slow-disk")
def does_not_wait_for_a_slow_sync(sound, state, *given, **named):
    with mock.patch.object(
        type(state), "send_after_sync", type(state).send if state.sync_s > 0.1 else type(state).send_after_sync
    ):
        sound(state, *given, **named)


@bug(configuration, "caught_up", "lost-disk", "grow-to-five", "member-added-during-partition")
def never_promotes_a_learner(sound, state, node_id):
    return False


@bug(leading, "check_quorum", "leader-cannot-hear")
def never_steps_down(sound, state):
    state.quorum_due_s = state.now_s + 1.0


@bug(elections, "_become_pre_candidate", "follower-isolated")
def has_no_pre_vote(sound, state):
    elections.become_candidate(state, transfer=False)


@bug(backpressure, "needed_full_disks", "full-disk")
def one_full_disk_stops_writes(sound, state):
    return [name for name, progress in state.progress.items() if progress.disk_full]


@bug(reads, "lease_holds", "stale-leader-read")
def reads_without_a_quorum(sound, state):
    return True


@bug(leading, "_step_back", "lost-messages")
def takes_a_rejection_for_an_acknowledgment(sound, state, sender, progress, reply):
    progress.match_index = max(progress.match_index, reply.prev_log_index)
    leading.commit(state)
    sound(state, sender, progress, reply)


@bug(Server, "deliver", "duplicated-messages")
def appends_a_duplicate_again(sound, server, item):
    """From the fifth one on, because a leader also repeats a request now and then."""
    earlier, server.last = getattr(server, "last", None), item
    entries = getattr(getattr(item, "message", None), "entries", ()) if item == earlier else ()
    server.duplicates = getattr(server, "duplicates", 0) + bool(entries)
    if entries and server.duplicates >= 5:
        again = [replace(entry, index=entry.index + len(entries)) for entry in entries]
        item = replace(item, message=replace(item.message, entries=(*entries, *again)))
    sound(server, item)


@bug(leading, "check_quorum", "slow-network")
def steps_down_after_a_late_reply(sound, state):
    sound(state)
    if state.commit_index > 5 and state.log.last_index - state.commit_index > 2:
        rules.become_follower(state, state.current_term, "", reason="no_quorum")


@bug(Raft, "step", "clock-jump")
def commits_after_a_long_time(sound, raft, now_s, item):
    if now_s - raft.state.now_s > 5.0:
        rules.append(raft.state, raft.state.log.entries(1, 1)[0].kind, [b""])
        raft.state.commit_index = raft.state.log.last_index
    sound(raft, now_s, item)


@bug(Server, "write_snapshot", "snapshot-under-load")
def blocks_while_it_writes_a_snapshot(sound, server, seconds):
    server.pause(1.5)
    return sound(server, seconds)


@bug(KeyValueStore, "restore", "snapshot-catch-up")
def discards_snapshots(sound, store, *given):
    pass


@bug(Server, "_apply", "concurrent-writes")
def applies_waiting_writes_too_early(sound, server, ready):
    sound(server, ready)
    if (
        ready.committed
        and server.core.status().role is Role.LEADER
        and server.core.log.last_index > ready.committed[-1].index > 20
    ):
        server.replica.machine._store(b"k0", b"uncommitted")


@bug(KeyValueStore, "_store", "three-writes")
def stores_nothing(sound, store, key, value):
    pass


def simulate(experiment, name):
    with BUGS[name][0]():
        return run(experiment, Simulator(), 1, Path(), lambda _: None)


def test_each_experiment_has_a_bug():
    assert sorted(name for _, names in BUGS.values() for name in names) == catalog.names()


def cases():
    for name, (_, experiments) in BUGS.items():
        for experiment in experiments:
            yield (experiment, name) if experiment in TELLING_EXPERIMENTS else nightly(experiment, name)


@pytest.mark.slow
@pytest.mark.parametrize(("experiment", "name"), list(cases()))
def test_experiment_catches_its_bug(experiment, name):
    results = simulate(catalog.read(catalog.find(experiment)), name)
    assert verdict(results) == "failed", results


@pytest.mark.slow
def test_stale_read_is_caught_at_the_paused_leader():
    results = simulate(catalog.read(catalog.find("stale-leader-read")), "reads_without_a_quorum")
    assert "as leader in term 1," in results[0].violation.what
