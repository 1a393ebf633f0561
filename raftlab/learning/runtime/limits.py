"""The limits of a student's program. They are the same for each language, unless a reason is beside them.

"Limits" in docs/teaching.md names them, too.
"""

import contextlib
import os

from raftlab.texts import Text

# One event. A server normally responds within a millisecond. Keep CALL_S_MAX < RESPONSE_S_MAX < PROCESS_S_MAX.
RESPONSE_S_MAX = 10.0  # in a browser: BUILT_IN_CHECKS_MAX in raftlab/site/page/python.js
CALL_S_MAX = 2.0  # CPU time of a class in Python, which can report the line that it is executing then

# One process
IMPORT_S_MAX = 5.0  # CPU time of a class in Python; other programs start when they get their first event
LOAD_S_MAX = 60.0
PROCESS_S_MAX = 60  # CPU time
MEMORY_BYTES_MAX = 1 << 30
FILE_BYTES_MAX = 100 << 20
FILES_MAX = 256
PROCESS_LIMITS = Text(
    "A process can use {0} s of CPU time, and {1} GB of memory.", PROCESS_S_MAX, MEMORY_BYTES_MAX >> 30
)
LINE_BYTES_MAX = 64 << 20  # of a response

# One submission
SUBMISSION_S_MAX = 1800.0  # for all lessons, if a whole class is graded; a slow one in Java needs several minutes
BUILD_S_MAX = 300.0  # the first time, Go also builds its library
FAILURES_MAX = 3  # servers that do not respond, until the remaining scenarios fail without a run
PRINTED_LINES_MAX = 12  # in the result of a scenario
PRINTED_CHARACTERS_MAX = 200  # of a line
CALL_CHARACTERS_MAX = 100_000  # that a class in Python prints during one event

HIDDEN = ("RAFTLAB_SECRET",)  # environment variables for the lessons alone


def limit_process() -> None:
    """Limit this process, and all that it starts, as far as the platform can."""
    import resource  # a browser has none

    for name, value in (
        ("RLIMIT_CPU", PROCESS_S_MAX),
        ("RLIMIT_DATA", MEMORY_BYTES_MAX),
        ("RLIMIT_FSIZE", FILE_BYTES_MAX),
        ("RLIMIT_NOFILE", FILES_MAX),
        ("RLIMIT_CORE", 0),
    ):
        with contextlib.suppress(AttributeError, ValueError, OSError):  # a lower limit exists, or the platform has none
            resource.setrlimit(getattr(resource, name), (value, value))


def environment() -> dict[str, str]:
    """The environment of such a process. Sets have the same order in each run, and so the points are the same."""
    return {name: value for name, value in os.environ.items() if name not in HIDDEN} | {"PYTHONHASHSEED": "0"}
