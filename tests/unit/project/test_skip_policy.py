"""With CI=true, a skipped test fails the run, unless the machine cannot run it (tests/conftest.py)."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [pytest.mark.slow, pytest.mark.packaging]

CONFTEST = Path(__file__).parents[2] / "conftest.py"


def run(folder: Path, test: str, *options: str, **environment: str) -> subprocess.CompletedProcess[str]:
    (folder / "conftest.py").write_text(CONFTEST.read_text())
    (folder / "test_it.py").write_text(f"import pytest\n{test}\ndef test_that_runs():\n    pass\n")
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "-o", "markers=kind\ngo", *options, "."],
        cwd=folder,
        env={**os.environ, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "CI": "true", **environment},
        capture_output=True,
        text=True,
    )


@pytest.mark.parametrize("skip", ["def test_it():\n    pytest.skip('any')", "pytest.importorskip('missing_module')"])
def test_skip_without_an_excuse_fails_in_ci(tmp_path: Path, skip: str) -> None:
    in_ci = run(tmp_path, skip)
    assert in_ci.returncode in (1, 2), in_ci.stdout  # 2: while collecting
    assert "should have run the skipped test: " in in_ci.stdout


def test_missing_docker_fails_in_ci(tmp_path: Path) -> None:
    kind_test = "@pytest.mark.kind\ndef test_it():\n    pass"
    done = run(tmp_path, kind_test, DOCKER_HOST=f"unix://{tmp_path}/none.sock")
    assert done.returncode == 1, done.stdout
    assert "needs a container engine" in done.stdout


def test_run_that_skips_every_test_fails_in_ci(tmp_path: Path) -> None:
    done = run(tmp_path, "@pytest.mark.go\ndef test_it():\n    pass", "-m", "go", PATH="")
    assert (done.returncode, "every test was skipped" in done.stdout) == (1, True), done.stdout


@pytest.mark.parametrize(("version", "outcome"), [("go1.26.9", "1 passed, 1 skipped"), ("go1.27rc1", "2 passed")])
def test_old_go_excuses_a_skip(tmp_path: Path, version: str, outcome: str) -> None:
    (tmp_path / "go").write_text(f"#!/bin/sh\necho {version}\n")
    (tmp_path / "go").chmod(0o755)
    done = run(tmp_path, "@pytest.mark.go\ndef test_it():\n    pass", PATH=str(tmp_path))
    assert outcome in done.stdout
