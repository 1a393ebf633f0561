"""Files that a command cannot use are one line, not a traceback."""

import errno
import os
import subprocess
import sys
from pathlib import Path

import click
import pytest

PROBLEM = "cmd: Cannot use {}: permission denied."


def command(error: OSError) -> click.Command:
    """Return a command that ends with this error."""

    @click.command("cmd")
    def cmd() -> None:
        raise error

    return cmd


@pytest.fixture
def foreign(tmp_path: Path) -> Path:
    """A path in a folder of another user. Only root can give a folder away; for others, it is that of root."""
    if os.geteuid():
        return Path("/missing/file")
    (tmp_path / "theirs").mkdir()
    os.chown(tmp_path / "theirs", 65534, 65534)
    return tmp_path / "theirs" / "missing" / "file"


def test_terminal_gets_errors_wrapped_between_words(run_command, monkeypatch):
    error = FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), "a-folder/with-a-long-name/client.yaml")
    _, _, one_line = run_command(command(error))
    monkeypatch.setattr("sys.stderr.isatty", lambda: True)
    monkeypatch.setenv("COLUMNS", "40")
    _, _, wrapped = run_command(command(error))
    assert wrapped.split() == one_line.split()
    assert max(map(len, wrapped.splitlines())) <= 40 < len(one_line)


def test_folder_of_another_user_is_named(run_command, foreign):
    denied = PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(foreign))
    code, out, err = run_command(command(denied))
    assert (code, out, err.count("\n")) == (2, "", 1)
    assert err.startswith(f"{PROBLEM.format(foreign)} It is owned by ")
    assert "Choose another directory" in err


@pytest.mark.parametrize("number", [errno.EACCES, errno.ENOSPC, errno.EROFS])
def test_unusable_file_of_this_user_is_named(run_command, tmp_path, number):
    code, _, err = run_command(command(OSError(number, os.strerror(number), str(tmp_path / "file"))))
    assert (code, err.count("\n"), str(tmp_path / "file") in err) == (2, 1, True)
    assert "another user" not in err


@pytest.mark.parametrize("number", [errno.ENOSPC, errno.EDQUOT])
def test_full_disk_during_a_write_is_one_line(run_command, number):
    """Python names the file if it cannot be opened, but not if a later write fails."""
    code, out, err = run_command(command(OSError(number, os.strerror(number))))
    assert (code, out) == (2, "")
    assert err == f"cmd: Cannot write a file: {os.strerror(number).lower()}. Free up some disk space.\n"


def test_other_errors_keep_their_traceback(run_command):
    with pytest.raises(OSError, match="no file"):
        run_command(command(OSError("no file")))


def test_output_needs_no_characters_of_the_locale():
    """In the locale C, Python would raise an error, for example for a table."""
    code = (
        "import click; from raft_zmq.client import command_line as c; "
        "c.run(click.Command('x', callback=lambda: print(chr(0xE1))), 'x')"
    )
    locale = {"LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0"}
    done = subprocess.run((sys.executable, "-c", code), env={**os.environ, **locale}, capture_output=True, check=False)
    assert (done.returncode, done.stdout) == (0, b"\\xe1\n"), done
