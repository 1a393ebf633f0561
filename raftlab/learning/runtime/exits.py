"""Explain why a program in another language has exited, from its exit code and its last output."""

import re
import signal

from raftlab.base.texts import Text
from raftlab.learning.runtime.limits import PRINTED_CHARACTERS_MAX, PROCESS_LIMITS

# The line of a stack trace that has the cause. The last few printed lines, which a failure shows, often lack it.
CAUSE = re.compile(
    r"""^(?:
        (?:panic|fatal\ error):[ ]              # Go
        | Exception\ in\ thread\ "[^"]*"[ ]     # Java
        | thread\ .*\ panicked\ at\ (?:.*:\n)?  # Rust
        | (?=[\w.]*Error(?:\ \[\w+\])?:.*\n\s+at\ )  # Node.js, or printed by Java
    )(.+)""",
    re.MULTILINE | re.VERBOSE,
)


def explain_exit(code: int | None, printed: str, stem: str) -> Text:
    """Explain an exit code, which is negative for a signal, or None if unknown. `stem` is the source file's."""
    causes = list(CAUSE.finditer(printed))
    if code and causes:
        return _crash(causes[-1], stem)

    problem = Text("Your program exited instead of waiting for the next event.")
    if code is None:
        return problem
    if code < 0:
        problem = Text(t"Your program was killed by signal {-code}.")
        return Text(t"{problem} {PROCESS_LIMITS}") if -code in (signal.SIGKILL, signal.SIGXCPU) else problem

    problem = Text(t"{problem} Its exit code was {code}.")
    if code:
        return problem
    return Text(  # earlier Go templates return from main, and students keep their copies
        t"{problem} If main returns when it cannot encode a response, print that error. A command must be valid JSON, "
        t"and a null command is a no-op."
    )


def _crash(cause: re.Match[str], stem: str) -> Text:
    reason = cause[1][:PRINTED_CHARACTERS_MAX]
    trace = cause.string[cause.start() :]
    if place := re.search(rf"\b{re.escape(stem)}\.\w+:\d+", trace):
        return Text(t"Your program crashed at {place[0]}: {reason}")
    return Text(t"Your program crashed: {reason}")
