"""Intercept selected system calls of other programs. Requires Linux, but no privileges.

A thread installs a seccomp filter on itself and then starts the program. The filter applies to all descendants of that
thread, and to nothing else. See `man 2 seccomp` and `man 2 seccomp_unotify`.
"""

import ctypes
import os
import platform
import struct
import sys
from collections.abc import Callable, Collection, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from errno import EBUSY
from fcntl import ioctl
from functools import cache
from select import POLLHUP, POLLIN, poll
from threading import Thread
from typing import NamedTuple


class Processor(NamedTuple):
    """A CPU architecture on Linux: its audit number and its system call numbers."""

    number: int
    seccomp: int
    calls: Mapping[str, int]


class Condition(NamedTuple):
    """Intercept a system call only if the argument at this position has one of these bits set."""

    position: int
    bits: int


class BlockedCall(NamedTuple):
    """A system call in which a thread is blocked. The name is empty if the program is for another architecture."""

    name: str
    thread: int
    arguments: tuple[int, ...]


# Decides a system call's result: an errno, 0 to succeed without executing it, or None to let the kernel execute it.
Answer = Callable[[BlockedCall], int | None]

PROCESSORS = {
    "x86_64": Processor(
        number=0xC000003E,
        seccomp=317,
        calls={
            "open": 2,
            "msync": 26,
            "fsync": 74,
            "fdatasync": 75,
            "rename": 82,
            "sync": 162,
            "io_setup": 206,
            "openat": 257,
            "renameat": 264,
            "sync_file_range": 277,
            "syncfs": 306,
            "renameat2": 316,
            "pwritev2": 328,
            "io_uring_setup": 425,
            "openat2": 437,
        },
    ),
    "aarch64": Processor(
        number=0xC00000B7,
        seccomp=277,
        calls={
            "io_setup": 0,
            "renameat": 38,
            "openat": 56,
            "sync": 81,
            "fsync": 82,
            "fdatasync": 83,
            "sync_file_range": 84,
            "msync": 227,
            "syncfs": 267,
            "renameat2": 276,
            "pwritev2": 287,
            "io_uring_setup": 425,
            "openat2": 437,
        },
    ),
}

# BPF instructions, and the filter's return values
LOAD, IF_EQUAL, IF_ANY_BIT, RETURN = 0x20, 0x15, 0x45, 0x06
ALLOW, ASK, NOT_IMPLEMENTED = 0x7FFF0000, 0x7FC00000, 0x00050026
CALL_AT, PROCESSOR_AT, ARGUMENTS_AT = 0, 4, 16  # offsets in seccomp_data

NO_NEW_PRIVILEGES = 38  # prctl: without it, only root can install a filter
SET_FILTER, WITH_LISTENER, ONLY_KILLABLE = 1, 8, 32  # seccomp; the last one needs Linux 5.19
NEXT, REPLY = 0xC0502100, 0xC0182101  # ioctl
NOTIFICATION, RESPONSE = struct.Struct("=QIIiIQ6Q"), struct.Struct("=QqiI")
EXECUTE = 1  # flag of a response

NEEDS_LINUX = "disk faults need Linux on x86-64 or ARM64. Run the lab in a Linux container or virtual machine"
FORBIDDEN = (
    "this system does not allow seccomp filters ({}). Disk faults need Linux 5.5 or later and, in a container, a "
    "profile that allows the `seccomp` system call"
)
HAS_LISTENER = (
    "another program already intercepts system calls with seccomp, and Linux allows only one. WSL 2 does so with "
    "mirrored networking: set networkingMode=nat in .wslconfig, and run `wsl --shutdown`"
)


class _Filter(ctypes.Structure):
    _fields_ = (("length", ctypes.c_ushort), ("instructions", ctypes.c_char_p))


class NotAllowedError(Exception):
    """The system does not support seccomp notifications, or forbids them."""


def is_possible() -> bool:
    """Whether the lab can intercept system calls on this system."""
    return not problem()


@cache
def problem() -> str:
    """Why system calls cannot be intercepted here, with the fix; "" if they can. Finds out by installing a filter."""
    try:
        watch(lambda: None, {}, (), lambda _: None)
    except NotAllowedError as error:
        return str(error)
    return ""


def watch[T](
    start: Callable[[], T], asked: Mapping[str, Condition | None], missing: Collection[str], answer: Answer
) -> tuple[T, Thread]:
    """Call `start` to launch a program, and then handle the `asked` system calls of all its processes.

    The `missing` calls fail with ENOSYS. The returned thread runs until all the processes have exited. Raises
    NotAllowedError, or whatever `start` raises.
    """
    if sys.platform != "linux" or platform.machine() not in PROCESSORS:
        raise NotAllowedError(NEEDS_LINUX)
    processor = PROCESSORS[platform.machine()]
    program = _filter(processor, asked, missing)

    def start_below_filter() -> tuple[int, T]:
        listener = _set_filter(processor, program)
        try:
            return listener, start()
        except BaseException:
            os.close(listener)
            raise

    with ThreadPoolExecutor(1) as thread:  # the thread exits here, but the program keeps the filter
        listener, started = thread.submit(start_below_filter).result()
    names = {number: name for name, number in processor.calls.items()}
    watcher = Thread(target=_answer_all, args=(listener, processor.number, names, answer), daemon=True)
    watcher.start()
    return started, watcher


def _filter(processor: Processor, asked: Mapping[str, Condition | None], missing: Collection[str]) -> bytes:
    """The BPF program that the kernel runs before each system call. Jumps are counts of instructions to skip."""
    program = [
        (LOAD, 0, 0, PROCESSOR_AT),
        (IF_EQUAL, 1, 0, processor.number),
        (RETURN, 0, 0, ASK),
        (LOAD, 0, 0, CALL_AT),
    ]
    for name in processor.calls.keys() & missing:
        program += [(IF_EQUAL, 0, 1, processor.calls[name]), (RETURN, 0, 0, NOT_IMPLEMENTED)]
    for name, condition in asked.items():
        if name not in processor.calls:
            continue
        then = [(RETURN, 0, 0, ASK)]
        if condition:
            at = ARGUMENTS_AT + 8 * condition.position
            then = [(LOAD, 0, 0, at), (IF_ANY_BIT, 0, 1, condition.bits), *then, (RETURN, 0, 0, ALLOW)]
        program += [(IF_EQUAL, 0, len(then), processor.calls[name]), *then]
    program.append((RETURN, 0, 0, ALLOW))
    return b"".join(struct.pack("=HBBI", *instruction) for instruction in program)


def _set_filter(processor: Processor, program: bytes) -> int:
    """Install the filter on this thread. Returns the notification descriptor. Raises NotAllowedError."""
    system = ctypes.CDLL(None, use_errno=True)
    system.prctl(NO_NEW_PRIVILEGES, 1, 0, 0, 0)
    described = ctypes.byref(_Filter(len(program) // 8, program))
    for flags in (WITH_LISTENER | ONLY_KILLABLE, WITH_LISTENER):
        listener: int = system.syscall(processor.seccomp, SET_FILTER, flags, described)
        if listener >= 0:
            return listener
    code = ctypes.get_errno()
    raise NotAllowedError(HAS_LISTENER if code == EBUSY else FORBIDDEN.format(os.strerror(code)))


def _answer_all(listener: int, processor: int, names: Mapping[int, str], answer: Answer) -> None:
    """Handle notifications until no process uses the filter anymore."""
    events = poll()
    events.register(listener, POLLIN)
    try:
        while not events.poll()[0][1] & POLLHUP:
            with suppress(FileNotFoundError, InterruptedError):  # the thread was killed or is no longer waiting
                notification = ioctl(listener, NEXT, bytes(NOTIFICATION.size))
                identity, thread, _, number, found, _, *arguments = NOTIFICATION.unpack(notification)
                name = names[number] if found == processor else ""
                error = answer(BlockedCall(name, thread, tuple(arguments)))
                response = (0, EXECUTE) if error is None else (-error, 0)
                ioctl(listener, REPLY, RESPONSE.pack(identity, 0, *response))
    finally:
        os.close(listener)  # otherwise, the program would wait forever
