"""A node that reports no damage can restart, and one that has lost entries does not restart as if it had them."""

import copy
import errno
import itertools
from pathlib import Path

import pytest

from raft_zmq import events
from raft_zmq.errors import OutcomeUnknownError
from raft_zmq.storage.errors import CorruptionError
from raftlab.simulation.nodes.disk import File, FileDamage, os_error
from raftlab.simulation.nodes.node import SimulatedNode
from tests.raft_zmq.node.slow_apply import slow_down, start_import
from tests.support.sampling import nightly

KEYS = [b"key/%d" % number for number in range(6)]
VALUE = bytes(range(256)) * 8
NOTICED_S = 3.0
GRACE_S = 15.0  # the chart's terminationGracePeriodSeconds


def newest(files, suffix: str) -> Path:
    return max(path for path in files if path.suffix == suffix)


def put_file(node, path: Path, file: File | None) -> None:
    """Rename a file to this path, or delete the path, and sync the directory."""
    files = {other: each for other, each in node.disk.files.items() if other != path}
    node.disk.replace_files(files if file is None else files | {path: file})


def truncate_log(node, _old) -> None:
    for path, file in node.disk.files.items():
        if path.suffix == ".log":
            file.sync()
            file.durable.clear()
            file.cached.clear()
            file.size_bytes = file.durable_size_bytes = 0


def replace_segment(node, old) -> None:
    put_file(node, newest(old, ".log"), old[newest(old, ".log")])


def overwrite_segment(node, old) -> None:
    path = newest(old, ".log")
    file = node.disk.files[path]
    file.write(old[path].read(file.size_bytes, 0), 0)
    file.sync()


def delete_segment(node, _old) -> None:
    put_file(node, newest(node.disk.files, ".log"), None)


def delete_snapshot(node, _old) -> None:
    put_file(node, newest(node.disk.files, ".snap"), None)


def delete_snapshot_and_log(node, old) -> None:
    delete_snapshot(node, old)
    delete_segment(node, old)


def replace_snapshot(node, old) -> None:
    put_file(node, newest(node.disk.files, ".snap"), old[newest(old, ".snap")])


def replace_identity(node, old) -> None:
    put_file(node, newest(old, ".log").with_name("identity.json"), old[Path("other identity")])


def add_segment(node, old) -> None:
    put_file(node, newest(old, ".log").with_name("wal-0000000099.log"), old[newest(old, ".log")])


def add_snapshot(node, old) -> None:
    put_file(node, newest(old, ".snap").with_name("snapshot-999-1.snap"), old[newest(old, ".snap")])


def replace_directory(node, old) -> None:
    node.disk.replace_files({path: file for path, file in old.items() if path.is_absolute()})


# What these faults leave behind looks like a whole log.
LOSSES = [replace_segment, overwrite_segment, delete_segment, delete_snapshot_and_log, replace_directory]
FAULTS = [
    *LOSSES,
    truncate_log,
    delete_snapshot,
    replace_snapshot,
    replace_identity,
    add_segment,
    add_snapshot,
]
ONE_OF_EACH_REPAIR = [replace_segment, delete_snapshot, replace_identity, add_segment]


def prepare(simulate, nodes: int = 1):
    """A cluster whose last writes are in a snapshot, its node n1, and older copies of that node's files."""
    cluster = simulate(nodes, segment_bytes=1 << 16)
    node = cluster["n1"]
    cluster.put(b"first", bytes(60_000))
    cluster.put(b"second", bytes(10_000))  # in a second segment
    cluster.wait_until_equal()
    cluster.succeed("snapshot", node.name)
    old = node.disk.copy_files()

    other = cluster.add_node("other")
    cluster.start(other.name)
    old[Path("other identity")] = copy.deepcopy(other.disk.files[Path("/simulated/other/identity.json")])
    cluster.nodes.pop(other.name).kill()

    with cluster.client() as client:
        for key in KEYS:
            client.put(key, VALUE)
    cluster.run_for(0.5)
    cluster.succeed("snapshot", node.name)
    return cluster, node, old


def assert_nothing_is_lost(cluster) -> None:
    with cluster.client() as client:
        assert [client.get(key) for key in KEYS] == [VALUE] * len(KEYS)


def wait_for_repair(cluster, node, within_s: float = 5.0) -> None:
    cluster.run_until(lambda: node.logged(events.FileRepaired) and not node.status.damaged_files, "a repair", within_s)


def stop(cluster, node) -> None:
    node.stop()
    cluster.run_until(lambda: node.host is None, "the node to exit", GRACE_S)


def assert_restarts(cluster, node) -> None:
    node.cut_power()
    cluster.start(node.name)
    assert node.error is None
    assert_nothing_is_lost(cluster)


@pytest.mark.parametrize("fault", FAULTS)
def test_damage_is_noticed_within_seconds_and_repaired(simulate, fault):
    cluster, node, old = prepare(simulate)
    fault(node, old)
    cluster.run_until(lambda: node.logged(events.FileDamaged), "a report", NOTICED_S)
    wait_for_repair(cluster, node)
    assert_restarts(cluster, node)


@pytest.mark.parametrize("fault", FAULTS)
def test_orderly_stop_repairs_first(simulate, fault):
    cluster, node, old = prepare(simulate)
    fault(node, old)
    stop(cluster, node)
    assert_restarts(cluster, node)


@pytest.mark.parametrize("suffix", [".json", ".snap", ".log"])
def test_file_without_permissions_is_replaced(simulate, suffix):
    cluster, node, _ = prepare(simulate)
    file = node.disk.files[newest(node.disk.files, suffix)]
    node.disk.damage[file] = FileDamage("forbidden", 0)
    wait_for_repair(cluster, node)
    assert "no permission" in node.logged(events.FileDamaged)[0].reason
    assert file not in node.disk.files.values()


def test_truncated_logs_on_all_nodes_survive_an_orderly_stop(simulate):
    cluster, _, old = prepare(simulate, 3)
    cluster.put(b"last", VALUE)
    for node in cluster:
        truncate_log(node, old)
    for node in cluster:
        stop(cluster, node)

    cluster.start(*cluster.nodes)
    assert [node.error for node in cluster] == [None] * 3
    assert cluster.get(b"last") == VALUE


def test_overwritten_segment_is_noticed_although_later_records_follow(simulate):
    cluster, node, old = prepare(simulate)
    cluster.run_for(NOTICED_S)
    overwrite_segment(node, old)
    cluster.put(b"later", VALUE)
    wait_for_repair(cluster, node)
    assert_restarts(cluster, node)


def test_replaced_spare_file_does_not_become_a_segment(simulate):
    cluster, node, _ = prepare(simulate)
    cluster.put(b"half", bytes(15_000))
    spare = newest(node.disk.files, ".spare")
    put_file(node, spare, node.disk.copy_files()[spare])

    cluster.put(b"last", bytes(40_000))  # in the next segment
    assert_restarts(cluster, node)
    assert cluster.get(b"last") == bytes(40_000)


def test_repair_before_a_stop_does_not_need_the_backlog_applied(simulate):
    cluster = simulate()
    node = cluster[cluster.followers()[0]]
    slow_down(node, 0.1)
    start_import(cluster, 200).wait(2.0)
    cluster.run_for(0.2)
    last_index = node.status.last_log_index
    assert last_index - node.status.last_applied > 150

    truncate_log(node, None)
    stop(cluster, node)
    node.cut_power()
    cluster.start(node.name)
    assert node.status.last_log_index >= last_index
    cluster.wait_until_equal()


def test_repair_before_a_stop_does_not_need_a_new_snapshot(simulate):
    cluster, node, old = prepare(simulate)
    cluster.put(b"last", VALUE)
    node.state_machine.snapshot = None
    truncate_log(node, old)
    stop(cluster, node)

    assert_restarts(cluster, node)
    assert cluster.get(b"last") == VALUE


def prepare_uncommitted(simulate):
    """Like `prepare`, but n1 is alone, and its log ends with entries that it cannot commit."""
    cluster, node, old = prepare(simulate, 3)
    cluster.transfer(node.name)
    with cluster.client(node.name, timeout_s=0.5) as client:
        client.put(b"committed", VALUE)
        cluster.kill("n2", "n3")
        with pytest.raises(OutcomeUnknownError):
            client.put(b"uncommitted", VALUE)
    assert node.status.last_log_index > node.status.commit_index
    return cluster, node, old


def test_repair_needs_no_majority(simulate):
    cluster, node, old = prepare_uncommitted(simulate)
    last_index = node.status.last_log_index
    truncate_log(node, old)
    stop(cluster, node)

    cluster.start(node.name)
    assert node.status.last_log_index == last_index
    cluster.start("n2")
    assert cluster.get(b"uncommitted") == VALUE


@pytest.mark.parametrize("fault", LOSSES)
def test_node_that_cannot_repair_a_loss_stops_in_time_and_refuses_to_start(simulate, fault):
    cluster, node, old = prepare(simulate)
    cluster.put(b"last", VALUE)
    fault(node, old)
    node.disk.fill()
    stop(cluster, node)

    node.disk.make_room()
    node.cut_power()
    cluster.start(node.name)
    assert isinstance(node.error, CorruptionError)


@pytest.mark.parametrize(
    ("fault", "call", "suffix", "number"),
    [
        (replace_identity, "rename", ".json", errno.EIO),
        (replace_segment, "create", ".log", errno.EACCES),
        (replace_segment, "allocate", ".spare", errno.EIO),
        (replace_segment, "rename", ".log", errno.EACCES),
        (add_segment, "rename", ".unexpected", errno.EACCES),
    ],
)
def test_failed_repair_is_reported_and_retried_with_backoff(simulate, fault, call, suffix, number):
    cluster, node, old = prepare(simulate)
    attempts_s = []

    def fail(name: str, path: Path) -> None:
        if (name, path.suffix) == (call, suffix):
            attempts_s.append(cluster.now_s)
            raise os_error(number)

    node.disk.before_call.append(fail)
    fault(node, old)
    cluster.run_for(20.0)
    assert node.status.damaged_files
    assert any("Cannot repair" in message.text for message in node.logged(events.Message))
    assert 3 <= len(attempts_s) <= 8
    assert_nothing_is_lost(cluster)

    node.disk.before_call.remove(fail)
    wait_for_repair(cluster, node, 35.0)
    assert_restarts(cluster, node)


def test_repair_outlasts_a_failed_snapshot(simulate):
    cluster, node, old = prepare(simulate)

    def fail(call: str, path: Path) -> None:
        if call == "fdatasync" and path.name.startswith("snapshot"):
            raise os_error(errno.EIO)

    node.disk.before_call.append(fail)
    delete_snapshot(node, old)
    cluster.run_for(5.0)
    cluster.put(b"later", VALUE)
    assert node.status.damaged_files

    node.disk.before_call.remove(fail)
    wait_for_repair(cluster, node, 15.0)
    assert_restarts(cluster, node)


def test_repair_follows_soon_after_a_full_disk_has_room(simulate):
    cluster, node, old = prepare(simulate)
    node.disk.fill()
    replace_identity(node, old)
    cluster.run_for(40.0)
    assert sum("Cannot repair" in message.text for message in node.logged(events.Message)) == 1

    node.disk.make_room()
    wait_for_repair(cluster, node, 2.0)


def test_failed_sync_of_the_log_is_fatal_in_a_repair_too(simulate):
    cluster, node, old = prepare(simulate)

    def fail(call: str, path: Path) -> None:
        if call == "fdatasync" and path.suffix == ".spare" and node.disk.files[path].dirty:
            raise os_error(errno.EIO)

    node.disk.before_call.append(fail)
    truncate_log(node, old)
    cluster.run_until(lambda: node.error, "the node to exit", NOTICED_S)
    assert "the state of the disk is now unknown" in str(node.error)


def test_scrub_finds_damage_that_the_page_cache_hides(simulate):
    cluster, node, _ = prepare(simulate)
    paths = [newest(node.disk.files, suffix) for suffix in (".json", ".snap", ".log")]
    for path in paths:
        node.disk.damage[node.disk.files[path]] = FileDamage("decayed", 20)
    cluster.run_for(70.0)
    assert {event.file for event in node.logged(events.FileRepaired)} >= {path.name for path in paths}


def crash_at(cluster, node, crash, calls: int) -> bool:
    """Crash before this disk operation, counted from 0. False if the repair has fewer."""
    counter = itertools.count()

    def count(*_: object) -> None:
        if next(counter) == calls:
            crash(node)

    def has_ended() -> bool:
        return node.node is None or bool(node.logged(events.FileRepaired) and not node.status.damaged_files)

    node.disk.before_call.append(count)
    cluster.run_until(has_ended, "the repair")
    node.disk.before_call.remove(count)
    return node.node is None


CRASHES = [
    *(pytest.param(fault, SimulatedNode.cut_power) for fault in ONE_OF_EACH_REPAIR),
    *(pytest.param(fault, SimulatedNode.kill, marks=pytest.mark.slow) for fault in ONE_OF_EACH_REPAIR),
    *(nightly(fault, SimulatedNode.cut_power) for fault in FAULTS if fault not in ONE_OF_EACH_REPAIR),
]


@pytest.mark.parametrize(("fault", "crash"), CRASHES)
def test_crash_at_each_disk_operation_of_a_repair_loses_no_write(simulate, fault, crash):
    """The only node has no other copy: once it has reported the damage, it has every write or refuses to start."""
    for calls in itertools.count():
        cluster, node, old = prepare(simulate)
        cluster.put(b"last", VALUE)
        fault(node, old)
        has_crashed = crash_at(cluster, node, crash, calls)

        crash(node)
        cluster.start(node.name)
        if node.error:
            assert has_crashed
        elif node.logged(events.FileDamaged):
            assert_nothing_is_lost(cluster)
            assert cluster.get(b"last") == VALUE
        else:
            assert fault in LOSSES
            assert calls < 2, "only creating the marker and syncing its name come before the report"

        cluster.close()
        if not has_crashed:
            break
    assert calls > 0


@pytest.mark.slow
def test_crash_at_each_disk_operation_keeps_uncommitted_entries(simulate):
    """The damage ends with the process, so each state in between must be a whole log."""
    for calls in itertools.count():
        cluster, node, _ = prepare_uncommitted(simulate)
        last_index = node.status.last_log_index
        node.disk.damage[node.disk.files[newest(node.disk.files, ".log")]] = FileDamage("forbidden", 0)
        has_crashed = crash_at(cluster, node, SimulatedNode.cut_power, calls)

        node.cut_power()
        cluster.start(node.name)
        assert node.status.last_log_index == last_index
        cluster.start("n2")
        assert cluster.get(b"committed") == cluster.get(b"uncommitted") == VALUE

        cluster.close()
        if not has_crashed:
            break
    assert calls > 10
