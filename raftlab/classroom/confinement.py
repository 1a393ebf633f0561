"""Keep a submission and its build from changing the teacher's files by accident."""

import contextlib
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from raftlab.classroom import landlock

NESTING = "1/2/3/4/5"  # a path such as ../../logs ends in one of these folders
UNPROTECTED = (
    "This system has no Landlock (Linux 5.13 or newer), so a submission can change or delete your files through an "
    "absolute path such as /tmp/raft. To prevent that, grade in a container."
)


def confine_process(folder: Path) -> None:
    """Make this folder the temporary directory and, with Landlock, the only place to write apart from caches."""
    tempfile.tempdir = str(folder)
    os.environ.update(dict.fromkeys(("TMPDIR", "GOTMPDIR"), str(folder)))  # for compilers
    if landlock.version():
        os.environ["PATH"] = _without_snap_launcher(os.environ.get("PATH", ""))
        landlock.allow_writes_only_to([folder, Path(os.devnull), *_go_caches(folder)])


def _without_snap_launcher(path: str) -> str:
    """Find the compilers of snaps directly, because their launcher needs privileges that Landlock takes away."""
    direct = [f"/snap/{name}/current/bin" for name in ("go", "node", "rustup")]
    return os.pathsep.join(os.pathsep.join(direct) if each == "/snap/bin" else each for each in path.split(os.pathsep))


def _go_caches(folder: Path) -> Iterator[Path]:
    """The folders in which Go keeps builds, modules and checksums. The other compilers have no cache."""
    if not shutil.which("go"):
        return
    command = ["go", "env", "GOCACHE", "GOMODCACHE", "GOPATH"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    if done.returncode:
        return  # a build reports why Go does not work

    builds, modules, go_path = done.stdout.splitlines()
    checksums = Path(go_path.partition(os.pathsep)[0], "pkg", "sumdb")
    for cache in filter(Path.is_absolute, (Path(builds), Path(modules), checksums)):
        with contextlib.suppress(OSError):
            cache.mkdir(parents=True, exist_ok=True)  # a rule needs an existing folder
        if cache.is_dir():
            yield cache


@contextlib.contextmanager
def folder_for_submission() -> Iterator[Path]:
    """Yield an empty folder. It and all other temporary files of the block lie deep in one that is then deleted."""
    before = tempfile.tempdir
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as top:
        nested = Path(top, NESTING).resolve()
        nested.mkdir(parents=True)
        tempfile.tempdir = str(nested)
        try:
            yield Path(tempfile.mkdtemp())
        finally:
            tempfile.tempdir = before
