"""Collect the evidence about local nodes that have exited."""

import pytest
from msgspec.structs import replace

from raft_zmq.local import folder
from raftlab.clusters.evidence.local import collect_local
from raftlab.verdict.command import check_folder
from raftlab.verdict.parsers.evidence_file import read_manifest, write_manifest
from tests.raftlab.clusters.fake_release import FakeRelease
from tests.raftlab.verdict.verify_samples import MEMBERS


@pytest.fixture
def collected(tmp_path, kubectl):
    def collect(*killed):
        release = FakeRelease(tmp_path, kubectl)
        for node in killed:
            release.sample.logs[node].pop()

        nodes = tmp_path / "the nodes"
        folder.create(nodes, MEMBERS)
        release.sample.write(nodes)
        (nodes / "history.jsonl").write_text(release.history)
        collect_local(nodes, release.folder)
        return release.folder

    return collect


def test_nodes_that_were_shut_down_pass_only_with_the_clients_log(collected):
    run = collected()
    _, verdict = check_folder(run)
    assert (verdict.result, verdict.ending.state) == ("passed", "stopped")

    (run / "client.log").unlink()
    assert check_folder(run)[1].result == "inconclusive"


def test_nodes_that_were_killed_together_are_down_although_no_line_says_so(collected, tmp_path):
    _, verdict = check_folder(collected(*MEMBERS))

    assert (verdict.result, verdict.ending.state) == ("inconclusive", "down")
    assert verdict.remedies[0].command == f"raftctl local start --dir '{tmp_path}/the nodes' raft-0"


def test_logs_are_saved_but_do_not_pass_if_the_list_of_nodes_is_damaged(collected, tmp_path):
    run = collected()
    (tmp_path / "the nodes/cluster.yaml").write_text("nodes: [")
    collect_local(tmp_path / "the nodes", run)

    _, verdict = check_folder(run)

    assert (verdict.result, len(verdict.coverage.nodes)) == ("inconclusive", 3)
    assert "cluster.yaml" in verdict.checks[0].missing[0]


@pytest.mark.parametrize("path", ["cluster/init.log", ".DS_Store"])
def test_listed_file_that_no_check_reads_may_be_missing(collected, path):
    run = collected()
    manifest = read_manifest(run)
    unread = replace(manifest.files[0], path=path, role="other")
    write_manifest(run, replace(manifest, files=(*manifest.files, unread)))

    assert check_folder(run)[1].ok


@pytest.mark.parametrize("path", ["faults/.DS_Store", "._raft-0.log"])
def test_hidden_files_are_not_collected(collected, tmp_path, path):
    run = collected()
    nodes = tmp_path / "the nodes"
    (nodes / "faults").mkdir()
    (nodes / path).write_text("metadata")

    collect_local(nodes, run)

    assert not list(run.glob(".*"))
