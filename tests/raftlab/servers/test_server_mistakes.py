"""Experiments with a server that is not part of this project: each of its mistakes is found and explained."""

import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

import pytest
import yaml

from raftlab.clusters.linux import namespaces
from tests.raftlab.experiments.verdicts import stall_in_output
from tests.raftlab.servers.running import (
    HTTP,
    MISTAKES,
    SERVERS,
    WITHOUT_QUORUM,
    quoted,
    raftlab,
    run_experiment,
    write_server,
)
from tests.support.waiting import wait_until

pytestmark = pytest.mark.processes


SHORT = """
name: short
lesson: An isolated leader commits nothing.
steps: [{action: partition, duration: 3s}]
expect: {lost_writes: 0}
"""


def assert_passes(folder, experiment):
    code, output = run_experiment(folder, experiment)
    assert code == 0, output
    return output


@pytest.mark.nightly
def test_check_starts_a_server_and_reads_a_value_back(tmp_path):
    write_server(tmp_path)
    code, output = raftlab(tmp_path, "server", "check")
    assert code == 0, output
    assert re.search(
        r"(n\d) acknowledged a write ✓ \1 returned all values ✓ n\d and n\d "
        r"referred the client to another node: status 421",
        output,
    )
    assert re.search(r"✓ failover: n\d was killed, and n\d acknowledged a write", output)
    assert "✓ the values survived killing and restarting all nodes" in output


@pytest.mark.nightly
def test_server_that_keeps_nothing_on_disk_can_say_so(tmp_path):
    write_server(tmp_path, "forgets")
    code, output = raftlab(tmp_path, "server", "check")
    assert code == 1, output
    assert re.search("FAILED lost-write: .* in_memory: true", output)
    with (tmp_path / "server.yaml").open("a") as file:
        file.write("in_memory: true\n")
    code, output = run_experiment(tmp_path, "rolling-restart")
    assert code == 2
    assert "The server keeps nothing on disk, so it may lose its data once a majority" in output


@pytest.mark.nightly
def test_errors_with_status_200_are_named_and_then_tolerated(tmp_path):
    """A correct server must not be accused because server.yaml does not say what its answers mean."""
    write_server(tmp_path, "status-200")
    file = tmp_path / "server.yaml"
    file.write_text(file.read_text().replace("  not_done: [421]\n", "").replace('{key}"}', '{key}", read: value}'))
    code, output = run_experiment(tmp_path, "leader-killed")
    assert code == 1
    assert (
        "Add to `put`: done: ok. If it means that the write was definitely not executed, add to `client`: not_done:"
        in output
    )
    # Also for reads: a leader that steps down responds to them with an error.
    text = (
        file.read_text().replace('"{value}"}', '"{value}", done: ok}').replace("read: value", "read: value, done: ok")
    )
    file.write_text(text + "  not_done: [not leader]\n")
    assert_passes(tmp_path, "leader-killed")


def test_mistake_is_found_and_explained(tmp_path):
    """tests/raftlab/servers/test_servers.py has the other mistakes."""
    experiment, cause = MISTAKES["never-syncs"]
    write_server(tmp_path, "never-syncs")
    code, output = run_experiment(tmp_path, experiment)
    assert code == 1, output
    assert cause in output


@pytest.mark.nightly
def test_partition_that_nodes_go_past_proves_nothing(tmp_path):
    """They tell each other their real addresses, as those of NATS do without a setting."""
    write_server(tmp_path, "tells-address", "network: proxy")
    (tmp_path / "short.yaml").write_text(SHORT)
    code, output = run_experiment(tmp_path, "short.yaml")
    assert code == 1, output
    assert re.search(
        r"inconclusive faults partition: .* n\d is connected to n\d at \S+ bypassing the lab's proxy", output
    )
    assert "Configure them to advertise {advertise} instead" in output
    assert "INCONCLUSIVE" in output


@pytest.mark.nightly
@pytest.mark.namespaces
def test_nodes_that_advertise_their_real_addresses_are_partitioned_in_namespaces(tmp_path):
    write_server(tmp_path, "tells-address")
    assert "Network: a namespace for each node" in assert_passes(tmp_path, "leader-isolated")


@pytest.mark.nightly
@pytest.mark.namespaces
def test_server_that_needs_a_service_on_the_host_gets_the_proxy(tmp_path, monkeypatch):
    """Nothing in its files shows that."""
    write_server(tmp_path)
    (tmp_path / "start.sh").write_text(': > "/dev/tcp/$SERVICE" && exec "$@"\n')
    file = tmp_path / "server.yaml"
    file.write_text(file.read_text().replace("node: ", "node: bash ./start.sh "))
    with socket.create_server(("127.0.0.1", 0)) as service:
        monkeypatch.setenv("SERVICE", "{}/{}".format(*service.getsockname()))
        assert "Network: the lab's proxy, because the nodes failed" in assert_passes(tmp_path, "leader-isolated")


def write_leaderless(folder, lag_s=0, more=""):
    node = quoted(sys.executable, SERVERS / "leaderless.py")
    (folder / "server.yaml").write_text(f"node: {node} {{listen}} {lag_s} {{others}}{HTTP}{more}")


@pytest.mark.nightly
def test_server_without_a_leader_is_asked_to_say_so(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    write_leaderless(tmp_path)
    code, output = raftlab(tmp_path, "server", "check")
    assert code == 0, output
    assert re.search(r"! Experiments that need a failover .* add `lacks: \[leader\]`", output)
    _, output = run_experiment(tmp_path, "leader-killed")
    assert "A fault may have missed its target" in output
    assert "no effect" not in output
    write_leaderless(tmp_path, more="lacks: [leader]")
    assert "because the server has no leader" in assert_passes(tmp_path, "leader-killed")


@pytest.mark.nightly
def test_replica_that_lags_for_milliseconds_is_found(tmp_path):
    write_leaderless(tmp_path, lag_s=0.005)
    code, output = run_experiment(tmp_path, "concurrent-writes")
    assert code == 1, output
    assert "stale-read" in output
    assert "at another node right after a write" in output


def test_check_shows_why_a_node_aborted_and_keeps_its_output(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    (tmp_path / "node.sh").write_text("seq 50; echo '[ERROR] two addresses'; seq 50; exit 134")
    (tmp_path / "server.yaml").write_text(f"node: sh node.sh {{peers}}{HTTP}")
    code, output = raftlab(tmp_path, "server", "check")
    assert code == 1, output
    assert "8 … [ERROR] two addresses … 43" in output
    assert len(Path(re.search(r"Full output: (.+\.out)", output)[1]).read_text(encoding="utf-8").splitlines()) == 101


@pytest.mark.nightly
def test_workflow_shows_the_cause_on_the_page_of_the_run(tmp_path):
    """Each step that runs a command, except for the set-up, and with one experiment instead of all."""
    repository = tmp_path / "repository"
    (repository / ".git").mkdir(parents=True)
    experiment, _ = MISTAKES["acknowledges-alone"]
    write_server(repository, "acknowledges-alone")
    code, output = raftlab(repository, "server", "new", "--workflow")
    assert code == 0, output
    workflow = yaml.safe_load((repository / ".github" / "workflows" / "raft.yml").read_text())
    _allow_namespaces, install, test, show = (
        step["run"] for step in workflow["jobs"]["experiments"]["steps"] if "run" in step
    )
    assert install.startswith("pip install ")
    assert "raftlab experiment run all --server server.yaml" in test
    page = tmp_path / "page.md"
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    environment = {**os.environ, "PATH": path, "GITHUB_STEP_SUMMARY": str(page)}
    commands = ["bash", "-e", "-c", test.replace(" all ", f" {experiment} ")], [sys.executable, "-c", show]
    assert [subprocess.run(command, cwd=repository, env=environment).returncode for command in commands] == [0, 1]
    assert re.search("is lost|without a quorum", page.read_text())  # a loss is more serious, and comes first


@pytest.mark.nightly
def test_bug_report_repeats_the_failure_elsewhere(tmp_path):
    """In another folder with another home, and only the zip file."""
    write_server(tmp_path, "acknowledges-alone")
    server = tmp_path / "server.yaml"
    server.write_text(server.read_text().replace("node: ", "node: API_TOKEN=sw0rdfish ", 1))
    (tmp_path / "short.yaml").write_text(SHORT.replace("3s", "5s"))  # longer than a stall of the leader or the clients
    code, output = run_experiment(tmp_path, "short.yaml")
    assert code == 1, output
    command = re.search(r"To write a bug report: raftlab (experiment bug-report \S+)", output)[1].split()
    code, output = raftlab(tmp_path, *command, "--time-limit", "1s")  # one run each
    assert code == 0, output
    assert "in 1 of 1 run" in output, output
    (issue,) = tmp_path.glob("artifacts/experiments/*/bug-report/issue.md")
    text = issue.read_text()
    assert "A write is acknowledged without a quorum: in 1 of 1 run" in text  # a loss also needs an election
    assert "`status 200`" in text
    assert re.search(r"Test harness during this run: .*(switch|proxy) \d", text)
    assert str(tmp_path) not in text
    elsewhere = tmp_path / "elsewhere"
    shutil.unpack_archive(issue.parent.with_suffix(".zip"), elsewhere)
    assert [file for file in elsewhere.rglob("*.*") if b"sw0rdfish" in file.read_bytes()] == []
    shutil.rmtree(tmp_path / "artifacts")
    installed = elsewhere / "bug-report" / ".venv"
    installed.mkdir()
    (installed / "bin").symlink_to(Path(sys.executable).parent)  # otherwise, it would install the wheel
    (installed / "complete").touch()
    done = subprocess.run(
        ["sh", "bug-report/repeat.sh"],
        cwd=elsewhere,
        env={"HOME": str(elsewhere), "PATH": "/usr/bin:/bin"},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 1, done.stderr
    assert re.search(WITHOUT_QUORUM, " ".join(done.stdout.split()))


def test_good_server_passes(tmp_path):
    write_server(tmp_path)
    output = assert_passes(tmp_path, "power-failure")
    assert re.search(r"power_failure ended: n\d", output)  # first those that lost unsynced data


@pytest.mark.nightly
def test_lab_that_stands_still_is_named_first(tmp_path):
    """Its three processes stop for longer than the fault lasts."""
    write_server(tmp_path)
    (tmp_path / "short.yaml").write_text(SHORT.replace("3s", "2s"))
    command = [sys.executable, "-m", "raftlab", "experiment", "run", "short.yaml", "--server", "server.yaml"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, text=True) as lab:
        assert lab.stdout is not None
        while " partition n" not in (line := lab.stdout.readline()):
            assert line or lab.poll() is None
        parts = Path(f"/proc/{lab.pid}/task/{lab.pid}/children").read_text(encoding="utf-8").split()
        for name, pause_s in ((signal.SIGSTOP, 2.5), (signal.SIGCONT, 0)):
            for part in parts:
                os.kill(int(part), name)
            time.sleep(pause_s)
        output = " ".join(lab.stdout.read().split())
    first = re.search(r"(?:passed|failed|inconclusive) .*?\)", output)[0]
    late_s = {part: float(time_s) for part, time_s in re.findall(r"(\w+) ([\d.]+) s", first)}
    assert first.startswith("inconclusive lab too slow"), output
    assert stall_in_output(output), "the other tests would repeat this run"
    assert [part for part, time_s in late_s.items() if time_s > 2] == [*late_s]
    assert len(late_s) == 3
    assert "INCONCLUSIVE short" in output


def test_impossible_experiment_is_rejected_before_the_start(tmp_path):
    write_server(tmp_path)
    code, output = run_experiment(tmp_path, "full-disk")
    assert code == 2
    assert re.search(
        r"full-disk.yaml:6: full_disk is not supported with --server. Available with --server: .*leader-", output
    )
    assert not (tmp_path / "artifacts").exists()


def test_killed_lab_leaves_no_process(tmp_path):
    """Also not one that the server has started in a session of its own."""
    write_server(tmp_path)
    text = (tmp_path / "server.yaml").read_text()
    (tmp_path / "start.sh").write_text('setsid sleep 600 &\nexec "$@"\n')
    (tmp_path / "server.yaml").write_text(text.replace("node: ", "node: sh ./start.sh "))
    command = [sys.executable, "-m", "raftlab", "experiment", "run", "leader-paused", "--server", "server.yaml"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, text=True, start_new_session=True) as lab:
        assert lab.stdout is not None
        while " pause n" not in (line := lab.stdout.readline()):
            assert line or lab.poll() is None
        processes = started_in(tmp_path)
        assert len(processes) >= 6, "three nodes, and what they have started"
        created = user_namespaces(processes) - user_namespaces(["self"])
        assert created or namespaces.problem()
        os.killpg(lab.pid, signal.SIGKILL)
    wait_until(lambda: not created & user_namespaces(Path("/proc").glob("[0-9]*")), "the namespaces to vanish")
    wait_until(lambda: not started_in(tmp_path), "all processes of the server to end")
    wait_until(lambda: not list(tmp_path.glob("artifacts/experiments/servers/*/data")), "their data to be deleted")


def user_namespaces(processes):
    """Those of the processes that are still running: a zombie has no working directory."""
    found = set()
    for process in processes:
        with suppress(OSError):
            Path("/proc", process, "cwd").readlink()
            found.add(Path("/proc", process, "ns/user").readlink())
    return found


def started_in(folder):
    """The processes whose working directory is in the folder."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        try:
            place = (process / "cwd").readlink()
        except OSError:
            continue
        if "data" in place.parts and place.is_relative_to(folder):
            found.append(process.name)
    return found
