"""With this folder on PYTHONPATH, Python on Linux lacks what macOS lacks: some calls, netlink, /proc and /sys."""

import asyncio  # noqa: F401 - these modules choose their implementation by the platform, so they load first
import ctypes.util  # noqa: F401
import errno
import os
import platform
import resource
import shutil  # noqa: F401
import signal
import socket
import sys
import sysconfig
import tempfile
import time
import urllib.request  # noqa: F401
import uuid  # noqa: F401

NETLINK = socket.AF_NETLINK
LINUX_ONLY = {
    os: "fdatasync posix_fallocate posix_fadvise sched_getaffinity sched_setaffinity pidfd_open memfd_create eventfd "
    "pipe2 O_TMPFILE O_DIRECT waitid getrandom splice",
    time: "CLOCK_BOOTTIME",
    socket: "AF_NETLINK TCP_USER_TIMEOUT TCP_KEEPIDLE TCP_QUICKACK SO_PEERCRED",
    signal: "SIGPWR sigtimedwait sigwaitinfo",
    resource: "prlimit",
}


def hide(path):
    if isinstance(path, str | os.PathLike) and str(path).startswith(("/proc", "/sys/")):
        raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), str(path))


def audit(event, arguments):
    if event in ("open", "os.listdir", "os.scandir"):
        hide(arguments[0])
    elif event == "socket.__new__" and arguments[1] == NETLINK:
        raise OSError(errno.EAFNOSUPPORT, os.strerror(errno.EAFNOSUPPORT))


def stat(path, *arguments, real=os.stat, **options):
    hide(path)
    return real(path, *arguments, **options)


sysconfig.get_config_vars()
sys.platform = "darwin"
platform.system = lambda: "Darwin"
platform.machine = lambda: "arm64"
for module, names in LINUX_ONLY.items():
    for name in names.split():
        vars(module).pop(name, None)
os.process_cpu_count = os.cpu_count  # on Linux, it uses sched_getaffinity
tempfile._O_TMPFILE_WORKS = False
sys.addaudithook(audit)
os.stat = stat
