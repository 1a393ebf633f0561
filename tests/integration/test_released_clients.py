"""The client tests of earlier releases, unchanged, against this code. Comparing names cannot see a change in behavior.

Each archive is `git archive --prefix=COMMIT-client-tests/ COMMIT FILE... | xz` of those tests and the files they use.
"""

import os
import subprocess
import sys
from pathlib import Path

import pytest

import raft_zmq
from tests.released import extract


@pytest.mark.nightly
@pytest.mark.upgrades
@pytest.mark.parametrize("build", ["0.3.0-1", "0.3.0-2"])
def test_client_tests_of_a_release_pass(build, tmp_path):
    folder = extract(f"{build}-client-tests", tmp_path)
    environment = os.environ | {"PYTHONPATH": str(Path(raft_zmq.__file__).parents[1])}
    options = ["-q", "-m", "not slow", "-Wignore::FutureWarning", f"--basetemp={tmp_path / 'tmp'}"]
    subprocess.run([sys.executable, "-m", "pytest", *options], cwd=folder, env=environment, check=True)
