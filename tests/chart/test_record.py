"""What the Jobs do with the wishes of a revision. A dictionary stands in for the namespace's Secrets."""

import json
import subprocess

import pytest

from chart.files import record
from tests.chart.conftest import pod_spec

OURS = {"labels": {"app.kubernetes.io/instance": "raft"}}
REVOKING = {"auth": {"clients": {"shop": {"role": "none"}}}}


class Namespace:
    def __init__(self):
        self.secrets = {}
        self.bootstraps = 0
        self.init_exit_code = 0
        self.statuses = []

    def read(self, name):
        return json.loads(json.dumps(self.secrets.get(name, {})))

    def add(self, name, texts, metadata):
        secret = self.secrets.setdefault(name, {"metadata": {}, "data": {}})
        secret["data"] |= texts
        for kind, entries in metadata.items():
            secret["metadata"][kind] = secret["metadata"].get(kind, {}) | entries

    def bootstrap(self, command):
        assert command[-2:] == ["init", "--yes"], "without --majority, because any node may have data"
        self.bootstraps += 1
        return self.init_exit_code

    def status(self, command, **options):
        return subprocess.CompletedProcess(command, 0, json.dumps(self.statuses))

    def keys(self):
        return self.read("raft-secret").get("data", {}).get("cluster.secret")

    def facts(self):
        return set(self.secrets["raft-record"]["data"])


@pytest.fixture
def namespace():
    return Namespace()


@pytest.fixture
def apply(render, namespace, monkeypatch, tmp_path):
    """Run the Jobs of a revision that was rendered for a first installation, as a rollback and GitOps do."""

    def apply(values=None, release="raft"):
        manifests = render(values, release)
        commands = [pod_spec(job)["containers"][0]["command"] for (kind, _), job in manifests.items() if kind == "Job"]
        steps = {command[-2]: json.loads(command[-1]) for command in commands if command[0] == "python"}
        (tmp_path / "cluster.secret").touch()
        mounted = "cluster.secret" if "clients.yaml" in manifests["ConfigMap", "raft"]["data"] else "none"

        with monkeypatch.context() as patch:
            patch.setattr(record, "MOUNTED_KEY", tmp_path / mounted)
            patch.setattr(subprocess, "call", namespace.bootstrap)
            patch.setattr(subprocess, "run", namespace.status)
            if "keygen" in steps:
                record.keygen(namespace, steps["keygen"])
            record.init(namespace, steps["init"])

    return apply


def test_replayed_revision_starts_no_second_cluster_and_keeps_the_keys(apply, namespace, capsys):
    apply()
    keys = namespace.keys()

    apply()

    assert len(keys) == 64
    assert (namespace.bootstraps, namespace.keys()) == (1, keys)
    assert "kubectl exec raft-0 -n lab -- raftctl init --yes" in capsys.readouterr().out


def test_failed_bootstrap_is_repeated(apply, namespace):
    namespace.init_exit_code = 3
    with pytest.raises(SystemExit):
        apply()

    namespace.init_exit_code = 0
    apply()

    assert namespace.bootstraps == 2


def test_release_that_waits_for_a_backup_is_never_bootstrapped(apply, namespace):
    apply({"startCluster": False})
    apply()  # an upgrade without the values file

    assert namespace.bootstraps == 0


@pytest.mark.parametrize(("metadata", "bootstraps"), [(OURS, 0), ({}, 1)], ids=["the chart's", "made by hand"])
def test_secret_without_a_record_shows_an_earlier_cluster(apply, namespace, metadata, bootstraps):
    namespace.add("raft-secret", {"cluster.secret": "earlier"}, metadata)

    apply()

    assert (namespace.bootstraps, namespace.keys()) == (bootstraps, "earlier")


def test_lost_secret_is_awaited_and_not_replaced(apply, namespace, monkeypatch, capsys):
    apply()
    del namespace.secrets["raft-secret"]
    monkeypatch.setattr(record.time, "sleep", lambda _: namespace.add("raft-secret", {"cluster.secret": "saved"}, {}))

    apply()

    assert namespace.keys() == "saved"
    assert OURS["labels"].items() <= namespace.secrets["raft-secret"]["metadata"]["labels"].items()
    assert "new keys would lock out every client" in capsys.readouterr().out


def test_cluster_that_never_had_keys_gets_some(apply, namespace):
    apply({"auth": {"mode": "none"}})
    apply()

    assert namespace.keys()
    assert namespace.bootstraps == 1


def test_revocation_outlives_its_revision(apply, namespace):
    apply(REVOKING)
    apply()

    assert "revoked.shop" in namespace.facts()
    assert "revoked.lab" not in namespace.facts()


def test_revocation_that_only_the_nodes_have_seen_is_recorded(apply, namespace):
    apply()
    namespace.statuses = [{"status": None}, {"status": {}}, {"status": {"revoked": {"recorded": ["shop"]}}}]

    apply()

    assert "revoked.shop" in namespace.facts()


def test_record_of_another_release_is_refused(apply, namespace):
    apply({"fullnameOverride": "raft"}, release="first")

    with pytest.raises(SystemExit, match="belongs to another release"):
        apply()
