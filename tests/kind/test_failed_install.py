"""`helm upgrade` corrects a failed first installation: the cluster starts, and the test client runs."""

import pytest

from tests.kind.release import CHART, SMALL

pytestmark = pytest.mark.timeout(600)

ONE_NODE = (SMALL, "--set=replicas=1")
WRONG_TAG = "--set=image.tag=missing"


def test_upgrade_replaces_pods_that_never_ran(home):
    """With an account that the chart does not create, the images are not checked, so all pods exist."""
    home.kubectl("wait", "serviceaccount/default", "--for=create")
    with pytest.raises(AssertionError, match="failed post-install"):
        home.install(*ONE_NODE, "--set=serviceAccount.create=false", WRONG_TAG, "--timeout=5s")

    home.helm("upgrade", "raft", CHART, *ONE_NODE, "--set=serviceAccount.create=false")

    assert "RESULT: passed" in home.kubectl("logs", "client")


@pytest.mark.nightly
def test_upgrade_installs_what_the_check_of_the_images_stopped(home):
    with pytest.raises(AssertionError, match="pull-images"):
        home.install(*ONE_NODE, WRONG_TAG)

    home.helm("upgrade", "raft", CHART, *ONE_NODE)

    assert "RESULT: passed" in home.kubectl("logs", "client")
