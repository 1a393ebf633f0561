"""Where a test works: in the lab's release if it only reads, and otherwise in a namespace of its own.

LAB_KUBE_CONTEXT and LAB_NAMESPACE choose another release than the lab's.
"""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.conftest import LAB_CONTEXT, LAB_NAMESPACE
from tests.kind.release import Release, temporary
from tests.support.commands import run


@pytest.fixture(scope="session")
def lab() -> Release:
    """The lab's release, once all its nodes are ready. A test that disturbs it needs the marker `alone`."""
    lab = Release(LAB_CONTEXT, LAB_NAMESPACE)
    lab.wait_until_ready()
    return lab


@pytest.fixture
def new_home(tmp_path: Path) -> Iterator[Release]:
    """A namespace that does not exist yet, as the lab's playbooks and the drills require."""
    with temporary(tmp_path) as release:
        yield release


@pytest.fixture
def home(new_home: Release) -> Release:
    """An empty namespace."""
    new_home.create_namespace()
    return new_home


@pytest.fixture
def current_context(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Send the manual's commands, which name no context, to the lab's cluster."""
    kubeconfig = tmp_path / "kubeconfig"
    kubeconfig.write_text(run("kubectl", "config", "view", "--minify", "--flatten", f"--context={LAB_CONTEXT}"))
    monkeypatch.setenv("KUBECONFIG", str(kubeconfig))
