"""Find and read the files of a user's folder, which may be very large."""

import os
from collections import deque
from pathlib import Path

from raft_zmq.text_file import UTF_8
from raftlab.servers.manifests.rendering import CHART_FILE

SKIPPED = ("vendor", "node_modules", "__pycache__", "venv", "testdata")
ENTRIES_MAX = 20_000
TEXT_BYTES_MAX = 1 << 20


def list_files(root: Path) -> list[Path]:
    """The visible files outside dependencies, nearest first. Chart.yaml stands for a chart's templates."""
    files: list[Path] = []
    waiting = deque([root])
    while waiting and len(files) + len(waiting) < ENTRIES_MAX:
        entries = entries_of(waiting.popleft())
        files += filter(os.path.isfile, entries)
        waiting += (path for path in entries if os.path.isdir(path) and not path.is_symlink())  # noqa: PTH112
    return files


def entries_of(directory: Path) -> list[Path]:
    """The entries that `list_files` considers in one directory."""
    try:
        names = sorted(path.name for path in directory.iterdir())
    except OSError:
        return []
    skipped = (*SKIPPED, "templates", "charts") if CHART_FILE in names else SKIPPED
    return [directory / name for name in names if not name.startswith(".") and name not in skipped]


def text_of(file: Path) -> str:
    """The start of a file; "" if it cannot be read."""
    if not Path(file).is_file():
        return ""
    try:
        with file.open("rb") as stream:
            content = stream.read(TEXT_BYTES_MAX)
    except OSError:
        return ""
    return content.decode(UTF_8, "replace").replace("\r\n", "\n")


def join(directory: Path, name: str) -> Path:
    """The path without `..`, whether or not it exists."""
    return Path(os.path.normpath(directory / name))


def relative(path: Path, start: Path) -> str:
    return os.path.relpath(path, start)


def distance(path: Path, start: Path) -> int:
    """The number of steps up and down from one directory to another."""
    return len(Path(relative(path, start)).parts)
