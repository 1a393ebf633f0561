"""Run servers with and without reusing their processes."""

import contextlib
import gc

from raftlab.learning import Entry
from raftlab.learning.runtime.languages import reusable_launcher
from raftlab.learning.runtime.processes import ProgramHost
from raftlab.learning.runtime.program import ProgramError

START = {"type": "start", "me": "n1", "peers": ["n2"], "current_term": 0, "voted_for": "", "log": [Entry(0, 0)]}


def replaced(text, old, new):
    assert text.count(old) == 1
    return text.replace(old, new)


@contextlib.contextmanager
def without_reuse(program):
    hidden = reusable_launcher(program).rename(program.with_name("hidden"))
    try:
        yield
    finally:
        hidden.rename(reusable_launcher(program))


def start(host, printed=None):
    server = host.start_server(False, [].append if printed is None else printed.append)
    server.ask(START)
    return server


def outcomes(program, *commands):
    """Give each command to a new server, and return their errors and output."""
    seen = []
    with contextlib.closing(ProgramHost(program, is_class=False)) as host:
        for command in commands:
            try:
                start(host, seen).ask({"type": "command", "command": command})
            except ProgramError as error:
                seen.append(f"{error}\n")
            gc.collect()  # the error's traceback refers to the server
    return "".join(seen)
