"""Run `raftlab` in the test's process."""

from pathlib import Path

from click.testing import CliRunner

from raftlab.cli import raftlab

NODE = Path(__file__).with_name("samples") / "lin_kv_node.py"


def run(*arguments):
    return CliRunner().invoke(raftlab, [*map(str, arguments)], catch_exceptions=False, standalone_mode=False).output
