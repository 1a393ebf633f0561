"""Run a program that has to work."""

import subprocess


def run(*command: str, timeout_s: float = 180, text: str | None = None) -> str:
    """Return the command's standard output. `text` is its input."""
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=timeout_s)
    assert done.returncode == 0, f"{' '.join(command)}: {done.stderr.strip()}"
    return done.stdout
