"""Data of released versions opens whole: each value, each session, whichever node leads."""

import csv
import json
import re
import shlex
import shutil
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from raft_zmq.cli.ctl import raftctl
from raft_zmq.client import config
from raft_zmq.client.client import RaftClient
from raft_zmq.local import cluster as local
from raft_zmq.wire.commands import ReleaseLock, decode_client_command
from raftlab.classroom.mark_table import MarkTable, columns
from raftlab.clusters.log_command.sources import read_folder
from raftlab.learning.lessons.grade import LESSONS, examine, run_all
from raftlab.learning.lessons.marks import marks_of, total
from raftlab.learning.runtime.load import load
from tests.raftlab.servers.running import raftlab
from tests.released import CLUSTERS, becomes_leader, check_revisions, different_keys, extract, from_commit, unpack
from tests.support.sampling import nightly, slow, sweep
from tests.support.waiting import wait_until

pytestmark = pytest.mark.processes


FORMATS = ("0.1.0-1-cluster", "0.2.0-1-cluster", "0.3.0-1-cluster", "0.13.0-cluster")  # the oldest of each
LAST_RELEASE = (f"{from_commit.VERSION}-cluster", f"{from_commit.VERSION}-cluster/restored")
WITH_CHANGES = CLUSTERS[CLUSTERS.index("0.3.0-2-cluster") :]  # earlier snapshots keep no changes for watches


def at_its_level(cluster: str):
    if cluster in FORMATS:
        return cluster
    return slow(cluster) if cluster in LAST_RELEASE else nightly(cluster)


@pytest.fixture
def folder(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Path]:
    """The folder of a cluster that this version has started."""
    found = unpack(request.param, tmp_path)
    local.up(found)
    yield found
    local.down(found)


@pytest.mark.parametrize("folder", [at_its_level(name) for name in CLUSTERS], indirect=True)
@pytest.mark.smoke
def test_released_data_opens_whole(folder):
    with RaftClient(config.load(folder / "client.yaml"), timeout_s=30) as client:
        for leader in client.status().voters:
            wait_until(lambda name=leader: becomes_leader(client, name), f"{leader} leads")
            check_whole(client, folder)

        assert CliRunner().invoke(raftctl, [f"--config={folder / 'client.yaml'}", "finalize"]).exit_code == 0
        revision = client.put(b"later", b"")
        infos = check_revisions(client)

        assert infos.pop(b"later")[:2] == (revision, revision)
        assert {info[:3] for info in infos.values()} == {(1, 1, 0)}, "whichever snapshot a node has started from"
        check_whole(client, folder)


@pytest.mark.parametrize("folder", sweep(WITH_CHANGES, WITH_CHANGES[0], LAST_RELEASE[0]), indirect=True)
def test_released_watch_resumes_and_tokens_grow(folder):
    stored = json.loads((folder / "locks.json").read_text())
    with RaftClient(config.load(folder / "client.yaml"), timeout_s=30) as client:
        watch = client.watch(b"tx/", after=stored["watch"]["after"])
        for wanted, change in zip(stored["watch"]["changes"], watch, strict=False):
            assert [change.revision, change.key.decode(), change.value.decode()] == wanted
        with client.lock(b"released") as lock:
            assert lock.token > stored["released_token"]


@pytest.mark.parametrize("folder", [slow("0.13.0-cluster"), nightly("0.13.0-cluster/restored")], indirect=True)
def test_released_keys_end_with_their_locks_and_a_revocation_stays(folder):
    with RaftClient(config.load(folder / "client.yaml"), timeout_s=30) as client:
        assert list(client.get_prefix(b"workers/")) == [b"workers/1", b"workers/3"]
        for stored in json.loads((folder / "locks.json").read_text())["claims"]:
            claim = decode_client_command(bytes.fromhex(stored["cmd"]))
            client.send_command(msgspec.msgpack.encode(ReleaseLock(claim.name, claim.owner)))

        assert client.get_prefix(b"workers/") == {}
        assert "leaked" in client.status().revoked.recorded


@pytest.mark.parametrize("folder", ["0.1.0-2-rejected-append"], indirect=True)
def test_append_that_a_release_rejected_stays_rejected(folder):
    """The log has the entry, so a replay without that release's limit would double the value."""
    with RaftClient(config.load(folder / "client.yaml"), timeout_s=30) as client:
        assert different_keys(client, folder) == []


def check_whole(client: RaftClient, folder: Path) -> None:
    session = json.loads((folder / "session.json").read_text())
    for each in (session, *session.get("more", ())):
        assert client.send_command(bytes.fromhex(each["cmd"])) == each.get("output"), "the old response"
    if (locks := folder / "locks.json").exists():
        for claim in json.loads(locks.read_text())["claims"]:
            assert client.send_command(bytes.fromhex(claim["cmd"])) == claim["token"]
    assert different_keys(client, folder) == [], f"with the leader {client.status().node_id}"
    assert client.get(b"deleted/0") is None


@pytest.mark.parametrize(
    ("archive", "contents"),
    [
        ("0.2.0-1-files", "310 keys and 4 client sessions, up to entry 389"),
        ("0.3.0-1-files", "312 keys and 5 client sessions, up to entry 395"),
        ("0.3.0-2-files", "client sessions, up to entry 374"),
        ("0.13.0-cluster", "311 keys"),
    ],
)
@pytest.mark.smoke
def test_released_backup_is_restored(tmp_path, archive, contents):
    files, folder = extract(archive, tmp_path), tmp_path / "cluster"
    backup = str(files / "monday.backup")
    assert contents in CliRunner().invoke(raftctl, ["backup", "check", backup]).output
    try:
        done = CliRunner().invoke(raftctl, ["local", "up", "--nodes=1", f"--dir={folder}", f"--restore={backup}"])
        assert done.exit_code == 0, done
        with RaftClient(config.load(folder / "client.yaml"), timeout_s=30) as client:
            check_whole(client, files)
            assert {info[:3] for info in check_revisions(client).values()} == {(1, 1, 0)}
    finally:
        local.down(folder)


@pytest.mark.parametrize("folder", [nightly("0.3.0-2-cluster/restored"), nightly(LAST_RELEASE[1])], indirect=True)
def test_backup_of_a_restored_cluster_is_restored(folder, tmp_path):
    """Its indexes come from the clock, so a restore compares them with the current time."""
    backup, again = tmp_path / "backup", tmp_path / "again"
    assert CliRunner().invoke(raftctl, [f"--config={folder / 'client.yaml'}", "backup", str(backup)]).exit_code == 0
    try:
        done = CliRunner().invoke(raftctl, ["local", "up", "--nodes=1", f"--dir={again}", f"--restore={backup}"])
        assert done.exit_code == 0, done.output
        with RaftClient(config.load(again / "client.yaml"), timeout_s=30) as client:
            check_whole(client, folder)
    finally:
        local.down(again)


@pytest.mark.parametrize("folder", ["0.1.0-1-large-values"], indirect=True)
@pytest.mark.nightly
def test_new_disk_gets_large_values(folder):
    """First in messages with one entry each, and then in a snapshot."""
    with RaftClient(config.load(folder / "client.yaml"), timeout_s=30) as client:
        for node_id in ("n2", "n3"):
            local.kill(folder, node_id)
            shutil.rmtree(folder / node_id)
            local.start(folder, node_id)
            wait_until(lambda name=node_id: becomes_leader(client, name), f"{node_id} has caught up")
            assert different_keys(client, folder) == []
            for name in ("n1", node_id):  # each of them may lead in the next round
                client.snapshot(client.address_of(name))
    assert '"snapshot_installed"' not in (folder / "n2.log").read_text()
    assert '"snapshot_installed"' in (folder / "n3.log").read_text()


def test_released_run_is_shown(tmp_path):
    run = extract("0.2.0-1-run", tmp_path)
    code, verdict = raftlab(run, "verify", ".")
    facts = ("3 nodes, 4 process runs", "2 leaders", "4151 acknowledged", "8344 operations by 73 clients", "16 of 16")
    assert (code, [fact for fact in facts if fact not in verdict]) == (0, []), verdict
    assert raftlab(run, "report", ".")[0] == 0
    assert "raft-0 was killed at" in (run / "report.html").read_text(encoding="utf-8")
    events = read_folder(run)
    assert [event["node"] for event in events if event["event"] == "became_leader"] == ["raft-0", "raft-1"]


@pytest.mark.parametrize("archive", sweep(["0.2.0-1-files", "0.3.0-2-files"], "0.2.0-1-files"))
def test_released_experiment_and_server_run(tmp_path, archive):
    files = extract(archive, tmp_path)
    for arguments in (("experiment", "run", "experiment.yaml"), ("server", "check", "server/server.yaml")):
        code, output = raftlab(files, *arguments)
        assert code == 0, output


def test_released_marks_keep_their_corrections(tmp_path):
    files = extract("0.2.0-1-files", tmp_path)

    code, output = raftlab(files, "grade", "submissions", "--table=marks.csv", "--secret=any text", "--lesson=1")

    assert (code, "The scale has changed" in output) == (0, True), output
    # The teacher gave the second team 2 of 83 points, and lesson 1 has 16.
    for table, points in (("marks-earlier.csv", ("83", "2")), ("marks.csv", ("16", "0.39"))):
        rows = csv.DictReader((files / table).read_text(encoding="utf-8-sig").splitlines())
        assert [(row["submission"], row["points"], row["remark"]) for row in rows] == [
            ("team-1.py", points[0], "Clear code, very good"),
            ("team-2.py", points[1], 'ñ; not "finished", extended'),
        ]


@pytest.mark.nightly
def test_released_solution_loses_only_the_point_for_its_stall(tmp_path):
    """It copies that release's example, which counts a late reply from a removed server."""
    raft = load(extract("0.2.0-1-files", tmp_path) / "submissions" / "team-1.py")

    results = list(run_all(partial(examine, raft), LESSONS))

    assert [result.scenario for result in results if result.failure] == ["ReturningServer"]
    assert total(marks_of(results, LESSONS)) == (82, 83)


@pytest.mark.nightly
def test_released_course_file_and_marks_are_read(tmp_path):
    files = extract("0.3.0-2-files", tmp_path)

    def corrections():
        rows = list(csv.DictReader((files / "marks.csv").read_text(encoding="utf-8-sig").splitlines()))
        return [row["remark"] for row in rows], rows[1]["points"]

    before = corrections()
    options = ("--course=course/raft-course.yaml", "--secret=any", "--table=marks.csv")
    code, output = raftlab(files, "grade", "submissions", *options)
    assert (code, corrections()) == (0, before), output


@pytest.mark.parametrize("table", sweep(["marks.csv", "marks.xlsx"], "marks.csv"))
def test_table_of_the_last_release_keeps_every_override(tmp_path, table):
    """The submissions of Ben and Cem never ran, and got 0. The teacher has changed all grades but Cem's."""
    files = extract("0.12.0-files", tmp_path)

    code, output = raftlab(files, "grade", "submissions", "--course=course/raft-course.yaml", f"--table={table}")

    assert code == 0, output
    assert [(row["points"], row["remark"]) for row in MarkTable(files / table, columns(LESSONS), "").rows] == [
        ("4.5", "appeal"),
        ("7", "ran it myself"),
        ("", ""),
        ("0", "copied"),
    ]


def test_released_course_is_graded(tmp_path):
    """The commands are those of its workflow and of its file for Gradescope, for one scenario."""
    course = extract("0.2.0-1-files", tmp_path) / "course"
    code, output = raftlab(course, "grade", "my_raft.py", "--only", "NewerTerm")
    assert (code, "expected 5" in output) == (1, True), output
    script = (course / "gradescope" / "run_autograder").read_text(encoding="utf-8")
    arguments = shlex.split(re.search("bin/raftlab (.*)", script)[1].replace("/autograder/submission", "."))
    assert raftlab(course, *arguments, "--only", "NewerTerm")[0] == 0
    assert "expected 5" in (course / "results.json").read_text(encoding="utf-8")
