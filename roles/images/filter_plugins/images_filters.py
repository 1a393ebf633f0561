"""Which images the role builds, and their tag."""

import hashlib
import os
from typing import Any

HASH_DIGITS = 12


def source_hash(files: list[dict[str, Any]], source_dir: str, settings: list[object]) -> str:
    """Identify the build's settings and the files that `find` has returned, wherever the checkout is."""
    files = sorted(files, key=lambda file: file["path"].lower())
    paths = [os.path.relpath(file["path"], source_dir) for file in files]
    checksums = [file["checksum"] for file in files]

    inputs = " ".join([*map(str, settings), *paths, *checksums])
    return hashlib.sha256(os.fsencode(inputs)).hexdigest()[:HASH_DIGITS]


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
            "images_source_hash": source_hash,
            "images_builds": builds,
        }
