"""The installed package: the URL it was installed from, and a wheel for sharing it."""

import base64
import hashlib
import zipfile
from importlib.metadata import distribution, version
from pathlib import Path

import msgspec

import raft_zmq
import raftlab

NAME = "raft-zmq"
FORMAT = "Wheel-Version: 1.0\nGenerator: raftlab\nRoot-Is-Purelib: true\nTag: py3-none-any\n"


def address() -> str:
    """The pip URL for this package, including the commit; "" if it was installed from a local path."""
    source = msgspec.json.decode(distribution(NAME).read_text("direct_url.json") or "{}")
    version = source.get("vcs_info", {})
    is_path = source.get("url", "").startswith("file:")
    return f"{version['vcs']}+{source['url']}@{version['commit_id']}" if version and not is_path else ""


def sources() -> dict[str, Path]:
    """All files in this package, keyed by relative path."""
    folders = [Path(package.__path__[0]) for package in (raft_zmq, raftlab)]
    files = ((path.relative_to(folder.parent), path) for folder in folders for path in sorted(folder.rglob("*")))
    return {place.as_posix(): path for place, path in files if path.is_file() and "__pycache__" not in place.parts}


def write_wheel(folder: Path) -> Path:
    """Write this package as a wheel, so that it can be installed without a repository URL."""
    name = f"{NAME.replace('-', '_')}-{version(NAME)}"
    contents = {place: path.read_bytes() for place, path in sources().items()}
    for each in ("METADATA", "entry_points.txt"):
        contents[f"{name}.dist-info/{each}"] = (distribution(NAME).read_text(each) or "").encode()
    contents[f"{name}.dist-info/WHEEL"] = FORMAT.encode()
    record = f"{name}.dist-info/RECORD"
    lines = [f"{place},sha256={_digest(content)},{len(content)}\n" for place, content in contents.items()]
    contents[record] = "".join([*lines, f"{record},,\n"]).encode()
    wheel = folder / f"{name}-py3-none-any.whl"
    with zipfile.ZipFile(wheel, "w", zipfile.ZIP_DEFLATED) as archive:
        for place, content in contents.items():
            archive.writestr(place, content)
    return wheel


def _digest(content: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
