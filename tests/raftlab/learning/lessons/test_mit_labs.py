"""The scenarios of the MIT 6.5840 labs, with the Raft of this project. For students, they are lessons."""

from types import SimpleNamespace

import pytest

from raftlab.learning.lessons.cluster import LessonCluster
from raftlab.learning.lessons.explain import scenario_of
from raftlab.learning.lessons.grade import LESSONS
from tests.support.sampling import sweep

FIRST_ELECTION_MESSAGES_MAX = 30
NAMES = """
    InitialElection ReElection ManyElections RPCBytes FailNoAgree ConcurrentStarts Backup Count
    Persist1 Persist3 Figure8 UnreliableAgree SnapshotBasic SnapshotInstall SnapshotAllCrash SnapshotInit
"""
SCENARIOS = {scenario.name: scenario for lesson in LESSONS for scenario in map(scenario_of, lesson.functions)}


@pytest.mark.parametrize("seed", sweep(range(3), 0))
@pytest.mark.parametrize("name", NAMES.split())
def test_mit_scenario(name, seed):
    SCENARIOS[name].run(SimpleNamespace(cluster=lambda servers, **options: LessonCluster(servers, seed, **options)))


def test_first_election_needs_few_messages():
    """From empty disks, with requests and replies."""
    for seed in range(20):
        cluster = LessonCluster(3, seed=seed, established=False)
        cluster.leader()
        assert 1 <= cluster.messages() <= FIRST_ELECTION_MESSAGES_MAX
