"""Limit where a process may write, with Linux's Landlock, which needs no privileges.

https://docs.kernel.org/userspace-api/landlock.html
"""

import ctypes
import os
import struct
import sys
from collections.abc import Iterable
from pathlib import Path

CREATE_RULESET, ADD_RULE, RESTRICT_SELF = 444, 445, 446  # system calls, the same on x86 and ARM
CREATE_RULESET_VERSION = 1
RULE_PATH_BENEATH = 1
PR_SET_NO_NEW_PRIVS = 38

WRITE_FILE = 1 << 1
REMOVE_AND_MAKE = sum(1 << bit for bit in range(4, 13))  # for each kind of file
REFER = 1 << 13  # move to another folder, which version 1 always refuses
TRUNCATE = 1 << 14
RIGHTS_SINCE_VERSION = {1: WRITE_FILE | REMOVE_AND_MAKE, 2: REFER, 3: TRUNCATE}


def version() -> int:
    """The kernel's version of Landlock, or 0 if it has none."""
    if sys.platform != "linux":
        return 0
    try:
        return _call("syscall", CREATE_RULESET, 0, 0, CREATE_RULESET_VERSION)
    except OSError:
        return 0


def allow_writes_only_to(paths: Iterable[Path]) -> None:
    """Restrict this thread and everything that it starts, for good. Requires Landlock. Raises OSError."""
    rights = sum(added for since, added in RIGHTS_SINCE_VERSION.items() if since <= version())
    attributes = struct.pack("=Q", rights)
    ruleset = _call("syscall", CREATE_RULESET, attributes, len(attributes), 0)
    try:
        for path in paths:
            _allow(ruleset, path, rights if path.is_dir() else WRITE_FILE)
        _call("prctl", PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
        _call("syscall", RESTRICT_SELF, ruleset, 0)
    finally:
        os.close(ruleset)


def _allow(ruleset: int, path: Path, rights: int) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        _call("syscall", ADD_RULE, ruleset, RULE_PATH_BENEATH, struct.pack("=Qi", rights, descriptor), 0)
    finally:
        os.close(descriptor)


def _call(function: str, *arguments: int | bytes) -> int:
    """Call a function of the C library. Raises OSError."""
    words = [ctypes.c_long(each) if isinstance(each, int) else each for each in arguments]
    result: int = getattr(ctypes.CDLL(None, use_errno=True), function)(*words)
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result
