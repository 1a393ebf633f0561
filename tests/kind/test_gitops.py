"""`helm template | kubectl apply` on kind, with the default values. The chart cannot read the cluster that way."""

import secrets

import pytest

from tests.kind.release import CHART, SMALL, WITHOUT_CLIENT, wait_for

pytestmark = [pytest.mark.chart, pytest.mark.keys, pytest.mark.nightly, pytest.mark.timeout(900)]


def apply(home, *options):
    home.kubectl("apply", "--filename=-", text=home.helm("template", "raft", CHART, SMALL, *options))


def wait_for_jobs(home):
    home.kubectl("wait", "job", "--all", "--for=condition=complete", "--timeout=200s")
    home.wait_until_ready()


def cluster_secret(home):
    return home.get("secret", "raft-secret")["data"]["cluster.secret"]


def test_upgrades_keep_the_secret_and_the_data_and_start_no_second_cluster(home):
    apply(home)
    wait_for_jobs(home)
    home.kubectl("wait", "pod/client", "pod/raft-test", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=200s")
    home.raftctl("put", "kept", "value")
    secret, pods = cluster_secret(home), home.pods()

    apply(home, "--set=podAnnotations.upgraded=yes")  # replaces all pods and Jobs, as a new image does
    wait_for_jobs(home)
    assert cluster_secret(home) == secret
    assert not set(home.pods().values()) & set(pods.values()), "the upgrade replaces every node"
    assert home.raftctl("get", "kept") == "value\n"

    # Two nodes lose their disks while the only one with data is down. They would be a majority for a new cluster.
    home.kubectl("delete", "statefulset/raft", "--cascade=foreground")
    home.kubectl("delete", "job", "--all", "--cascade=foreground")
    home.kubectl("delete", "pvc", "data-raft-0", "data-raft-1")
    manifests = home.helm("template", "raft", CHART, SMALL)
    home.kubectl("apply", "--filename=-", text=manifests.replace("\n  replicas: 3\n", "\n  replicas: 2\n"))
    init = ("get", "pod", "--selector=app.kubernetes.io/component=init", "--output=jsonpath={.items[*].status.phase}")
    wait_for(lambda: home.kubectl(*init) == "Running", 200, "the init Job to run")
    wait_for(lambda: home.in_pod("raftctl", "status", "--json").stdout.count('"role"') == 2, 200, "two nodes")
    with pytest.raises(AssertionError, match="timed out"):
        home.kubectl("wait", "job", "--selector=app.kubernetes.io/component=init", "--for=condition=complete")
    assert '"leader"' not in home.in_pod("raftctl", "status", "--json").stdout


def test_encryption_can_change(home):
    """The chart cannot know that old and new pods use different keys."""
    home.kubectl("create", "secret", "generic", "keys", f"--from-literal=cluster.secret={secrets.token_hex(32)}")
    apply(home, "--skip-tests", WITHOUT_CLIENT, "--set=auth.existingSecret=keys")
    home.wait_until_ready()
    home.raftctl("put", "kept", "value")

    apply(home, "--skip-tests", WITHOUT_CLIENT, "--set=auth.mode=none,startCluster=false")
    home.wait_until_ready()

    assert home.raftctl("get", "kept") == "value\n"
