"""Each alert rule, as Prometheus evaluates it: `promtool` plays the metrics, and lists the alerts that fire."""

import re
import subprocess
from collections.abc import Mapping
from types import MappingProxyType
from typing import Any, NamedTuple

import pytest
import yaml

from tests import ROOT
from tests.chart.conftest import CHART, NAMESPACE
from tests.support.sampling import nightly

RULES = CHART / "files" / "alerts.yaml"
ALERTS = {rule["alert"]: rule for rule in yaml.safe_load(RULES.read_text())["groups"][0]["rules"] if "alert" in rule}
NO_LEADER = "The cluster has no leader, so it cannot serve reads or writes."
ONE_MORE = "If one more voter fails, the cluster loses quorum."
BEHIND = "raft-1 is running, but is not catching up with the leader."
DAY_S = 86400


class Alert(NamedTuple):
    name: str
    summary: str
    labels: Mapping[str, str] = MappingProxyType({})


class Case(NamedTuple):
    """Metrics of the job raft, by default of raft-0, and the only alerts that fire at a time."""

    metrics: dict[str, str]
    at: str
    fires: list[Alert]
    interval: str = "1m"


def works(cluster: str = "") -> dict[str, str]:
    """The metrics of a node that is ready."""
    return {f"up{{{cluster}}}": "1x1000", f"raft_ready{{{cluster}}}": "1x1000"}


CASES = {
    "all nodes work": Case(
        {**works(), "raft_failures_tolerated": "1x60", "raft_voters": "3x60", "raft_voters_silent": "0x60"}, "50m", []
    ),
    "all pods are gone, so Kubernetes no longer lists them": Case(
        {"up": "1x20 stale", "raft_ready": "1x20 stale"}, "25d", [Alert("RaftNoLeader", NO_LEADER)], "1h"
    ),
    "Prometheus has never found a node": Case({}, "10m", [Alert("RaftNoLeader", NO_LEADER)]),
    "the processes of all nodes are dead": Case(
        {"up": "1x9 0x60", "raft_ready": "1x9 stale"}, "50m", [Alert("RaftNoLeader", NO_LEADER)]
    ),
    "one of two clusters has no leader": Case(
        {**works('cluster="a"'), 'up{cluster="b"}': "1x60", 'raft_ready{cluster="b"}': "0x60"},
        "50m",
        [Alert("RaftNoLeader", NO_LEADER, {"cluster": "b"})],
    ),
    "one of two clusters is gone": Case(
        {**works('namespace="a"'), 'up{namespace="b"}': "1x9 stale"},
        "25d",
        [Alert("RaftNoLeader", NO_LEADER, {"namespace": "b"})],
        "1h",
    ),
    "one of two clusters was removed long ago": Case(
        {**works('cluster="a"'), 'up{cluster="b"}': "1x9 stale", 'raft_backup_timestamp_seconds{cluster="b"}': "1x9"},
        "40d",
        [],
        "1h",
    ),
    "one of two clusters lacks a voter, and the other one a node": Case(
        {
            **works('cluster="a"'),
            'raft_failures_tolerated{cluster="a"}': "0x60",
            'raft_voters{cluster="a"}': "3x60",
            'raft_voters_silent{cluster="a"}': "1x60",
            **works('cluster="b"'),
            'raft_failures_tolerated{cluster="b"}': "1x60",
            'raft_voters{cluster="b"}': "3x60",
            'raft_ready{cluster="b",instance="raft-1"}': "0x60",
        },
        "50m",
        [
            Alert("RaftNoFailureTolerated", ONE_MORE, {"cluster": "a"}),
            Alert("RaftVoterMissing", "Voters not responding to the leader: 1.", {"cluster": "a"}),
            Alert("RaftNodeBehind", BEHIND, {"cluster": "b", "instance": "raft-1"}),
        ],
    ),
    "a follower lags, and briefly catches up": Case(
        {**works(), 'raft_peer_backlog_bytes{peer="raft-2",bottleneck="link"}': "3145728x96 stale 3145728x20"},
        "49m",
        [
            Alert(
                "RaftFollowerLagging",
                "raft-2 lags by 3MiB. Bottleneck: link.",
                {"instance": "raft-0", "peer": "raft-2", "bottleneck": "link"},
            )
        ],
        "30s",
    ),
    "the disk is slow": Case(
        {**works(), "raft_sync_seconds_sum": "0+6x60", "raft_sync_seconds_count": "0+30x60"},
        "50m",
        [Alert("RaftSlowDisk", "Syncs on raft-0 take 200ms. Every write waits for a sync.", {"instance": "raft-0"})],
    ),
    "the disk is nearly full, and so is the memory": Case(
        {
            **works(),
            "raft_disk_free_bytes": "5x60",
            "raft_disk_bytes": "100x60",
            "raft_memory_bytes": "70x60",
            "raft_memory_limit_bytes": "100x60",
        },
        "50m",
        [
            Alert("RaftDiskNearlyFull", "The disk on raft-0 has 5% free space.", {"instance": "raft-0"}),
            Alert("RaftMemoryNearlyFull", "raft-0 is using 70% of its memory limit.", {"instance": "raft-0"}),
        ],
    ),
    "the data was deleted": Case(
        {**works(), 'raft_disk{raft_disk="usable"}': "0x60", 'raft_disk{raft_disk="deleted"}': "1x60"},
        "50m",
        [
            Alert(
                "RaftDataDeleted",
                "The data directory of raft-0 was deleted. Its data exists only in memory.",
                {"instance": "raft-0", "raft_disk": "deleted"},
            )
        ],
    ),
    "snapshots keep failing": Case(
        {**works(), "raft_snapshot_failed": "1x60"},
        "50m",
        [
            Alert(
                "RaftSnapshotFailing",
                "raft-0 cannot take a snapshot, so its log keeps growing.",
                {"instance": "raft-0"},
            )
        ],
    ),
    "a field would not be restored": Case(
        {**works(), 'raft_snapshot_failed{field="booked"}': "1x60"},
        "50m",
        [
            Alert(
                "RaftSnapshotFailing",
                "raft-0 cannot take a snapshot that restores the field booked, so its log keeps growing.",
                {"instance": "raft-0", "field": "booked"},
            )
        ],
    ),
    "a file stays damaged": Case(
        {**works(), "raft_damaged_files": "1x60"},
        "50m",
        [
            Alert(
                "RaftFileDamaged",
                "raft-0 has not repaired a damaged file, so it may be unable to restart.",
                {"instance": "raft-0"},
            )
        ],
    ),
    "the leader changes each minute": Case(
        {**works(), "raft_elections_total": "0+1x60"},
        "50m",
        [Alert("RaftFrequentElections", "10 elections in ten minutes. Each one briefly blocks writes.")],
    ),
    "the node that saved the last backup has restarted": Case(
        {**works(), "raft_backup_timestamp_seconds": "3600x10 stale"},
        "20d",
        [Alert("RaftBackupTooOld", "The last backup is 19d 23h 0m 0s old.")],
        "1h",
    ),
    "a backup each week": Case(
        {**works(), "raft_backup_timestamp_seconds": " ".join(f"{week * 7 * DAY_S}x167" for week in range(6))},
        "34d23h",
        [],
        "1h",
    ),
}  # fmt: skip


def promtool_test(case: Case, name: str) -> dict[str, Any]:
    """The input for `promtool test rules`. Each alert that the case does not name must not fire."""

    def series(metric: str, values: str) -> dict[str, str]:
        plain, _, labels = metric.rstrip("}").partition("{")
        if "instance=" not in labels:
            labels += ',instance="raft-0"'
        return {"series": f'{plain}{{job="raft",{labels.strip(",")}}}', "values": values}

    def expected(alert: str) -> list[dict[str, Any]]:
        rule = ALERTS[alert]
        job = {"job": "raft"}  # a rule for single nodes keeps it
        return [
            {
                "exp_labels": rule["labels"] | firing.labels | (job if "instance" in firing.labels else {}),
                "exp_annotations": rule["annotations"] | {"summary": firing.summary},
            }
            for firing in case.fires
            if firing.name == alert
        ]

    return {
        "rule_files": [str(RULES)],
        "evaluation_interval": case.interval,
        "tests": [
            {
                "name": name,
                "interval": case.interval,
                "input_series": [series(*item) for item in case.metrics.items()],
                "alert_rule_test": [
                    {"eval_time": case.at, "alertname": alert, "exp_alerts": expected(alert)} for alert in ALERTS
                ],
            }
        ],
    }


def takes_days(case: Case) -> bool:
    """Prometheus needs seconds to evaluate such a case."""
    return case.interval == "1h"


@pytest.mark.prometheus
@pytest.mark.parametrize("name", [nightly(name) if takes_days(case) else name for name, case in CASES.items()])
def test_each_alert_fires_for_its_fault_only(name, tmp_path):
    file = tmp_path / "test.yaml"
    file.write_text(yaml.safe_dump(promtool_test(CASES[name], name)))

    done = subprocess.run(["promtool", "test", "rules", file], capture_output=True, text=True, timeout=240)

    assert done.returncode == 0, done.stdout + done.stderr


def fired(tmp_path, rules: list[Any], series: dict[str, str], at: str, expected: list[str]) -> None:
    """Check the labels of all alerts that the rules of releases fire. The series have one value for each hour."""
    for number, rule in enumerate(rules):
        (tmp_path / f"{number}.yaml").write_text(yaml.safe_dump(rule["spec"]))
    samples = [{"labels": f'{{namespace="{NAMESPACE}", {labels}}}', "value": 1} for labels in expected]
    query = 'count by (alertname, namespace, statefulset) (ALERTS{alertstate="firing"})'
    test = {
        "interval": "1h",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "promql_expr_test": [{"expr": query, "eval_time": at, "exp_samples": samples}],
    }
    files = [f"{number}.yaml" for number in range(len(rules))]
    (tmp_path / "test").write_text(yaml.safe_dump({"rule_files": files, "evaluation_interval": "1h", "tests": [test]}))
    done = subprocess.run(["promtool", "test", "rules", "test"], cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def of_release(release: str, **metrics: str) -> dict[str, str]:
    return {f'{name}{{namespace="{NAMESPACE}", job="{release}-headless"}}': values for name, values in metrics.items()}


@pytest.mark.prometheus
def test_alerts_of_releases_name_their_release(render, tmp_path):
    """Alertmanager takes alerts with the same labels for one. Prometheus has never found a pod of raft-c."""
    names = ("raft-a", "raft-b", "raft-c")
    rules = [render({"monitoring": {"enabled": True}}, name)["PrometheusRule", name] for name in names]
    series = of_release("raft-a", up="1x9", raft_ready="1x9") | of_release("raft-b", up="1x3 stale")
    expected = [f'alertname="RaftNoLeader", statefulset="{name}"' for name in names[1:]]
    fired(tmp_path, rules, series, "8h", expected)


@pytest.mark.prometheus
@pytest.mark.parametrize(
    ("schedule", "saved", "fires"), [("@daily", False, True), ("@daily", True, False), ("", False, False)]
)
def test_schedule_that_never_saved_a_backup_fires(render, tmp_path, schedule, saved, fires):
    rules = render({"monitoring": {"enabled": True}, "backup": {"schedule": schedule}})["PrometheusRule", "raft"]
    backups = {"raft_backup_timestamp_seconds": "0+3600x300"} if saved else {}
    series = of_release("raft", up="1x300", raft_ready="1x300", **backups)
    fired(tmp_path, [rules], series, "10d", ['alertname="RaftBackupTooOld", statefulset="raft"'] * fires)


def test_each_alert_has_a_case_and_an_explanation():
    assert ALERTS.keys() == {alert.name for case in CASES.values() for alert in case.fires}
    page = (ROOT / "docs" / "operate" / "operations.md").read_text()
    explained = re.findall(r"^\| `(Raft\w+)` \|", page.partition("### React to an alert")[2], re.MULTILINE)
    assert set(explained) == ALERTS.keys()
