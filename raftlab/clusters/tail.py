"""Read a growing file incrementally, on behalf of a remote process that follows it."""

from pathlib import Path


def lines_since(path: Path, offset_bytes: int) -> str:
    """The complete lines after the offset; "" if the file does not exist yet."""
    if not path.exists():
        return ""
    with path.open("rb") as file:
        file.seek(offset_bytes)
        data = file.read()
    return data[: data.rfind(b"\n") + 1].decode()
