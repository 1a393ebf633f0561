"""Endless loops for a student's class, which reach the grader's limit on CPU time without the wait."""

from textwrap import indent

OUT_OF_CPU_TIME = "Your class did not return within 2 s. Look for an infinite loop."

# The clock is a timer in the process of the class. If the grader has set none, this sets none either.
SKIP_AHEAD = "import signal; signal.setitimer(signal.ITIMER_PROF, min(signal.getitimer(signal.ITIMER_PROF)[0], 0.05))"


def without_wait(loop: str, columns: int = 0) -> str:
    """Indent the loop, after a line that advances the clock to just before the limit."""
    return indent(f"{SKIP_AHEAD}\n{loop}\n", " " * columns)
