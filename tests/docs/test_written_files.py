"""The files that the manual's commands write stay out of Git, and keep keys and data from other users."""

import re
import subprocess

from tests.docs.manual import PAGES, commands_in, steps
from tests.docs.named_tests import git

REDIRECT = re.compile(r" > ([\w.-]+)")
COMMANDS = [command for page in sorted(PAGES.glob("*.md")) for command in commands_in(page.read_text())]


def test_git_ignores_every_written_file():
    files = sorted({file for command in COMMANDS for file in REDIRECT.findall(command)})

    assert git("check-ignore", *files) == files


def test_output_of_kubectl_is_saved_with_a_private_umask():
    saving = [command for command in COMMANDS if "kubectl" in command and REDIRECT.search(command)]

    assert saving
    assert [command for command in saving if "(umask 077" not in command] == []


def test_backup_under_a_used_name_fails_and_writes_nothing(tmp_path):
    """Otherwise, old data would pass for a new backup, beside the new Secret."""
    (tmp_path / "monday.backup").write_text("old")
    backup = steps("recovery.md", "Take a backup")[0].text

    script = f"kubectl() {{ echo new; }}; helm() {{ echo new; }}; {backup}"
    done = subprocess.run(["bash", "-c", script], cwd=tmp_path, capture_output=True)

    assert done.returncode != 0
    assert [file.read_text() for file in tmp_path.iterdir()] == ["old"]


def test_only_admins_are_written_to_client_yaml():
    assert set(re.findall(r"keys client (\w+).* > client\.yaml", "\n".join(COMMANDS))) == {"lab", "ops"}
