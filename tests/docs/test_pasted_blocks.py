"""A block of the manual that is pasted at once destroys nothing after one of its commands has failed."""

import re
import subprocess

import pytest
from markdown_it import MarkdownIt

from tests.docs.manual import PAGES

DESTRUCTIVE = re.compile(r"kubectl (delete (pvc|secret)|replace|scale|patch|rollout restart)|rotate retire")
PROGRAMS = ("kubectl", "helm", "raftctl", "openssl", "rotate", "ansible-playbook")
BLOCKS = [
    token.content
    for page in [*sorted(PAGES.glob("*.md")), PAGES.parent / "reference" / "kubernetes.md"]
    for token in MarkdownIt("commonmark").parse(page.read_text())
    if token.type == "code_block" and DESTRUCTIVE.search(token.content) and "() {" not in token.content
]


def commands_run(block, folder, failing=0):
    """Run the block with stand-ins, of which the one that starts as number `failing` fails."""
    calls = folder / "calls"
    calls.write_text("")
    count = f'echo "$FUNCNAME $*" >>calls; [ $(wc -l <calls) -ne {failing} ]'
    stand_ins = "".join(f"{program}() {{ {count}; }}\n" for program in PROGRAMS)

    subprocess.run(["bash", "-c", stand_ins + block], cwd=folder, input="", capture_output=True, timeout=10)
    return calls.read_text().splitlines()


@pytest.mark.parametrize("block", BLOCKS, ids=lambda block: block[:40])
def test_nothing_is_destroyed_after_the_first_command_fails(block, tmp_path):
    assert commands_run(block, tmp_path), "the stand-ins run"

    _, *later = commands_run(block, tmp_path, failing=1)

    assert [command for command in later if DESTRUCTIVE.search(command)] == []
