"""The verdict on a working release in which a member has no container."""

import pytest

from raftlab.verdict import printed_verdict
from raftlab.verdict.explaining.remedy import CHECK, COLLECT
from raftlab.verdict.verdict import missing_evidence
from tests.raftlab.clusters.fake_release import UNSCHEDULABLE, FakeRelease, text_of

DOCKER = """#!/bin/sh
cd "${0%/*}"
echo "$*" >>calls
tar -cf - events.jsonl
"""
UNCHECKED = "raft-2 is unchecked: it has no container, and its journal cannot be read."


@pytest.fixture(params=["scaled away", "unschedulable", "without its image"])
def release(request, tmp_path, kubectl, monkeypatch):
    release = FakeRelease(tmp_path, kubectl)
    release.context = "kind-lab"

    (tmp_path / "docker").write_text(DOCKER)
    (tmp_path / "docker").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    write_journal(release, release.sample.logs["raft-2"])

    release.set_node("raft-2", [], state={"waiting": {"reason": "ErrImagePull"}})
    if request.param == "scaled away":
        del release.pods["raft-2"]
    elif request.param == "unschedulable":
        release.pods["raft-2"]["status"] = UNSCHEDULABLE
    return release


def write_journal(release, lines):
    (release.folder.parent / "events.jsonl").write_text(text_of(lines, stamps=False))


def playbooks(verdict):
    return [remedy.command.partition(" -e ")[0] for remedy in verdict.remedies if "playbook" in remedy.command]


def test_on_kind_only_its_journal_is_read_and_the_release_passes(release, tmp_path):
    verdict = release.verdict()

    assert verdict.ok
    assert verdict.ending.summary.endswith("; raft-2 is not running.")
    assert (tmp_path / "calls").read_text().splitlines() == [
        "cp worker:/var/local-path-provisioner/pvc-1_shop_data-raft-2/data/journal/events.jsonl -"
    ]


def test_violation_in_its_journal_fails(release):
    write_journal(release, [line | {"digest": "f" * 16} for line in release.sample.logs["raft-2"]])

    assert release.verdict().result == "failed"


@pytest.mark.parametrize(("kept", "advice"), [(slice(-1), [COLLECT, CHECK]), (slice(-3, None), [CHECK])])
def test_journal_without_its_end_or_its_beginning_does_not_pass(release, kept, advice):
    write_journal(release, release.sample.logs["raft-2"][kept])

    verdict = release.verdict()

    assert (verdict.result, playbooks(verdict)) == ("inconclusive", advice)


def test_missing_journal_does_not_pass(release, tmp_path):
    (tmp_path / "events.jsonl").unlink()

    assert missing_evidence(release.verdict()) == [("Node logs", UNCHECKED)]


def test_saved_shutdown_does_not_show_that_the_node_never_ran_again(release):
    release.context = "prod"
    release.save_removed("raft-2", release.sample.logs["raft-2"])

    assert missing_evidence(release.verdict())[0][1].endswith("(its pod is gone).")


@pytest.mark.parametrize("release", ["scaled away"], indirect=True)
@pytest.mark.parametrize(("kept", "result"), [(slice(None), "passed"), (slice(-1), "inconclusive")])
def test_pod_on_a_stopped_machine_needs_the_shutdown_in_its_journal(release, kept, result):
    release.add_pod("raft-2", "server", raft=None)  # Kubernetes still says that it runs
    release.statuses["raft-2"] = "error dialing backend: no route to host"
    write_journal(release, release.sample.logs["raft-2"][kept])

    assert release.verdict().result == result


def test_journal_of_an_earlier_data_directory_does_not_count(release):
    release.data_dir = "/elsewhere"

    assert missing_evidence(release.verdict()) == [("Node logs", UNCHECKED)]


def test_elsewhere_the_verdict_first_says_that_the_cluster_works(release, tmp_path, capsys):
    release.context = "prod"

    verdict = release.verdict()
    printed_verdict.show(verdict)

    printed = " ".join(capsys.readouterr().out.split())
    assert printed.startswith("The cluster works.")
    assert printed.index("raft-0 led term 2") < printed.index(UNCHECKED) < printed.index("kubectl")
    assert (verdict.result, playbooks(verdict)) == ("inconclusive", [COLLECT, CHECK])
    assert not (tmp_path / "calls").exists()


def test_outdated_journal_does_not_stand_in_for_a_node_that_responds(tmp_path, kubectl):
    release = FakeRelease(tmp_path, kubectl)
    release.add_pod("raft-2", "server", raft=None)  # `kubectl logs` fails
    release.journals["raft-2"] = text_of(release.sample.logs["raft-2"], stamps=False)

    assert release.verdict().result == "inconclusive"


def test_journal_of_an_earlier_installation_does_not_count(release):
    current = release.sample.logs["raft-2"]
    earlier = [line | {"ts": line["ts"].replace("2026", "2025", 1), "digest": "f" * 16} for line in current]
    write_journal(release, earlier + current)

    assert release.verdict().result == "passed"
