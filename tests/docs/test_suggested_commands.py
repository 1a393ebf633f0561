"""Every command of ours that a page or a message suggests is accepted by its parser."""

import re
import shlex
from collections.abc import Iterator

import click
import pytest
from markdown_it import MarkdownIt

from client.cli import client
from raft_zmq.cli.ctl import raftctl
from raft_zmq.cli.node import run as raft_node
from raftlab.cli import raftlab
from tests import ROOT
from tests.docs.documents import documents, messages
from tests.docs.named_tests import tracked

PROGRAMS = {
    "raftctl": raftctl,
    "raft-node": raft_node,
    "raftlab": raftlab,
    "python -m client": client,
}
COMMAND = re.compile(rf"(?<![\w/.=-])({'|'.join(PROGRAMS)})(?![\w.:/-])((?:'[^'\n]*'|\"[^\"\n]*\"|[^`\n|;&#<>)'\"])*)")
PLACEHOLDER = re.compile(r"[A-Z…${]|\.\.\.")
# In a message, only an option or a value tells a command without quotes from a sentence.
UNQUOTED = re.compile(r"(?:^|: |  )(raft(?:lab|ctl) [^`\n]*?)(?=$|  |[.,] |\.$)", re.MULTILINE)
MAKE = re.compile(r"(?:^|\$ |&& |=\S+ )make ((?:[a-z.][\w.-]*(?: |$))+)", re.MULTILINE)
PLAYBOOK = re.compile(r"ansible-playbook (?:-i \S+ )?((?:site|playbooks/\w+)\.yml)")


def code_in_pages() -> Iterator[tuple[str, bool]]:
    """Each piece of code, and whether it is a block. Prose may name a command without its arguments."""
    for path in documents():
        for token in MarkdownIt("commonmark").enable("table").parse(path.read_text(encoding="utf-8")):
            if token.type in ("fence", "code_block"):
                text = token.content.replace("\\\n", " ")
                yield "\n".join(re.findall(r"(?m)^\$ .*", text)) if token.info == "console" else text, True
            yield from ((child.content, False) for child in token.children or () if child.type == "code_inline")


def code_in_messages() -> Iterator[tuple[str, bool]]:
    for path in tracked("raft_zmq/*.py", "raftlab/*.py", "client/*.py", "*.po", "roles/*.yml", "chart/templates"):
        if re.search(r"raft(lab|ctl|-node) |`make |ansible-playbook |python -m", path.read_text(encoding="utf-8")):
            for message in messages(path):
                yield from ((" ".join(code.split()), False) for code in re.findall(r"`([^`]+)`", message))
                yield from ((code, False) for code in UNQUOTED.findall(message) if re.search("VALUE| -", code))


@pytest.fixture(scope="module")
def suggested():
    return sorted({*code_in_pages(), *code_in_messages()})


def usage_error(command: click.Command, words: list[str], is_whole: bool) -> str:
    """Parse without running anything, and without opening the files that the words name."""
    context = click.Context(command, resilient_parsing=False)
    parser = command.make_parser(context)
    try:
        values, rest, _ = parser.parse_args([*words])
        if values.get("help") is True or values.get("version") is True:
            return ""
        for parameter in command.params:
            check_value(parameter, values.get(parameter.name), is_whole)
    except click.UsageError as error:
        is_only_named = not is_whole and " requires " in error.format_message()
        return "" if is_only_named else error.format_message()

    if not rest or PLACEHOLDER.search(rest[0]):
        return ""
    below = command.get_command(context, rest[0]) if isinstance(command, click.Group) else None
    return usage_error(below, rest[1:], is_whole) if below else f"unexpected {rest[0]}"


def check_value(parameter: click.Parameter, value: object, is_whole: bool) -> None:
    if (
        is_whole
        and parameter.required
        and not parameter.envvar
        and not (value and isinstance(value, str | tuple | list))
    ):
        raise click.MissingParameter(param=parameter)

    is_plain = isinstance(parameter.type, click.Choice | click.types.IntParamType | click.types.FloatParamType)
    if is_plain and isinstance(value, str) and not PLACEHOLDER.search(value):
        parameter.type.convert(value, parameter, None)


def errors_in(code: str, is_whole: bool) -> list[str]:
    found = []
    for program, arguments in COMMAND.findall(re.sub(r"\{\{.*?\}\}|\{\w*\}", "VALUE", code)):
        if error := usage_error(PROGRAMS[program], shlex.split(arguments), is_whole and "[" not in arguments):
            found.append(f"{program} {arguments}: {error}")
    return found


@pytest.mark.slow
def test_parsers_accept_the_commands(suggested):
    assert sum(len(COMMAND.findall(code)) for code, _ in suggested) > 200
    assert [error for code, is_whole in suggested for error in errors_in(code, is_whole)] == []


def test_make_targets_and_playbooks_exist(suggested):
    rules = re.findall(r"(?m)^([\w. -]+):(?!=)", (ROOT / "Makefile").read_text())
    targets = {target for code, _ in suggested for words in MAKE.findall(code) for target in words.split()}
    playbooks = {playbook for code, _ in suggested for playbook in PLAYBOOK.findall(code)}

    assert "lab" in targets <= set(" ".join(rules).split())
    assert "site.yml" in playbooks == {playbook for playbook in playbooks if (ROOT / playbook).exists()}
