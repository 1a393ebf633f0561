"""The version that nodes and commands report, such as 0.3.0+3f9c2a1b: the release, and a hash of the code.

The hash distinguishes builds between releases. It needs no Git and no build step, so it is also correct in an image, in
an edited checkout and after `git pull`.
"""

import re
from pathlib import Path

ROOT = Path(__file__).parents[1]


def release() -> str:
    """Return the release number. The chart is its only source, because Helm cannot read it from anywhere else."""
    chart = ROOT / "chart" / "Chart.yaml"  # in a checkout, the installed package metadata may be stale
    if chart.is_file() and (found := re.search(r"(?m)^version: &version (\S+)", chart.read_text(encoding="utf-8"))):
        return found[1]
    from importlib.metadata import version  # a slow import

    return version("raft-zmq")


def build(*packages: str) -> str:
    """Return the release plus a hash of the source of the engine and of the given packages."""
    import hashlib  # a slow import

    digest = hashlib.sha256()
    for package in ("raft_zmq", *packages):
        for path in sorted((ROOT / package).rglob("[!.]*.py")):  # editors leave hidden lock files
            digest.update(path.relative_to(ROOT).as_posix().encode() + b"\0" + path.read_bytes())
    return f"{release()}+{digest.hexdigest()[:8]}"
