"""Resource limits for a student's program. They apply to every language unless noted otherwise.

"Limits" in docs/learn/teaching.md lists them too.
"""

import contextlib
import os
import site
from pathlib import Path

from raftlab.base.texts import Text

# One event. A server normally responds within a millisecond. Keep CALL_S_MAX < RESPONSE_S_MAX < PROCESS_S_MAX.
RESPONSE_S_MAX = 10.0  # in a browser: BUILT_IN_CHECKS_MAX in raftlab/browser/page/python.js
CALL_S_MAX = 2.0  # CPU time for a Python class, which can then report the line it is executing

# One process
IMPORT_S_MAX = 5.0  # CPU time to import a Python class; other programs start when they get their first event
IMPORT_SEED = 0  # for random numbers that a Python class draws during its import, so that scores are reproducible
LOAD_S_MAX = 60.0
EXIT_S_MAX = 2.0  # from closing its output to exiting; after that, the exit code stays unknown
PROCESS_S_MAX = 60  # CPU time
MEMORY_BYTES_MAX = 1 << 30
FILE_BYTES_MAX = 100 << 20
FILES_MAX = 256
PROCESS_LIMITS = Text(
    t"Each process is limited to {PROCESS_S_MAX} s of CPU time and {MEMORY_BYTES_MAX >> 30} GB of memory."
)
LINE_BYTES_MAX = 64 << 20  # per response

# One submission
SUBMISSION_S_MAX = 1800.0  # for all lessons, with --table; a slow Java submission takes several minutes
BUILD_S_MAX = 300.0  # the first build also compiles Go's standard library
FAILURES_MAX = 3  # unresponsive servers allowed before the remaining scenarios fail without running
PRINTED_LINES_MAX = 12  # per scenario, unless it runs alone
PRINTED_CHARACTERS_MAX = 200  # per line
CALL_CHARACTERS_MAX = 100_000  # printed by a Python class during one event; the rest is dropped

HIDDEN = ("RAFTLAB_SECRET",)  # environment variables withheld from student code
SETTINGS_FOLDERS = (".cache", ".config", ".local", ".local/share", ".local/state")  # each program adds its own entry


def limit_process() -> None:
    """Apply the limits to this process and its children, where the platform supports them."""
    import resource  # unavailable in the browser

    for name, value in (
        ("RLIMIT_CPU", PROCESS_S_MAX),
        ("RLIMIT_DATA", MEMORY_BYTES_MAX),
        ("RLIMIT_FSIZE", FILE_BYTES_MAX),
        ("RLIMIT_NOFILE", FILES_MAX),
        ("RLIMIT_CORE", 0),
    ):
        with contextlib.suppress(AttributeError, ValueError, OSError):  # a lower limit exists, or the platform has none
            resource.setrlimit(getattr(resource, name), (value, value))


def limited_command(*command: str) -> list[str]:
    """A command with the limits of `limit_process`. As a `preexec_fn`, that function makes Python copy its process."""
    limits = {
        "t": PROCESS_S_MAX,
        "d": MEMORY_BYTES_MAX // 1024,
        "f": FILE_BYTES_MAX // 512,  # blocks; those of macOS's shell are twice as large
        "n": FILES_MAX,
        "c": 0,
    }
    settings = "".join(f"ulimit -{option} {value} 2>/dev/null; " for option, value in limits.items())
    return ["/bin/sh", "-c", f'{settings}exec "$@"', "sh", *command]


def environment() -> dict[str, str]:
    """The environment for student processes. A fixed hash seed keeps set order, and thus scores, reproducible."""
    return {name: value for name, value in os.environ.items() if name not in HIDDEN} | {"PYTHONHASHSEED": "0"}


def environment_in(folder: Path) -> dict[str, str]:
    """Like `environment`, with this folder as the home and temporary directory."""
    shared = {name: value for name, value in environment().items() if not name.startswith("XDG_")}
    own = dict.fromkeys(("HOME", "TMPDIR", "TMP", "TEMP"), str(folder))
    return shared | own | {"PYTHONUSERBASE": site.getuserbase()}  # where `pip install --user` has put modules


def link_tools(home: Path) -> None:
    """Link the user's hidden files into a new home directory, in which new files stay private.

    An interpreter may be a version manager's shim, which looks for its installation, settings and caches there.
    """
    real_home = Path(os.path.expanduser("~"))  # noqa: PTH111 - `Path.home` raises if the user has none
    for folder in SETTINGS_FOLDERS:
        (home / folder).mkdir()

    for pattern in (".*", *(f"{folder}/*" for folder in SETTINGS_FOLDERS)):
        for path in real_home.glob(pattern):
            with contextlib.suppress(FileExistsError):  # one of the folders above
                (home / path.relative_to(real_home)).symlink_to(path)
