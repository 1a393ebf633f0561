"""`helm template | kubectl apply` on kind, with the default values. The chart cannot read the cluster that way."""

import secrets

import pytest

from tests.kind.release import CHART, SMALL, WITHOUT_CLIENT

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]


def apply(home, *options):
    home.kubectl("apply", "--filename=-", text=home.helm("template", "raft", CHART, SMALL, *options))


def wait_for_jobs(home):
    home.kubectl("wait", "job", "--all", "--for=condition=complete", "--timeout=200s")
    home.wait_until_ready()


def cluster_secret(home):
    return home.get("secret", "raft-secret")["data"]["cluster.secret"]


def test_upgrades_keep_the_secret_and_the_data(home):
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


def test_encryption_can_change(home):
    """The chart cannot know that old and new pods use different keys."""
    home.kubectl("create", "secret", "generic", "keys", f"--from-literal=cluster.secret={secrets.token_hex(32)}")
    apply(home, "--skip-tests", WITHOUT_CLIENT, "--set=auth.existingSecret=keys")
    home.wait_until_ready()
    home.raftctl("put", "kept", "value")

    apply(home, "--skip-tests", WITHOUT_CLIENT, "--set=auth.mode=none")
    home.wait_until_ready()

    assert home.raftctl("get", "kept") == "value\n"
