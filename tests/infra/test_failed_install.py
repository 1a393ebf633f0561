"""`helm install raft ./chart` with an image that does not exist, and no option that would change how Helm waits."""

import pytest

from tests.infra.releases import CHART, SMALL, empty_namespace

pytestmark = [pytest.mark.kind, pytest.mark.timeout(600)]

CORRECT = f"--set={SMALL},replicas=1"
MISTAKE = "--set=image.tag=missing"


@pytest.fixture
def home():
    yield from empty_namespace()


@pytest.mark.slow
def test_upgrade_replaces_a_client_that_never_ran(home):
    """With an account that the chart does not create, the images are not checked, so the client's pod exists."""
    account = "--set=serviceAccount.create=false"
    home.kubectl("wait", "serviceaccount/default", "--for=create")
    with pytest.raises(AssertionError, match="failed post-install"):
        home.helm("install", "raft", CHART, CORRECT, account, MISTAKE, "--timeout=10s")

    home.helm("upgrade", "raft", CHART, CORRECT, account)
    assert "RESULT: passed" in home.kubectl("logs", "client")
