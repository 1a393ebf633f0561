"""`--help` lists the commands without importing them."""

import subprocess
import sys

import click
import pytest

from raft_zmq.cli import ctl
from raftlab import cli


@pytest.mark.parametrize(("module", "group"), [(ctl, ctl.raftctl), (cli, cli.raftlab)], ids=["raftctl", "raftlab"])
def test_help_has_each_summary_and_imports_no_command(module, group):
    code = f"""
import sys
from {module.__name__} import {group.name} as group
group.main(["--help"], standalone_mode=False, terminal_width=200)
print(*sys.modules)
"""
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    *lines, imported = (line.split() for line in done.stdout.splitlines())

    for section in module.COMMANDS.values():
        for name, source in section.items():
            summary = group.get_command(click.Context(group), name).get_short_help_str(200)
            assert [name, *summary.split()] in lines
            assert source not in imported
