"""The names that a release's user docs, examples and templates show.

    python -m tests.released.documented_names COMMIT    writes that release's names to documented-names.tsv

The fields of files, metrics, log events, JSON output and the wire protocol are not listed.
"""

import ast
import json
import re
import subprocess
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

LIST = Path(__file__).with_name("documented-names.tsv")
SHOWN = re.compile(
    r"(chart/)?README.md|docs/(?!develop/|.*/(deprecated-names|older-versions)).*\.md|examples/.*"
    r"|raftlab/(.*/(templates|course_files)/.*|learning/\w*template.py)"
)

Texts = Mapping[str, str]  # by path


class Name(NamedTuple):
    """A line of the list. A Python name is "module" or "module:name.member"; a flag follows its command."""

    kind: str
    name: str
    page: str
    signature: str = ""  # such as "key * timeout_s=": the order, what is keyword-only, and what is optional


def listed() -> list[Name]:
    return [Name(*line.split("\t")) for line in LIST.read_text(encoding="utf-8").splitlines()]


def _git(*arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], encoding="utf-8")


def _sections(text: str) -> list[tuple[str, str]]:
    return re.findall(r"(?ms)^#{2,3} ([^\n]+)\n(.*?)(?=^#{2,3} |\Z)", text)


def _rows(text: str) -> list[tuple[str, str]]:
    """The first cell and the rest of each table row that starts with code."""
    return re.findall(r"(?m)^\| `([^`]+)` \|(.*)", text)


def _signature(function: ast.FunctionDef) -> str:
    arguments = function.args
    required = len(arguments.args) - len(arguments.defaults)
    words = [each.arg + "=" * (place >= required) for place, each in enumerate(arguments.args) if each.arg != "self"]
    if arguments.kwonlyargs:
        keywords = zip(arguments.kwonlyargs, arguments.kw_defaults, strict=True)
        words += ["*", *(each.arg + "=" * bool(default) for each, default in keywords)]
    return " ".join(words)


def _imported_names(pages: Texts, commit: str) -> Iterator[Name]:
    everything = "\n".join(pages.values())
    for page, text in pages.items():
        for module, names in re.findall(r"from ((?:raft_zmq|raftlab)[\w.]*) import ([\w, ]+)", text):
            for name in re.findall(r"\w+", names):
                yield Name("python", f"{module}:{name}", page)
                if module.startswith("raftlab"):
                    source = _git("show", f"{commit}:{module.replace('.', '/')}/__init__.py")
                    for member, signature in _lesson_members(source, name, everything):
                        yield Name("python", f"{module}:{member}", page, signature)
        for module in re.findall(r"`((?:raft_zmq|raftlab)\.[a-z_.]+)`(?! logger)", text):
            yield Name("python", module, page)


def _lesson_members(source: str, name: str, shown: str) -> Iterator[tuple[str, str]]:
    """The constructor of a class that students use, and those of its methods that some page calls."""
    for definition in ast.parse(source).body:
        if isinstance(definition, ast.ClassDef) and definition.name == name:
            fields = [each for each in definition.body if isinstance(each, ast.AnnAssign)]
            yield name, " ".join(ast.unparse(field.target) + "=" * bool(field.value) for field in fields)
            for method in definition.body:
                if isinstance(method, ast.FunctionDef) and f".{method.name}(" in shown:
                    yield f"{name}.{method.name}", _signature(method)


def _api_names(pages: Texts) -> Iterator[Name]:
    page = "docs/reference/python-api.md"
    for name, _ in _rows(pages[page].partition("\n## ")[0]):
        yield Name("python", f"raft_zmq:{name}", page)
    for title, body in _sections(pages[page]):
        call = re.search(r"```python\n(?:async with |async |with )?(\w+\(.*)\n```", body)
        signature = _signature(ast.parse(f"def {call[1]}: pass").body[0]) if call else ""
        yield Name("python", f"raft_zmq:{title}", page, signature)
        for field, _ in _rows(body):
            yield Name("python", f"raft_zmq:{title}.{field}", page)


def _command_names(pages: Texts) -> Iterator[Name]:
    page = "docs/reference/commands.md"
    for command, body in _sections(pages[page]):
        yield Name("command", command, page)
        choices = re.findall(rf"(?m)^`{re.escape(command)} .*\{{(.*)\}}", body)
        for option, _ in _rows(body):
            choices += re.findall(r"\[(.*)\]", option)
            for flag in re.findall(r"(?<![\w\[|-])--?[a-z][\w-]*", option.partition("[")[0]):
                yield Name("flag", f"{command} {flag}", page)
        for alternatives in choices:
            yield from (Name("choice", f"{command} {choice}", page) for choice in re.split(r"\\?\|", alternatives))


def _client_names(pages: Texts) -> Iterator[Name]:
    """`python -m client` has no reference, so its names come from the command lines that pages show."""
    for page, text in pages.items():
        for line in re.findall(r"python -m client (.*)", text) + re.findall(r"`client.args` \| `(.*?)`", text):
            command = "client"
            for word in re.findall(r"(?<![\w/.-])(?:--[a-z-]+|run|bench|workload|follow)(?![\w/])", line):
                if word.startswith("-"):
                    yield Name("flag", f"{command} {word}", page)
                else:
                    command += f" {word}"
                    yield Name("command", command, page)


def _setting_names(pages: Texts, commit: str) -> Iterator[Name]:
    page = "docs/reference/settings.md"
    for name, _ in _rows(pages[page].partition("## All settings")[2]):
        yield Name("setting", name, page)

    page = "chart/README.md"
    for name, rest in _rows(pages[page].partition("| value | default |")[2]):
        yield Name("chart", name, page)
        default = json.loads(re.match(r" `(.*?)` \|", rest)[1])
        if isinstance(default, dict) and name.startswith("image."):
            yield from (Name("chart", f"{name}.{key}", page) for key in default)

    page = "inventory/group_vars/lab/lab.yml"  # the docs send users there for the list of settings
    for name in re.findall(r"(?m)^(\w+):", _git("show", f"{commit}:{page}")):
        yield Name("lab", name, page)


def _mentioned_names(pages: Texts, commit: str) -> Iterator[Name]:
    targets = re.findall(r"(?m)^([\w.-]+):", _git("show", f"{commit}:Makefile"))
    playbooks = re.findall(r".*\.yml", _git("ls-tree", "--name-only", commit, "site.yml", "playbooks/"))
    for page, text in pages.items():
        if not page.endswith(".md"):
            continue
        for name in re.findall(r"\blab_[a-z_]+", text) + re.findall(r"-e '?([a-z_]+)=", text):
            yield Name("lab", name, page)
        for name in re.findall(r"\b(?:RAFTCTL|RAFTLAB)_[A-Z_]+|\bRAFT_CONFIG\b", text):
            yield Name("variable", name, page)
        for name in re.findall(r"make ([\w.-]*\w)", text):
            if name in targets:
                yield Name("make", name, page)
        for playbook in playbooks:
            if re.search(rf"[`/ ]{re.escape(Path(playbook).name)}\b", text):
                yield Name("playbook", playbook, page)


def _write_list(commit: str) -> None:
    paths = filter(SHOWN.fullmatch, _git("ls-tree", "-r", "--name-only", commit).splitlines())
    pages = {path: _git("show", f"{commit}:{path}") for path in paths}
    found = (
        *_imported_names(pages, commit),
        *_api_names(pages),
        *_command_names(pages),
        *_client_names(pages),
        *_setting_names(pages, commit),
        *_mentioned_names(pages, commit),
    )

    names: dict[tuple[str, str], Name] = {}
    for name in found:
        if name.signature or (name.kind, name.name) not in names:
            names[name.kind, name.name] = name
    LIST.write_text("".join("\t".join(name).rstrip() + "\n" for name in sorted(names.values())), encoding="utf-8")


if __name__ == "__main__":
    _write_list(sys.argv[1])
