"""Worker processes start beside a user's files of any name, and pass the user's environment on unchanged."""

import os
import subprocess
import sys

import pytest

STARTS_A_WORKER = """
import os
from raftlab.base.worker_context import worker_context
if __name__ == "__main__":
    with worker_context().Pool(1) as pool:
        print(pool.apply_async(os.getenv, ["PYTHONSAFEPATH"]).get(20), os.getenv("PYTHONSAFEPATH"))
"""


@pytest.mark.slow
def test_worker_imports_nothing_from_the_current_directory(tmp_path):
    for name in ("types.py", "signal.py"):
        (tmp_path / name).write_text("raise SystemExit(__file__)")
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONSAFEPATH"}
    script = tmp_path / "bin" / "command"  # not -P, which the worker would inherit
    script.parent.mkdir()
    script.write_text(STARTS_A_WORKER)

    done = subprocess.run([sys.executable, script], cwd=tmp_path, env=environment, capture_output=True, text=True)

    assert (done.stdout, done.stderr) == ("None None\n", "")
