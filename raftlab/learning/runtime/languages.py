"""Build a Raft written in another language, using the locally installed compiler."""

import contextlib
import hashlib
import os
import re
import shlex
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raftlab.base.texts import Text
from raftlab.clusters.linux.process_group import run
from raftlab.learning.runtime.limits import BUILD_S_MAX, PROCESS_LIMITS, environment, limit_process
from raftlab.learning.runtime.other_interfaces import reject_go_rpc_build, reject_go_rpc_project
from raftlab.learning.runtime.reusable_java import CONSTANT_HASH_CODES, LAUNCHER_CLASS, LAUNCHER_SOURCE, can_reuse_jvm
from raftlab.learning.runtime.reusable_node import NODE_LAUNCHER, can_reuse_node

PROGRAMS = Path("artifacts") / "programs"
TEMPLATES = Path(__file__).with_name("templates")
PROGRAM_SUFFIXES = ("", ".exe", ".out")
PROGRAM_HEADS = (b"#!", b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe", b"MZ")  # Linux, macOS (two) and Windows
MANIFESTS = ("go.mod", "go.sum", "go.work", "package.json")
NOT_SOURCES = (PROGRAMS.parts[0], "node_modules", "target", "__pycache__")

Command = list[str | Path]


class Language(msgspec.Struct, frozen=True):
    """`command` builds the program in the source folder. `launch` runs the result if it needs a runtime."""

    compiler: str  # the program that must be installed
    version: str  # the oldest supported version
    main: re.Pattern[bytes]  # matches the entry point
    command: Callable[[Path, Path], Command]
    launch: Callable[[Path, Path], Command] | None = None
    root: Callable[[Path], Path] = lambda source: source.parent  # the folder that contains all importable files
    # Like `launch`, for a process that runs one server after another. None if this program could notice that.
    launch_reusable: Callable[[Path, Path], Command | None] = lambda _source, _program: None


def _go_root(source: Path) -> Path:
    return next((folder for folder in source.parents if (folder / "go.mod").exists()), source.parent)


def _java_root(source: Path) -> Path:
    return source.parents[min(_java_text(source)[1].count("."), len(source.parents) - 1)]


def _go(source: Path, program: Path) -> Command:
    """Build the file, along with the other files in its package that have no main function."""
    _require_go_program(source)
    others = [path for path in sorted(source.parent.glob("*.go")) if not path.name.endswith("_test.go")]
    texts = {path: path.read_bytes() for path in others if path.name != source.name}
    parts = [path.name for path, text in texts.items() if GO_MAIN_PACKAGE.search(text) and not GO_MAIN.search(text)]
    return ["go", "build", "-o", program, f"./{source.name}", *parts]


def _require_go_program(source: Path) -> None:
    """Raise SettingsError if the file has no entry point. `go build` would turn a library into an archive."""
    text = source.read_bytes()
    is_program = re.search(rb"\bpackage\s+main\b", text) and re.search(rb"\bfunc\s+main\b", text)
    if is_program or not re.search(rb"\bpackage\s+\w", text):  # the compiler explains a file that is not Go code
        return

    reject_go_rpc_project(source, _project_files(_go_root(source), ".go"))
    problem = Text(
        t"{source} is not a program. Specify the file with the main function. To test a server with its own protocol, "
        t"run: raftlab server new"
    )
    raise SettingsError(problem)


def _javac(source: Path, program: Path) -> Command:
    """Build a UTF-8 copy named after its public class, as Java requires."""
    text, _ = _java_text(source)
    public = re.search(r"^[ \t]*public (?:final |abstract )*(?:class|record|interface|enum) (\w+)", text, re.MULTILINE)
    copy = program.with_name(f"{public[1] if public else source.stem}.java")
    copy.write_text(text, encoding="utf-8")
    memory = (f"-J{option}" for option in JAVA_MEMORY)
    folders: Command = ["-sourcepath", _java_root(source), "-d", program.parent]
    # With -g, `can_reuse_jvm` also sees the types of local variables.
    return ["javac", *memory, "-g", *folders, copy, LAUNCHER_SOURCE]


# The default heap size depends on the machine's memory and can exceed the process's limit.
JAVA_MEMORY = ("-Xms16m", "-Xmx512m")


def _java(source: Path, program: Path) -> Command:
    """Most servers run only briefly, so startup time matters more than peak performance."""
    text, package = _java_text(source)
    options = [*JAVA_MEMORY, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
    java = 'exec java "-Duser.home=$HOME" "-Djava.io.tmpdir=${TMPDIR:-/tmp}" "$@"'  # Java ignores both variables
    return [
        "/bin/sh",
        "-c",
        java,
        "java",
        *options,
        "-cp",
        program.parent,
        package + (_java_main_class(text) or source.stem),
    ]


def _reusable_java(source: Path, program: Path) -> Command | None:
    if not can_reuse_jvm(read_text(source), program.parent):
        return None
    *java, main_class = _java(source, program)
    return [*java, *CONSTANT_HASH_CODES, LAUNCHER_CLASS, program.parent, main_class]


def _java_main_class(text: str) -> str | None:
    """The top-level type that contains the main method; None if the method itself is at the top level."""
    code = JAVA_COMMENT_OR_LITERAL.sub(" ", text).partition("void main(")[0]

    def is_top_level(position: int) -> bool:
        return code.count("{", 0, position) == code.count("}", 0, position)

    types = re.finditer(r"\b(?:class|record|interface|enum)\s+(\w+)", code)
    top_level = [found[1] for found in types if is_top_level(found.end())]
    return top_level[-1] if top_level and not is_top_level(len(code)) else None


def _java_text(source: Path) -> tuple[str, str]:
    """The source, and its package name with a trailing dot, or ""."""
    text = read_text(source)
    package = re.search(r"^[ \t]*package[ \t]+([\w.]+)\s*;", text, re.MULTILINE)
    return text, f"{package[1]}." if package else ""


def _reusable_node(source: Path, _program: Path) -> Command | None:
    project = _project_files(source.parent, source.suffix)
    return [*NODE, NODE_LAUNCHER, source] if can_reuse_node(source, project) else None


JAVA_COMMENT_OR_LITERAL = re.compile(r"""//[^\n]*|/\*.*?\*/|("{3}|["'])(?:\\.|[^\\])*?\1""", re.DOTALL)
GO_MAIN = re.compile(rb"^func main\(", re.MULTILINE)
GO_MAIN_PACKAGE = re.compile(rb"^package main\b", re.MULTILINE)
NODE = ("node", "--no-warnings", "--expose-internals")
TYPESCRIPT = Path(__file__).with_name("typescript.mjs")

LANGUAGES = {
    ".go": Language("go", "Go 1.27", GO_MAIN, _go, root=_go_root),
    ".rs": Language(
        "rustc",
        "Rust 1.100",
        re.compile(rb"^(pub )?fn main\(", re.MULTILINE),
        lambda source, program: ["rustc", "--edition=2024", "-O", "-o", program, source.name],
    ),
    ".java": Language("javac", "Java 25", re.compile(rb"\bvoid main\("), _javac, _java, _java_root, _reusable_java),
    ".ts": Language(
        "node",
        "Node.js 26",
        re.compile(rb"\bstdin\b"),
        lambda source, _: [*NODE, TYPESCRIPT, "check", source],
        lambda source, _: [*NODE, TYPESCRIPT, "run", source],
        launch_reusable=_reusable_node,
    ),
}


def built(file: Path) -> Path:
    """Return an executable for a source file in another language, or for a program without execute permission.

    Any other file is returned unchanged. Raises SettingsError.
    """
    if not file.is_file():
        return file
    if file.suffix.lower() in LANGUAGES:
        return _cached(file, _build)
    return file if os.access(file, os.X_OK) or not is_program_file(file) else _cached(file, _make_executable)


def reusable_launcher(program: Path) -> Path:
    """The variant of a built program that can run one server after another. Only some programs have this file."""
    return program.with_name("raftlab-reusable")


def is_program_file(file: Path) -> bool:
    """Detect a program by its content, because execute bits are unreliable on some file systems and in downloads."""
    if file.suffix.lower() not in PROGRAM_SUFFIXES or not file.is_file():
        return False
    with file.open("rb") as content:
        return content.read(max(map(len, PROGRAM_HEADS))).startswith(PROGRAM_HEADS)


def _cached(source: Path, write: Callable[[Path, Path], None]) -> Path:
    """Build an executable for the source, unless an identical build is cached."""
    source = source.resolve()
    program = PROGRAMS.resolve() / f"{source.stem}-{_digest(source)}" / source.stem
    if not program.exists():
        program.parent.mkdir(parents=True, exist_ok=True)
        new = program.with_suffix(".new")
        try:
            write(source, new)
            new.chmod(0o755)
            new.replace(program)  # an interrupted build leaves no program
        finally:
            new.unlink(missing_ok=True)
    return program


def _digest(source: Path) -> str:
    """Hash everything that a build can depend on: all the project's sources, its manifests and the compiler."""
    language = LANGUAGES.get(source.suffix.lower())
    digest = hashlib.sha256(os.fsencode(source) + source.read_bytes())
    if language:
        compiler = Path(shutil.which(language.compiler) or source)
        for path in [*_project_files(language.root(source), source.suffix), compiler, TYPESCRIPT, LAUNCHER_SOURCE]:
            with contextlib.suppress(OSError):  # the compiler reports it, if it needs the file
                status = path.stat()
                digest.update(os.fsencode(f"{path}\0{status.st_size}\0{status.st_mtime_ns}\0{status.st_ctime_ns}\0"))
    return digest.hexdigest()[:12]


def _project_files(root: Path, suffix: str) -> Iterator[Path]:
    for folder, folders, names in os.walk(root):
        folders[:] = sorted(name for name in folders if name not in NOT_SOURCES and not name.startswith("."))
        yield from (Path(folder, name) for name in sorted(names) if name.endswith(suffix) or name in MANIFESTS)


def _make_executable(source: Path, program: Path) -> None:
    """Make an executable copy. A script gets a launcher instead, so that it stays next to the files it uses."""
    with source.open("rb") as content:
        head = content.readline()
    if head.startswith(b"#!"):
        _write_launcher(program, [*shlex.split(head[2:].decode()), source])
    else:
        shutil.copyfile(source, program)


def _build(source: Path, program: Path) -> None:
    """Compile the source. Raises SettingsError with the compiler's output on failure."""
    language = LANGUAGES[source.suffix.lower()]
    if shutil.which(language.compiler) is None:
        raise SettingsError(
            Text(t"Cannot build {source}: `{language.compiler}` is not on PATH. Install {language.version}.")
        )
    command = language.command(source, program)
    found, code = run(command, BUILD_S_MAX, cwd=source.parent, env=environment(), preexec_fn=limit_process)
    found = re.sub(rf"{re.escape(str(program.parent))}/\w+\.java", lambda _: str(source), found)  # javac saw a copy

    if code is None:
        problem = f"the compiler timed out after {BUILD_S_MAX:g} s."
        raise SettingsError(Text(t"Cannot build {source}: {problem}"))
    if code < 0:
        found = Text(t"The compiler was killed by signal {-code}. {PROCESS_LIMITS}\n{found}")
    if code and not source.suffix.islower():
        renamed = source.with_suffix(source.suffix.lower()).name
        found = Text(t"{found}\nRename the file to {renamed}, because compilers expect a lowercase extension.")
    if code:
        problem = Text(
            t"Cannot build {source}:\n{found}\n"
            t"If the error is in the template's own code, install {language.version} or newer."
        )
        raise SettingsError(problem)
    reject_go_rpc_build(source, program)
    if language.launch is not None:
        _write_launcher(program, language.launch(source, program))
    if reusable := language.launch_reusable(source, program):
        _write_launcher(reusable_launcher(program), reusable)


def _write_launcher(program: Path, command: Command) -> None:
    program.write_text(f"#!/bin/sh\nexec {shlex.join(map(str, command))}\n", encoding="utf-8")
    program.chmod(0o755)
