"""Find the file to grade in a submission, however it is packaged."""

import contextlib
import hashlib
import os
import re
import shutil
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.base.texts import Text
from raftlab.classroom.untouched import is_untouched
from raftlab.learning import archives
from raftlab.learning.archives import Space, is_archive, is_useless
from raftlab.learning.mit.solution import defines_make, several_solutions
from raftlab.learning.runtime.languages import LANGUAGES, is_program_file
from raftlab.learning.runtime.other_interfaces import reject_go_rpc_project
from raftlab.learning.runtime.sources import sources_of

SOURCES = (".py", *LANGUAGES)
NESTED_MAX = 3  # depth of nested archives
TEST = re.compile(r"(^|/)(tests?/|test_)")  # tests may contain a copy of the class
NOT_OWN = {"examples", "artifacts", "target", "gradescope"}  # our solution, builds and course scripts
HAS_RAFT = re.compile(rb"^[ \t]+(async[ \t]+)?def[ \t]+on_message\b", re.MULTILINE)
HAS_SERVICE = re.compile(rb"^[ \t]+def[ \t]+apply\b", re.MULTILINE)
SENDS = re.compile(rb"\.send\b")  # an abandoned start in Python does not
# In any other language, a Raft reads events and reports its commit index. The Main.java of an IDE does neither.
USES_PROTOCOL = re.compile(rb"\b([Ss]tdin|System\.in|commit_index)\b")
NOTEBOOK_COMMAND = re.compile(r"^([ \t]*)(%%?[a-z].*|!(?!=).*)$", re.MULTILINE)  # such as !pip install
OTHER_LANGUAGE = re.compile(r"\s*%%(?!time|capture)")  # for example, a shell script cell
WRITES_FILE = re.compile(r"\s*%%(write)?file +(?P<appends>(-a|--append) +)?(.*/)?(?P<name>\w[\w.-]*) *\n")

Files = Sequence[tuple[str, Path]]  # each with its original name, or "" for a folder


class _Cell(msgspec.Struct):
    cell_type: str
    source: str | list[str] = ""


class _Notebook(msgspec.Struct):
    cells: list[_Cell]


# -- collecting the submitted files ------------------------------------------------------------------------------------


def is_submission(path: Path) -> bool:
    """Whether this path could be a complete submission."""
    try:
        return path.is_dir() or is_archive(path) or is_program_file(path) or source_name(path) != ""
    except OSError:
        return True  # the error is reported in its row


def source_name(path: Path) -> str:
    """The name that this source file should have, or "". Browsers, mail clients and Windows may append .txt."""
    name = path.stem if path.suffix.lower() == ".txt" else path.name
    if (suffix := Path(name).suffix.lower()) in (*SOURCES, ".ipynb"):
        return Path(name).stem + suffix  # compilers accept only lowercase
    return f"{name}.py" if path.suffix.lower() == ".txt" and HAS_RAFT.search(path.read_bytes()) else ""


def gather(files: Files, folder: Path) -> list[str]:
    """Recreate the student's original files in this folder. Returns the reasons for any files left out."""
    space = Space()
    problems = [links.strip() for _, source in files if source.is_dir() and (links := _links(source))]
    for place, path in sorted(_places(files), key=lambda each: each[1].stat().st_size):  # sources before videos
        try:
            space.take(path.stat().st_size)
        except SettingsError as error:
            problems.append(f"The submission is too large: {error}")
            break
        target = folder / place
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(path, target)
        target.chmod(0o755 if is_program_file(path) else 0o644)
    for _ in range(NESTED_MAX):
        for archive in [path for path in _files(folder) if is_archive(path)]:
            try:
                archives.unpack(archive, archive.with_name(f"{archive.name} unpacked"), space)
                archive.unlink()
            except SettingsError as error:
                problems.append(str(error))
    for path in list(_files(folder)):
        if (name := source_name(path)) not in ("", path.name):
            path = _renamed(path, path.with_name(name))
        if path.suffix.lower() == ".ipynb":
            try:
                _write_cells(path)
            except msgspec.DecodeError as error:
                problems.append(f"Cannot read the notebook {path.name}: {error}.")
    return list(dict.fromkeys(problems))


def _renamed(file: Path, target: Path) -> Path:
    """Rename the file. It gets a longer name if another edited file has this one."""
    if target.is_file() and not target.samefile(file) and not is_untouched(target):
        target = target.with_stem(file.name)
    return file.replace(target)


def _places(files: Files) -> Iterator[tuple[Path, Path]]:
    """Yield the relative path and the source path of each file in the submission."""
    for name, source in files:
        if source.is_dir():
            yield from ((path.relative_to(source), path) for path in _files(source))
        else:
            yield Path(name), source


def _write_cells(notebook: Path) -> None:
    """Extract the %%writefile cells to files, and the other code cells to a script without Jupyter magics."""
    cells = msgspec.json.decode(notebook.read_bytes(), type=_Notebook).cells
    written: dict[str, str] = {}
    code = []
    for text in ("".join(cell.source) for cell in cells if cell.cell_type == "code"):
        if file := WRITES_FILE.match(text):
            before = written.get(file["name"], "") if file["appends"] else ""
            written[file["name"]] = f"{before}{text[file.end() :]}\n"
        elif not OTHER_LANGUAGE.match(text):
            code.append(NOTEBOOK_COMMAND.sub(r"\1pass  # \2", text))
    for name, text in [*written.items(), (f"{notebook.stem}.py", "\n\n".join(code))]:
        script = notebook.with_name(name)
        if script.exists():  # a submitted file takes precedence
            script = notebook.with_name(f"{notebook.name} {name}")
        script.write_text(text, encoding="utf-8")


def fingerprint(files: Files, *context: str) -> str:
    """A digest of all files, and of everything else that affects the score."""
    digest = hashlib.sha256("\0".join(context).encode())
    with contextlib.suppress(OSError):  # the error is reported in the submission's row
        for place, path in _places(files):
            digest.update(os.fsencode(place) + b"\0")
            digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()[:16]


# -- choosing the file to grade ----------------------------------------------------------------------------------------


def find_raft(submission: Path) -> Path:
    """The file that contains the Raft implementation. Raises SettingsError."""
    if not submission.is_dir():
        return submission
    files = _own_files(submission)
    scripts = [path for path in files if path.suffix.lower() == ".py"]
    rafts = [path for path in scripts if HAS_RAFT.search(path.read_bytes())]
    sources = [path for path in files if path.suffix.lower() in LANGUAGES]
    kinds = _templates_last(
        [path for path in rafts if SENDS.search(path.read_bytes())],
        [path for path in files if defines_make(path)],  # the course's repository also has programs
        [path for path in sources if _is_main(path) and _uses_protocol(path)],
        [path for path in sources if _is_main(path)],
        sources,
        [path for path in files if is_program_file(path)],  # after the source that it was built from
        rafts,
    )
    other_scripts = [path for path in scripts if not is_service(path)]  # loading these reports what is missing
    return _choose(submission, *kinds, other_scripts)


def guess_in(submission: Path, chosen: Path) -> str:
    """A sentence that names the other edited files that could have been graded instead of this one, or ""."""
    if not submission.is_dir():
        return ""
    _, imported = sources_of(chosen)
    files = _own_files(submission)
    if [path for path in files if _uses_protocol(path)] == [chosen]:  # no other program has a Raft to start
        files = [path for path in files if path.suffix.lower() not in LANGUAGES or defines_make(path)]
    rivals = [
        path.relative_to(submission).as_posix()
        for path in files
        if _could_replace(path, chosen) and path.resolve() not in imported and _lines(path) != _lines(chosen)
    ]
    names = ", ".join(name for name in rivals if not TEST.search(name))
    graded = chosen.relative_to(submission).as_posix()
    return Text(t"{graded} was graded, but the submission also contains {names}.") if names else ""


def _could_replace(path: Path, chosen: Path) -> bool:
    if path.suffix.lower() not in SOURCES or is_untouched(path):
        return False
    if is_service(chosen):
        return is_service(path)
    if path.suffix.lower() == ".py":
        return HAS_RAFT.search(path.read_bytes()) is not None
    has_other_programs = defines_make(chosen) or is_program_file(chosen)  # the course's, or the program's source
    return defines_make(path) or (_is_main(path) and not has_other_programs)


def _lines(file: Path) -> list[bytes]:
    return [line.rstrip() for line in file.read_bytes().splitlines() if line.strip()]


def sources_beside(file: Path) -> list[Path]:
    """The files in the same language in this file's folder, at any depth."""
    return [path for path in _files(file.parent) if path.suffix == file.suffix and path.suffix in SOURCES]


def has_raft(path: Path) -> bool:
    """Whether a student has written a Raft in this file or folder, in any language."""
    return any(
        path.suffix.lower() == ".ipynb"
        or defines_make(path)
        or (path.suffix.lower() in LANGUAGES and _is_main(path))
        or (path.suffix.lower() == ".py" and HAS_RAFT.search(path.read_bytes()) is not None)
        for path in (_files(path) if path.is_dir() else [path])
    )


def find_service(submission: Path) -> Path:
    """The file that contains the lesson 8 service. Raises SettingsError."""
    if not submission.is_dir():
        return submission
    services = [path for path in _own_files(submission) if is_service(path)]
    return _choose(submission, *_templates_last(services), method="apply")


def is_service(file: Path) -> bool:
    """Whether the file defines a lesson 8 service but no Raft. The file is not executed."""
    if file.suffix.lower() != ".py" or not file.is_file():
        return False
    text = file.read_bytes()
    return HAS_SERVICE.search(text) is not None and not HAS_RAFT.search(text)


def are_services(folder: Path) -> bool:
    """Whether the submissions contain lesson 8 services, and no Raft in any language."""
    files = list(_files(folder)) if folder.is_dir() else []
    rafts = (
        HAS_RAFT.search(path.read_bytes()) if path.suffix.lower() == ".py" else is_submission(path) for path in files
    )
    return any(map(is_service, files)) and not any(rafts)


def _own_files(submission: Path) -> list[Path]:
    """The student's own files, excluding ours in case the submission is a copy of this project."""
    files = list(_files(submission))
    own = [path for path in files if not NOT_OWN & set(path.relative_to(submission).parts)]
    has_work = any(source_name(path) or is_program_file(path) for path in own)
    return own if has_work else [path for path in files if source_name(path)]


def _templates_last(*kinds: list[Path]) -> list[list[Path]]:
    """These groups without their untouched templates, followed by the whole groups."""
    edited = [[path for path in kind if not is_untouched(path)] for kind in kinds]
    return [*edited, *kinds]


def _choose(submission: Path, *kinds: Collection[Path], method: str = "on_message") -> Path:
    """Pick a file from the first nonempty group, ignoring duplicates and old/raft.py if raft.py exists."""
    found = next((kind for kind in kinds if kind), ())
    for is_better in (lambda path: not TEST.search(path.relative_to(submission).as_posix()), has_expected_name):
        found = [path for path in found if is_better(path)] or found
    found = [path for path in found if not any(above / path.name in found for above in path.parent.parents)]
    found = list({path.read_bytes(): path for path in found}.values())
    if len(found) == 1:
        return found[0]
    if found and defines_make(found[0]):
        raise several_solutions(submission, found)
    others = found or list(_files(submission))
    names = ", ".join(str(path.relative_to(submission)) for path in others[:5]) or "none"
    if found and found[0].suffix.lower() != ".py":
        reject_go_rpc_project(submission, _files(submission))
        raise SettingsError(
            Text(t"Expected one program in {submission}, found {names}. Specify the file with the main function.")
        )

    only = "only " if others and not found else ""
    links = _links(submission)
    raise SettingsError(
        f"Expected one Python file with the method {method} in {submission}, found {only}{names}.{links}"
    )


def _links(folder: Path) -> str:
    """A sentence that lists the symlinks in this folder, which `_files` skips, or ""."""
    names = ", ".join(path.name for path in sorted(folder.iterdir()) if path.is_symlink())
    return f" Symlinks are ignored because they could point to someone else's work: {names}." if names else ""


def has_expected_name(path: Path) -> bool:
    """Whether the file has the same name as a template."""
    return path.stem in ("my_raft", "my_service")


def _is_main(source: Path) -> bool:
    """Whether this file contains the program's entry point."""
    return LANGUAGES[source.suffix.lower()].main.search(source.read_bytes()) is not None


def _uses_protocol(file: Path) -> bool:
    """Whether this file is part of a Raft in a language other than Python."""
    return file.suffix.lower() in LANGUAGES and USES_PROTOCOL.search(file.read_bytes()) is not None


def _files(folder: Path) -> Iterator[Path]:
    """All files that a student may have written, sorted. Symlinks are skipped because they could escape the folder."""
    for path in sorted(folder.iterdir()):
        if is_useless(path.name) or path.is_symlink():
            continue
        if path.is_file():
            yield path
        elif path.is_dir() and not (path / "pyvenv.cfg").exists():
            yield from _files(path)
