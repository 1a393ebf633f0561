"""`helm template | kubectl apply` on kind, with the default values. The chart cannot read the cluster that way."""

import pytest

from tests.infra.releases import CHART, SMALL, empty_namespace, wait_for

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(900)]


@pytest.fixture
def home():
    yield from empty_namespace()


def apply(home, revision):
    """The annotation replaces all pods and Jobs, as a new image does."""
    values = (f"--set={SMALL}", f"--set-string=podAnnotations.revision={revision}")
    home.kubectl("apply", "--filename=-", text=home.helm("template", "raft", CHART, *values))


def wait_for_jobs(home):
    home.kubectl("wait", "job", "--all", "--for=condition=complete", "--timeout=200s")
    home.wait_until_ready()


def cluster_secret(home):
    return home.get("secret", "raft-secret")["data"]["cluster.secret"]


def test_upgrades_keep_the_secret_and_the_data_and_start_no_second_cluster(home):
    apply(home, 1)
    wait_for_jobs(home)
    home.kubectl("wait", "pod/client", "pod/raft-test", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=200s")
    assert home.in_pod("raftctl", "put", "kept", "value").returncode == 0
    secret, pods = cluster_secret(home), home.pods()

    apply(home, 2)
    wait_for_jobs(home)
    assert cluster_secret(home) == secret
    assert not set(home.pods().values()) & set(pods.values()), "the upgrade replaces every node"
    assert home.in_pod("raftctl", "get", "kept").stdout == "value\n"

    # Two nodes lose their disks while the only one with data is down. They would be a majority for a new cluster.
    home.kubectl("delete", "statefulset/raft", "--cascade=foreground")
    home.kubectl("delete", "job", "--all", "--cascade=foreground")
    home.kubectl("delete", "pvc", "data-raft-0", "data-raft-1")
    manifests = home.helm("template", "raft", CHART, f"--set={SMALL}")
    home.kubectl("apply", "--filename=-", text=manifests.replace("\n  replicas: 3\n", "\n  replicas: 2\n"))
    init = ("get", "pod", "--selector=app.kubernetes.io/component=init", "--output=jsonpath={.items[*].status.phase}")
    wait_for(lambda: home.kubectl(*init) == "Running", 200, "the init Job to run")
    wait_for(lambda: home.in_pod("raftctl", "status", "--json").stdout.count('"role"') == 2, 200, "two nodes")
    with pytest.raises(AssertionError, match="timed out"):
        home.kubectl("wait", "job", "--selector=app.kubernetes.io/component=init", "--for=condition=complete")
    assert '"leader"' not in home.in_pod("raftctl", "status", "--json").stdout
