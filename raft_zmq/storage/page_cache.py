"""Evict a file from the page cache, so that the next read comes from the device."""

import ctypes
import mmap
import os
import sys

_MS_INVALIDATE = 2
_MAP_FAILED = ctypes.c_void_p(-1).value


def evict(descriptor: int, length: int) -> None:
    """Evict the synced pages that hold the first `length` bytes. Raises OSError."""
    length += -length % mmap.PAGESIZE  # a partial page would stay
    if sys.platform != "darwin" and hasattr(os, "posix_fadvise"):
        os.posix_fadvise(descriptor, 0, length, os.POSIX_FADV_DONTNEED)
    elif length:
        _invalidate(descriptor, length)


def _invalidate(descriptor: int, length: int) -> None:
    """Evict the file's first `length` bytes from the page cache with msync(MS_INVALIDATE).

    This is for macOS, where F_NOCACHE still reads the pages that are already cached. Python's mmap lacks the flag.
    """
    libc = ctypes.CDLL(None, use_errno=True)
    libc.mmap.restype = ctypes.c_void_p
    size = ctypes.c_size_t(length)
    address = libc.mmap(None, size, mmap.PROT_READ, mmap.MAP_SHARED, descriptor, ctypes.c_int64(0))
    if address == _MAP_FAILED:
        raise _last_error()

    try:
        if libc.msync(ctypes.c_void_p(address), size, _MS_INVALIDATE):
            raise _last_error()
    finally:
        libc.munmap(ctypes.c_void_p(address), size)


def _last_error() -> OSError:
    return OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
