"""Where each situation begins and ends. test_situations.py has their ordinary examples."""

import pytest

from raftlab.experiments.judging.situations import (
    Election,
    Install,
    Limits,
    Observations,
    find_installs,
    primaries,
    proof,
)
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.plan.targets import Effect, TargetedFault
from tests.raftlab.experiments.operations import NODES, get, put


def fault(action="pause", nodes=("n1",), target="leader", **fields):
    """It acts from 10 s to 20 s."""
    times = {"at_s": 10.0, "end_s": 20.0, "acted_s": (10.0, 20.0)}
    return TargetedFault(Step(action=action, target=target), nodes, **({"unseats": True} | times | fields))


PAUSE = fault()


def shown(name, operations, injected=PAUSE, elections=None, **seen):
    return proof(name, Observations(operations, elections, **seen), [injected])


def test_only_a_backlog_needs_more_time_than_the_hold():
    limits = Limits(hold_s=10.0, backlog_writes=100)
    assert (limits.timeout_s("failover"), limits.timeout_s("backlog")) == (10.0, 14.0)


@pytest.mark.parametrize("injected", [fault(nodes=()), fault(effect=Effect("skipped"))])
def test_fault_that_hit_nothing_reaches_nothing(injected):
    assert shown("write_during_fault", [put("n2", 15)], injected) == ""


@pytest.mark.parametrize(
    ("name", "proven"),
    [("write_during_fault", "2 writes acknowledged"), ("write_after_fault", "1 write acknowledged")],
)
def test_write_belongs_to_the_interval_that_contains_all_of_it(name, proven):
    writes = [put("n2", 9, took_s=2), put("n2", 10), put("n2", 19, took_s=1), put("n2", 19, took_s=2), put("n2", 20)]
    assert (shown(name, writes), shown(name, [])) == (proven, "")


# -- failover ----------------------------------------------------------------------------------------------------------


def test_failover_ends_with_the_first_acknowledgment_of_another_node():
    assert (
        shown("failover", [put("n3", 11, took_s=5), put("n2", 12, took_s=1)]) == "n2 acknowledged a write after 3.0 s"
    )


@pytest.mark.parametrize(
    ("writes", "proven"),
    [
        ([put("", 11, took_s=1), put("", 11, took_s=6), put("", 14, took_s=1)], "n2 acknowledged a write after 5.0 s"),
        ([put("", 12, took_s=1)], "n2 acknowledged a write after 3.0 s"),
        ([put("", 11, took_s=1)], ""),  # the old leader acknowledged it
        ([put("", 9, took_s=6)], ""),  # or may have committed it
    ],
)
def test_failover_needs_a_write_after_the_election(writes, proven):
    assert shown("failover", writes, elections=[Election(1, "n1", 1), Election(13, "n2", 2)]) == proven


def test_deleted_pod_that_never_failed_a_request_was_not_replaced():
    deleted = fault("delete_pod", acted_s=(10.0, 10.0))
    unrelated = [get("n1", 9, result="fail"), get("n3", 11, result="fail")]

    assert not shown("failover", [*unrelated, put("n2", 12)], deleted)


@pytest.mark.parametrize(("back_s", "is_reached"), [(11.5, True), (12.5, False)])
def test_deleted_pod_may_still_respond_just_after_its_first_failure(back_s, is_reached):
    operations = [get("n1", 11, result="fail"), get("n1", back_s), get("n1", 13, result="fail"), put("n2", 14)]
    assert bool(shown("failover", operations, fault("delete_pod", acted_s=(10.0, 10.0)))) == is_reached


@pytest.mark.parametrize(
    ("read", "counts"),
    [
        (get("n1", 20), True),
        (get("", 15, client="probe-n1"), True),
        (get("n1", 19.5, result="unknown"), True),
        (get("n1", 19, result="unknown"), False),  # its client has given up
        (get("n1", 13), False),  # the new leader's write had not finished
        (get("n1", 20.5), False),
        (get("", 15), False),
        (put("n1", 15), False),
    ],
)
def test_old_leader_must_get_a_read_between_the_failover_and_its_return(read, counts):
    reads = [get("n1", 14), read]
    proven = shown("old_leader_read", [put("n2", 12, took_s=1), *reads])
    assert proven == f"n1 received {'2 reads' if counts else '1 read'} after the failover"


def test_old_leader_read_needs_a_failover():
    assert shown("old_leader_read", [get("n1", 15)]) == ""


# -- writes without a quorum -------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("write", "is_reached"),
    [
        (put("n1", 9.5, result="unknown"), True),
        (put("n1", 9, result="unknown"), False),  # its client has given up
        (put("n1", 9.5, took_s=0.5), False),
        (put("n1", 19.5), True),
        (put("n1", 20), False),
        (put("", 15), True),  # the client looks for the leader itself
    ],
)
def test_write_without_a_quorum_must_be_pending_during_the_fault(write, is_reached):
    assert shown("write_without_quorum", [write], fault("partition")) == ("1 write attempted" if is_reached else "")


@pytest.mark.parametrize(
    "injected",
    [
        fault("pause"),  # the other two are a quorum
        fault("partition", target="follower", unseats=False),
        fault("delay", ("n2", "n3"), "majority", stops_majority=True),
        fault("kill", NODES, "all", stops_majority=True),
    ],
)
def test_write_without_a_quorum_needs_a_running_node_that_lacks_one(injected):
    assert shown("write_without_quorum", [put(node, 15) for node in NODES], injected) == ""


# -- disks and snapshots -----------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "injected",
    [fault("kill", unsynced={"n1": 9.0}), fault("power_failure", unsynced={"n1": 9.0}, effect=Effect("unknown"))],
)
def test_rollback_needs_a_confirmed_power_failure(injected):
    assert shown("rollback", [], injected) == ""


@pytest.mark.parametrize(
    ("reads", "stops_majority", "is_reached"),
    [
        ([get("n1", 31, output="a")], True, False),
        ([get("n1", 31, output="a")], False, True),  # the other nodes have kept it
        ([get("n1", 15, output="a")], True, True),
        ([get("n1", 31, output="a"), get("n1", 32, output=None)], True, True),
        ([get("n1", 31, output="a"), get("n1", 32, key="later", output=None)], True, False),
        ([get("n1", 31, output="a"), get("n1", 32, result="fail", output=None)], True, False),
    ],
)
def test_rollback_without_a_sync_counts_unless_reads_find_all_earlier_writes(reads, stops_majority, is_reached):
    injected = fault("power_failure", unsynced={"n1": 0.0}, stops_majority=stops_majority)
    writes = [put("n1", 5, value="a"), put("n1", 25, key="later")]

    assert shown("rollback", [*writes, *reads], injected) == ("n1 lost unsynced data" if is_reached else "")


def test_backlog_counts_only_the_writes_during_the_fault():
    writes = [put("n2", at_s) for at_s in (5, 12, 13, 25)]

    assert shown("backlog", writes, limits=Limits(backlog_writes=2)) == "n1 missed 2 writes"
    assert shown("backlog", writes, limits=Limits(backlog_writes=3)) == ""


@pytest.mark.parametrize(("election", "is_reached"), [((25, "n1"), True), ((25, "n2"), False), ((21, "n1"), False)])
def test_node_with_events_shows_its_snapshot_only_as_the_leader(election, is_reached):
    installs = [Install(21, "n2"), Install(22, "n1")]
    proven = shown("snapshot_catch_up", [get("n1", 30)], elections=[Election(*election, 2)], installs=installs)
    assert bool(proven) == is_reached


@pytest.mark.parametrize(
    ("read", "is_reached"),
    [(get("n1", 23), True), (get("n1", 19), False), (get("n1", 23, result="fail"), False), (put("n1", 23), False)],
)
def test_other_server_shows_its_snapshot_in_a_later_read(read, is_reached):
    proven = shown("snapshot_catch_up", [read], installs=[Install(20, "n1", "installed")])
    assert proven == ("n1 printed `installed`, and then served 1 read" if is_reached else "")


@pytest.mark.parametrize(
    ("injected", "is_install"),
    [
        (fault("lose_disk"), True),
        (fault("kill", ("n2",)), True),
        (fault("kill", at_s=22.0), True),
        (fault("kill"), False),
    ],
)
def test_snapshot_counts_until_the_node_restarts_with_its_own(tmp_path, injected, is_install):
    (output := tmp_path / "n1.out").write_text("1970-01-01T00:00:21.000000Z installed snapshot\n")

    installs = [*find_installs({"n1": output}, "", [injected])]

    assert installs == ([Install(21.0, "n1", "installed snapshot")] if is_install else [])


# -- situations without a fault ----------------------------------------------------------------------------------------


@pytest.mark.parametrize(("at_s", "proven"), [(1.5, "1 pair of writes to one key overlapped"), (2, "")])
def test_concurrent_write_starts_before_the_other_ends(at_s, proven):
    writes = [put("n1", at_s), put("n1", 1.2, key="other"), put("n1", 1, took_s=1)]
    assert shown("concurrent_writes", writes) == proven


@pytest.mark.parametrize(
    ("read", "proven"),
    [
        (get("n1", 3), "1 read of written keys"),
        (get("n1", 2), ""),
        (get("n1", 3, result="fail"), ""),
        (get("n1", 3, key="other"), ""),
    ],
)
def test_read_must_follow_the_first_write_of_its_key(read, proven):
    assert shown("read_after_write", [put("n1", 1, took_s=1), put("n1", 5), read]) == proven


@pytest.mark.parametrize(
    ("read", "is_reached"),
    [
        (get("n2", 2.05), True),
        (get("n2", 2.15), False),
        (get("n2", 2.05, result="unknown"), False),
        (get("n2", 2.05, client="d"), False),
        (get("n2", 2.05, key="other"), False),
    ],
)
def test_read_elsewhere_follows_its_clients_write_at_once(read, is_reached):
    operations = [put("n1", 1, took_s=1), get("n2", 2.01), read]
    proven = shown("read_elsewhere", operations, limits=Limits(warm_up_writes=2))
    assert proven == ("2 reads at another node right after a write" if is_reached else "")


def test_probe_does_not_show_that_clients_choose_nodes():
    reads = [get("", 1.02, client="d"), get("", 1.03, client="d"), get("n2", 9, client="probe-n2")]
    assert shown("read_elsewhere", [put("", 1), *reads]) == "2 reads by another client right after a write"


def test_primary_is_a_node_whose_latest_write_succeeded():
    writes = [put("n1", 32, result="fail"), put("n1", 31), put("n2", 30), put("n3", 29), put("service/db", 31)]
    assert primaries(Observations(writes, None), since_s=30) == ["n2"]
