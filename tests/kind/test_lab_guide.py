"""The lab guide's commands for Kubernetes work, in the order of the guide."""

import pytest

from tests import ROOT
from tests.docs.lab_guide import check, to_run

pytestmark = [pytest.mark.nightly, pytest.mark.alone, pytest.mark.timeout(600)]


@pytest.mark.usefixtures("lab", "current_context")
def test_kubernetes_commands():
    for lines in to_run(needs_kubernetes=True):
        for line in lines:
            check(line, ROOT)
