"""All mistakes of a server are found, and servers without a mistake pass."""

import os
import re
import subprocess
import sys

import pytest

from tests.raftlab.servers.running import (
    MISTAKES,
    SERVERS,
    WITHOUT_QUORUM,
    quoted,
    raftlab,
    run_experiment,
    write_server,
)

pytestmark = [pytest.mark.processes, pytest.mark.nightly]

LIMIT_S = 600  # all experiments take about seven minutes
# Redis makes the first one below, and tests/raftlab/servers/test_server_mistakes.py finds the second.
FOUND_ELSEWHERE = {"acknowledges-alone", "never-syncs"}


def assert_passes(folder, experiment):
    code, output = run_experiment(folder, experiment)
    assert code == 0, output


@pytest.mark.parametrize("mistake", [mistake for mistake in MISTAKES if mistake not in FOUND_ELSEWHERE])
def test_mistake_is_found_and_explained(tmp_path, mistake):
    experiment, cause = MISTAKES[mistake]
    write_server(tmp_path, mistake)
    code, output = run_experiment(tmp_path, experiment)
    assert code == 1, output
    assert re.search(cause, output), output


def test_output_of_a_node_that_does_not_start_again_is_shown(tmp_path):
    write_server(tmp_path)
    file = tmp_path / "server.yaml"
    once = "if [ -e started ]; then echo corrupt log; exit 3; fi; touch started"
    file.write_text(
        re.sub("node: (.+)", lambda node: f"node: sh -c '{once}; exec \"$@\"' sh {node[1]}", file.read_text())
    )
    code, output = run_experiment(tmp_path, "follower-down")
    assert code == 1, output
    assert re.search("crashed. It printed: .*corrupt log", output)


@pytest.mark.timeout(LIMIT_S)
def test_good_server_passes_all_experiments(tmp_path):
    """It has no pre-vote and its isolated leader never steps down, so it is the likeliest to fail by mistake."""
    write_server(tmp_path)
    time_limit = f"--time-limit={LIMIT_S}s"  # with the default of seven minutes, the last experiments might not run

    code, output = raftlab(tmp_path, "experiment", "run", "all", "--server=server.yaml", time_limit)

    assert code == 0, output
    assert " 0 not run" in output, output


def test_long_run_prints_the_command_that_repeats_its_faults(tmp_path):
    write_server(tmp_path)
    code, output = raftlab(tmp_path, "experiment", "run", "all", "--server", "server.yaml", "--duration", "8s")
    assert code == 0, output
    repeat = re.search(r"To repeat the same faults: raftlab (.+ --duration 8s)", output)[1]
    code, again = raftlab(tmp_path, *repeat.split())
    assert code == 0, again
    faults = re.compile(r"\d+\.\d s (\w+) (?:n\d(?:, )?)+")  # another node may lead
    assert faults.findall(output) == faults.findall(again) != []


def test_nodes_of_this_project_pass_with_a_client_program(tmp_path):
    """The experiment pauses a follower, kills a follower and the leader, and needs a snapshot."""
    program = quoted(sys.executable, SERVERS / "raft_node.py")
    (tmp_path / "server.yaml").write_text(
        f"node: {program} {{name}} {{listen}} {{client}} {{cluster}}\n"
        f"client: {program} client\n"
        'peer: "{name}/{peer}/{client}"\n'
        "snapshot_writes: 500\n"
    )
    assert_passes(tmp_path, "snapshot-catch-up")


@pytest.fixture
def etcd(tmp_path):
    """The file that describes etcd."""
    raftlab(tmp_path, "server", "new", "--like", "etcd")
    return tmp_path / "server.yaml"


@pytest.mark.etcd
@pytest.mark.parametrize(
    "experiment",
    [
        "concurrent-writes",  # unlike small_raft.py, etcd has compare-and-swap
        "leader-isolated",  # its followers forward requests, so the lab must find the leader in another way
        "snapshot-catch-up",  # it has snapshots
        "power-failure",  # these two fail below, with an unsafe setting
        "follower-isolated",
    ],
)
def test_etcd_passes(tmp_path, etcd, experiment):
    assert_passes(tmp_path, experiment)


@pytest.mark.etcd
def test_missing_syncs_of_etcd_are_found(tmp_path, etcd):
    etcd.write_text(etcd.read_text().replace("etcd --name", "etcd --unsafe-no-fsync --name"))
    code, output = run_experiment(tmp_path, "power-failure")
    assert code == 1, output
    assert "lost-write" in output


@pytest.mark.etcd
def test_stale_reads_of_etcd_are_found(tmp_path, etcd):
    text = etcd.read_text()
    etcd.write_text(text.replace('{key|base64}"}', '{key|base64}", "serializable": true}'))
    assert etcd.read_text() != text
    code, output = run_experiment(tmp_path, "follower-isolated")
    assert code == 1, output
    assert "stale-read" in output


@pytest.mark.databases
def test_isolated_master_of_redis_acknowledges_writes(tmp_path):
    """Its copies are asynchronous. The writes are lost as soon as Sentinel has chosen another master."""
    raftlab(tmp_path, "server", "new", "--like", "redis")
    code, output = run_experiment(tmp_path, "leader-isolated")
    assert code == 1, output
    assert re.search(WITHOUT_QUORUM, output), output


@pytest.mark.go
@pytest.mark.timeout(LIMIT_S)
def test_server_of_a_course_is_tested_with_the_written_client(tmp_path):
    """It keeps nothing on disk, so it survives the loss of one node, but not that of all."""
    raftlab(tmp_path, "server", "new", "--like", "go-rpc")
    for program, source in (("srvraft", SERVERS / "srvraft.go"), ("lab-client", tmp_path / "lab-client.go")):
        command = ["go", "build", "-o", tmp_path / program, source]
        subprocess.run(command, check=True, env={**os.environ, "GO111MODULE": "off"})
    assert_passes(tmp_path, "leader-killed")
    code, output = run_experiment(tmp_path, "power-failure")
    assert code == 1, output
    assert "lost-write" in output
