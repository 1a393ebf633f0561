"""The output of the scenario: numbered steps with expected and actual results."""

import time
from collections.abc import Iterator
from contextlib import contextmanager

import click
import msgspec

from raft_zmq.errors import RaftLabError


class LoggedStep(msgspec.Struct):
    """A step; `expected` and `got` are printed at its end."""

    number: int
    title: str
    expected: str
    got: str = ""
    passed: bool = False

    def log(self, text: str) -> None:
        click.echo(f"    {text}")

    def check(self, passed: bool, got: str) -> None:
        """Store the result `got`; raises RaftLabError if the check has not passed."""
        self.got = got
        if not passed:
            raise RaftLabError(got)


class ScenarioLog(msgspec.Struct):
    """Prints the steps and stores their results. The client serves it at GET /progress."""

    name: str
    url: str
    service: str
    state: str = "running"  # finally passed or failed
    steps: list[LoggedStep] = []

    @contextmanager
    def step(self, title: str, expected: str) -> Iterator[LoggedStep]:
        """Run the body as the next step. A RaftLabError in it fails the step, and the run continues."""
        step = LoggedStep(len(self.steps) + 1, title, expected)
        self.steps.append(step)
        click.secho(f"\nStep {step.number}: {title}", bold=True)
        started = time.monotonic()
        try:
            yield step
            step.passed = True
        except RaftLabError as error:
            step.got = str(error)
        click.echo(f"    expected: {expected}\n    got:      {step.got}")
        result = click.style("ok", "green") if step.passed else click.style("FAILED", "red")
        click.echo(f"    {result} ({time.monotonic() - started:.3f} s)")

    def result(self) -> bool:
        """Print the result line and return whether every step passed."""
        failed = [step for step in self.steps if not step.passed]
        passed = bool(self.steps) and not failed
        self.state = "passed" if passed else "failed"
        click.echo()
        for step in failed:
            click.echo(f"FAILED: step {step.number}, {step.title}: {step.got}")
        summary = f"RESULT: {self.state}, {len(self.steps) - len(failed)} of {len(self.steps)} steps passed"
        click.secho(summary, fg="green" if passed else "red")
        return passed
