"""Find the processes that a local lab has left running."""

from pathlib import Path


def processes_in(folder: Path) -> list[str]:
    """Command lines of processes that name the folder."""
    found = []
    for process in Path("/proc").iterdir():  # `glob` fails if a process ends
        try:
            words = (process / "cmdline").read_bytes().decode(errors="replace").split("\0")
        except OSError:  # it has ended meanwhile, or is no process
            continue
        if any(str(folder) in word for word in words):
            found.append(" ".join(words))
    return found
