"""Each alert in chart/files/alerts.yaml fires during its fault and resolves after the repair.

`promtool` evaluates the rules on the metrics of simulated nodes. Each scrape counts as one minute.
"""

import bisect
import re
import subprocess
from collections import defaultdict
from pathlib import Path

import pytest
import yaml

from raft_zmq.mailbox import Mailbox
from raftlab.simulation.core.trace import BEGIN_S
from raftlab.simulation.nodes.host import SimulatedHost
from raftlab.simulation.nodes.workloads import Writes
from tests import ROOT

RULES = (ROOT / "chart" / "files" / "alerts.yaml").read_text()
BACKUP_MINUTES_MAX = 30  # instead of eight days
BACKUP_TIME = "raft_backup_timestamp_seconds"


class Monitor:
    """Records scrapes, and the alerts that must be firing after them."""

    def __init__(self, cluster, pages):
        self._cluster, self._pages = cluster, pages
        self._scraped_s = []
        self._samples = defaultdict(dict)  # by series and minute
        self._checks = []

    def expect(self, *alerts, minutes=7, scrape_s=0.05):
        """Let the nodes notice the change, and scrape them. Exactly these alerts must then be firing."""
        self._cluster.run_for(1.2)
        for _ in range(minutes):
            self._cluster.run_for(scrape_s)
            self._scrape()
        samples = [{"labels": f'{{alertname="{alert}"}}', "value": 1} for alert in alerts]
        query = 'group by (alertname) (ALERTS{alertstate="firing"})'
        self._checks.append({"expr": query, "eval_time": f"{len(self._scraped_s) - 1}m", "exp_samples": samples})

    def _scrape(self):
        minute = len(self._scraped_s)
        self._scraped_s.append(BEGIN_S + self._cluster.now_s)
        for node in self._cluster:
            page = f"up 1\n{self._pages[node.host]().decode()}" if node.is_up else "up 0"
            for name, labels, value in re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", page, re.MULTILINE):
                if f"{name}{{" in RULES:
                    found = 60 * bisect.bisect(self._scraped_s, float(value)) if name == BACKUP_TIME else value
                    self._samples[f'{name}{{job="raft",instance="{node.name}",{labels}}}'][minute] = str(found)

    def check(self, folder):
        assert "> 8 * 86400" in RULES
        (folder / "rules.yaml").write_text(RULES.replace("> 8 * 86400", f"> {60 * BACKUP_MINUTES_MAX}"))
        series = [
            {"series": name, "values": " ".join(values.get(minute, "stale") for minute in range(len(self._scraped_s)))}
            for name, values in self._samples.items()
        ]
        test = {"interval": "1m", "input_series": series, "promql_expr_test": self._checks}
        (folder / "test.yaml").write_text(yaml.safe_dump({"rule_files": ["rules.yaml"], "tests": [test]}))
        command = ["promtool", "test", "rules", "test.yaml"]
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr


@pytest.fixture
def pages(monkeypatch):
    """The function that renders GET /metrics, by host. The test calls it while the node's loop is waiting."""
    found = {}

    def serve_pages(host, _settings, _status, metrics, _reports):
        found[host] = metrics
        return lambda: None

    monkeypatch.setattr(SimulatedHost, "serve_pages", serve_pages)
    monkeypatch.setattr(Mailbox, "call", lambda _, function: function())
    return found


@pytest.mark.prometheus
def test_every_alert_follows_its_fault(pages, simulate, tmp_path):
    cluster = simulate(fault_injection=True)
    monitor = Monitor(cluster, pages)
    monitor.expect()

    one, other = cluster.followers()
    cluster.kill(one)
    monitor.expect("RaftVoterMissing", "RaftNoFailureTolerated")
    cluster.kill(other)
    monitor.expect("RaftNoLeader")
    cluster.start(one, other)
    monitor.expect()

    follower = cluster.followers()[0]
    cluster.succeed("fault", follower, "partition")
    monitor.expect("RaftVoterMissing", "RaftNoFailureTolerated", "RaftNodeBehind")
    cluster.succeed("fault", follower, "clear")
    monitor.expect()

    cluster[follower].disk.extra_sync_s = 0.15
    cluster.start_workload(Writes(clients=1, value_bytes=1, pause_s=0.1))
    monitor.expect("RaftSlowDisk", minutes=9, scrape_s=0.2)
    cluster[follower].disk.extra_sync_s = 0.0
    cluster.stop_workloads()
    monitor.expect()

    cluster.set_bandwidth(follower, 512 << 10)
    for _ in range(64):  # 16 s on that link
        cluster.put(b"key", bytes(128 << 10))
    cluster.run_until(lambda: cluster[cluster.leader()].status.lagging)
    monitor.expect("RaftFollowerLagging", "RaftNoFailureTolerated", minutes=4)
    cluster.set_bandwidth(follower, None)
    monitor.expect()

    for _ in range(6):
        cluster.transfer(cluster.followers()[0])
    monitor.expect("RaftFrequentElections", minutes=1)
    monitor.expect(minutes=11)

    cluster.succeed("backup", str(tmp_path / "data.backup"))
    monitor.expect(minutes=BACKUP_MINUTES_MAX, scrape_s=0.0)
    monitor.expect("RaftBackupTooOld")
    cluster.succeed("backup", str(tmp_path / "data.backup"))
    monitor.expect(minutes=1)

    failing = cluster[cluster.followers()[0]]
    failing.state_machine.snapshot = lambda: 1 / 0
    applied = failing.status.last_applied
    cluster.put(b"key", b"")
    cluster.run_until(lambda: failing.status.last_applied > applied)  # otherwise, its last snapshot is current
    assert cluster.raftctl("snapshot", failing.name).exit_code
    monitor.expect("RaftSnapshotFailing")
    del failing.state_machine.snapshot
    cluster.succeed("snapshot", failing.name)
    monitor.expect(minutes=1)

    damaged = cluster[cluster.followers()[0]]
    damaged.disk.fill()
    del damaged.disk.files[Path(damaged.settings["data_dir"], "identity.json")]
    cluster.run_until(lambda: damaged.status.damaged_files, within_s=90)
    monitor.expect("RaftFileDamaged")
    damaged.disk.make_room()
    monitor.expect(minutes=1)

    cluster[cluster.followers()[0]].disk.delete_directory()
    monitor.expect("RaftDataDeleted", minutes=1)
    monitor.check(tmp_path)
