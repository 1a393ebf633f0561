"""Find and read the files of a user's folder, which may be very large."""

import os
from collections import deque
from pathlib import Path

SKIPPED = ("vendor", "node_modules", "__pycache__")
ENTRIES_MAX = 5000
TEXT_BYTES_MAX = 1 << 20


def list_files(root: Path) -> list[Path]:
    """The visible files outside dependencies and Helm charts, nearest first."""
    files: list[Path] = []
    waiting = deque([root])
    while waiting and len(files) + len(waiting) < ENTRIES_MAX:
        entries = entries_of(waiting.popleft())
        files += filter(os.path.isfile, entries)
        waiting += (path for path in entries if Path(path).is_dir() and not path.is_symlink())
    return files


def entries_of(directory: Path) -> list[Path]:
    """The entries that `list_files` considers in one directory."""
    try:
        names = sorted(path.name for path in directory.iterdir())
    except OSError:
        return []
    if "Chart.yaml" in names:
        return []
    return [directory / name for name in names if not name.startswith(".") and name not in SKIPPED]


def text_of(file: Path) -> str:
    """The start of a file; "" if it cannot be read."""
    if not Path(file).is_file():
        return ""
    try:
        with file.open(encoding="utf-8-sig", errors="replace") as stream:
            return stream.read(TEXT_BYTES_MAX)
    except OSError:
        return ""


def join(directory: Path, name: str) -> Path:
    """The path without `..`, whether or not it exists."""
    return Path(os.path.normpath(directory / name))


def relative(path: Path, start: Path) -> str:
    return os.path.relpath(path, start)
