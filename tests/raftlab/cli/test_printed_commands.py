"""A command that raftlab prints can be pasted into a shell, even if its path has a space."""

import subprocess
import sys

import pytest


@pytest.mark.parametrize(
    ("arguments", "command"),
    [
        (["new", "my course/new.py"], "raftlab grade 'my course/new.py'"),
        (["grade", "my course/missing.py"], "raftlab new 'my course/missing.py'"),
        (["verify", "my course"], "gunzip 'my course/history.jsonl.gz'"),
    ],
    ids=["new", "grade", "verify"],
)
def test_path_is_quoted(tmp_path, arguments, command):
    (tmp_path / "my course").mkdir()
    (tmp_path / "my course" / "history.jsonl.gz").touch()

    done = subprocess.run([sys.executable, "-m", "raftlab", *arguments], cwd=tmp_path, capture_output=True, text=True)

    assert command in " ".join((done.stdout + done.stderr).split())
