#!/usr/bin/env python
"""List the processes. This is a small subset of ps."""

import argparse
import contextlib
import grp
import os
import pwd
import time
from collections.abc import Callable
from pathlib import Path

COLUMNS = (
    "pid",
    "ppid",
    "uid",
    "gid",
    "user",
    "group",
    "state",
    "nlwp",
    "rss",
    "vsz",
    "pcpu",
    "pmem",
    "lstart",
    "comm",
    "args",
)
TICKS_PER_S = os.sysconf("SC_CLK_TCK")


def describe(pid: int) -> dict[str, object]:
    """Return the value of each column for a process."""
    status = _read_table(f"/proc/{pid}/status")
    uid, gid = int(status["Uid"][1]), int(status["Gid"][1])  # the effective ones
    rss_kib, vsz_kib = (int(status.get(name, ["0"])[0]) for name in ("VmRSS", "VmSize"))  # a zombie has no memory
    name = _read(f"/proc/{pid}/comm").strip()
    arguments = _read(f"/proc/{pid}/cmdline").replace("\0", " ").split()

    stat = _read(f"/proc/{pid}/stat").rpartition(")")[2].split()
    user_s, system_s, started_s = (int(stat[field]) / TICKS_PER_S for field in (11, 12, 19))
    age_s = float(_read("/proc/uptime").split()[0]) - started_s

    return {
        "pid": pid,
        "ppid": status["PPid"][0],
        "uid": uid,
        "gid": gid,
        "user": _name(pwd.getpwuid, uid),
        "group": _name(grp.getgrgid, gid),
        "state": status["State"][0],
        "nlwp": status["Threads"][0],
        "rss": rss_kib,
        "vsz": vsz_kib,
        "pcpu": round(100 * (user_s + system_s) / max(age_s, 1 / TICKS_PER_S), 1),
        "pmem": round(100 * rss_kib / int(_read_table("/proc/meminfo")["MemTotal"][0]), 1),
        "lstart": time.ctime(int(_read_table("/proc/stat")["btime"][0]) + started_s),
        "comm": name,
        "args": " ".join(arguments) or f"[{name}]",
    }


def _read(path: str) -> str:
    return Path(path).read_text(encoding="utf-8", errors="replace")


def _read_table(path: str) -> dict[str, list[str]]:
    return {name.rstrip(":"): values for name, *values in map(str.split, _read(path).splitlines())}


def _name(look_up: Callable[[int], pwd.struct_passwd | grp.struct_group], number: int) -> object:
    try:
        return look_up(number)[0]
    except KeyError:
        return number


def parse_columns(text: str) -> list[str]:
    """Return the names in a list such as `pid:50,args`. Nothing is truncated, so a width has no effect."""
    columns = [column.partition(":")[0] for column in text.split(",")]
    if not set(columns) <= set(COLUMNS):
        raise argparse.ArgumentTypeError(f"expected some of {','.join(COLUMNS)}, found {text}")
    return columns


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("-A", "-e", "-w", action="store_true", help="all processes, in full width (the default)")
    parser.add_argument("-p", dest="pid", type=int, help="only this process")
    parser.add_argument("-o", dest="columns", type=parse_columns, default="pid,user,rss,args", help=",".join(COLUMNS))
    options = parser.parse_args()

    rows = [[column.upper() for column in options.columns]]
    for pid in [options.pid] if options.pid else sorted(int(path.name) for path in Path("/proc").glob("[0-9]*")):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has exited
            process = describe(pid)
            rows.append([str(process[column]) for column in options.columns])

    for row in rows:
        print(" ".join(cell.ljust(8) for cell in row).rstrip())
    parser.exit(0 if rows[1:] else 1)


if __name__ == "__main__":
    main()
