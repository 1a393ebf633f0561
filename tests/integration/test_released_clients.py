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


@pytest.mark.slow
@pytest.mark.parametrize("commit", ["a38d18e7", "a5a3668f"])
def test_client_tests_of_a_release_pass(commit, tmp_path):
    folder = extract(f"{commit}-client-tests", tmp_path)
    environment = os.environ | {"PYTHONPATH": str(Path(raft_zmq.__file__).parents[1])}
    options = ["-q", "-m", "not slow", "-Wignore::FutureWarning", f"--basetemp={tmp_path / 'tmp'}"]
    subprocess.run([sys.executable, "-m", "pytest", *options], cwd=folder, env=environment, check=True)
