"""The scrub evicts a file from the page cache, also where posix_fadvise is missing."""

import errno
import mmap
import os
import sys

import pytest

from raft_zmq.storage import page_cache


def test_partial_last_page_is_evicted_too(monkeypatch):
    calls = []
    monkeypatch.setattr(sys, "platform", "linux")
    monkeypatch.setattr(os, "POSIX_FADV_DONTNEED", 4, raising=False)
    monkeypatch.setattr(os, "posix_fadvise", lambda *arguments: calls.append(arguments), raising=False)
    page_cache.evict(7, mmap.PAGESIZE + 1)
    assert calls == [(7, 0, 2 * mmap.PAGESIZE, 4)]


def test_macos_invalidates_a_mapping_of_the_file(monkeypatch, tmp_path):
    monkeypatch.delattr(os, "posix_fadvise", raising=False)
    path = tmp_path / "file"
    path.write_bytes(b"data")
    with path.open("rb") as file:
        page_cache.evict(file.fileno(), 4)
        assert file.read() == b"data"

    with pytest.raises(OSError, match=os.strerror(errno.EBADF)):
        page_cache.evict(-1, 4)
