"""Decide whether a TypeScript program may run in a worker thread, which starts much sooner than Node.js.

A worker shares no state with earlier ones, but it has only part of `process`, and gets its events only through
`process.stdin`. A program that may need more gets a new process for each server.
"""

import re
from collections.abc import Iterable
from pathlib import Path

NODE_LAUNCHER = Path(__file__).with_name("reused_node.mjs")

READS_AS_THE_TEMPLATE = re.compile(rb"\binput:\s*process\.stdin\b")
NEEDS_A_PROCESS = re.compile(
    rb"""\bprocess\.(?! std(in|out|err)\b(?!\.(?!write\b)) | (env|exit|nextTick|hrtime)\b )\w
    | ["'](node:)?(process|worker_threads|child_process|cluster)["']""",
    re.VERBOSE,
)


def can_reuse_node(source: Path, project: Iterable[Path]) -> bool:
    """`project` has the files that the source may import."""
    needs_a_process = any(NEEDS_A_PROCESS.search(file.read_bytes()) for file in project if file.is_file())
    return not needs_a_process and bool(READS_AS_THE_TEMPLATE.search(source.read_bytes()))
