"""Which images the role builds, and their tag."""

import hashlib
import os
from collections.abc import Iterator
from pathlib import Path

HASH_DIGITS = 12


def content_hash(names: list[str], folder: str, settings: list[object] | None = None) -> str:
    """Identify the settings, and these files and directories of the folder, wherever it is."""
    digest = hashlib.sha256(" ".join(map(str, settings or [])).encode())
    for name in names:
        for file in _files(Path(folder, name)):
            digest.update(os.fsencode(file.relative_to(folder)))
            digest.update(hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()[:HASH_DIGITS]


def _files(path: Path) -> Iterator[Path]:
    """Without byte code, and without the hidden files that editors leave in a directory."""
    if path.is_file():
        yield path
    elif path.is_dir() and path.name != "__pycache__":
        for child in sorted(path.glob("[!.]*")):
            yield from _files(child)


def raft_sources(file: str) -> dict[str, object]:
    """The files of the user's Raft, relative to a folder. The first one has the class."""
    from raftlab.learning.runtime.sources import sources_of  # without such a Raft, the role needs no raftlab

    folder, files = sources_of(Path(file))
    return {"folder": str(folder), "names": [str(found.relative_to(folder)) for found in files]}


def builds(targets: list[str], names: list[str], tags: list[str], source_tag: str) -> list[dict[str, str]]:
    """One `docker build` for each tag and target. A tag other than `source_tag` includes the user's own Raft."""
    planned = []
    for tag in tags:
        for target, name in zip(targets, names, strict=True):
            has_own_raft = target == "server" and tag != source_tag
            stage = "server-own-raft" if has_own_raft else target
            planned.append({"target": target, "stage": stage, "name": name, "tag": tag})
    return planned


class FilterModule:
    """Ansible loads these filters with the role."""

    def filters(self) -> dict[str, object]:
        return {
            "images_hash": content_hash,
            "images_builds": builds,
            "images_sources_of": raft_sources,
        }
