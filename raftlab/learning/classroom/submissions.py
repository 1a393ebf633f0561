"""Find in a submission the file with the Raft, whatever form it has."""

import contextlib
import hashlib
import os
import re
import shutil
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.learning.classroom import archives
from raftlab.learning.classroom.archives import Space, is_archive, is_useless
from raftlab.learning.runtime.languages import LANGUAGES, is_program_file
from raftlab.mit.solution import defines_make

SOURCES = (".py", *LANGUAGES)
NESTED_MAX = 3  # archives inside each other
TEST = re.compile(r"(^|/)(tests?/|test_)")  # it can repeat the class
NOT_OWN = {"examples", "artifacts", "gradescope"}  # with our solution, copies of earlier builds, scripts of a course
HAS_RAFT = re.compile(rb"^[ \t]+(async[ \t]+)?def[ \t]+on_message\b", re.MULTILINE)
HAS_SERVICE = re.compile(rb"^[ \t]+def[ \t]+apply\b", re.MULTILINE)
SENDS = re.compile(rb"\.send\b")  # the template does not
NOTEBOOK_COMMAND = re.compile(r"^([ \t]*)(%%?[a-z].*|!(?!=).*)$", re.MULTILINE)  # such as !pip install
OTHER_LANGUAGE = re.compile(r"\s*%%(?!time|capture)")  # a cell with a script for a shell, for example
WRITES_FILE = re.compile(r"\s*%%(write)?file +(?P<appends>(-a|--append) +)?(.*/)?(?P<name>\w[\w.-]*) *\n")

Files = Sequence[tuple[str, Path]]  # each under the name that the student gave it; a folder has the name ""


class _Cell(msgspec.Struct):
    cell_type: str
    source: str | list[str] = ""


class _Notebook(msgspec.Struct):
    cells: list[_Cell]


# -- what a student has handed in --------------------------------------------------------------------------------------


def is_submission(path: Path) -> bool:
    """Whether this can be all that a student has handed in."""
    try:
        return path.is_dir() or is_archive(path) or is_program_file(path) or source_name(path) != ""
    except OSError:
        return True  # its row says why it cannot be read


def source_name(path: Path) -> str:
    """The name that this source file should have, or "". Browsers, mail and Windows add .txt."""
    name = path.stem if path.suffix.lower() == ".txt" else path.name
    if Path(name).suffix.lower() in (*SOURCES, ".ipynb"):
        return name
    return f"{name}.py" if path.suffix.lower() == ".txt" and HAS_RAFT.search(path.read_bytes()) else ""


def gather(files: Files, folder: Path) -> list[str]:
    """Copy a submission to this folder as it was on the student's machine. Returns why parts of it are missing."""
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
            path = path.replace(path.with_name(name))
        if path.suffix.lower() == ".ipynb":
            try:
                _write_cells(path)
            except msgspec.DecodeError as error:
                problems.append(f"Cannot read the notebook {path.name}: {error}.")
    return list(dict.fromkeys(problems))


def _places(files: Files) -> Iterator[tuple[Path, Path]]:
    """Each single file, after its place in the submission."""
    for name, source in files:
        if source.is_dir():
            yield from ((path.relative_to(source), path) for path in _files(source))
        else:
            yield Path(name), source


def _write_cells(notebook: Path) -> None:
    """Write the files that cells write, and a script of the others, without the commands that only Jupyter knows."""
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
        if script.exists():  # the file that the student has handed in counts
            script = notebook.with_name(f"{notebook.name} {name}")
        script.write_text(text, encoding="utf-8")


def fingerprint(files: Files, *context: str) -> str:
    """A digest of all files, and of what else decides the points."""
    digest = hashlib.sha256("\0".join(context).encode())
    with contextlib.suppress(OSError):  # a file or folder that cannot be read gets a row, which says so
        for place, path in _places(files):
            digest.update(os.fsencode(place) + b"\0")
            digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()[:16]


# -- the file that counts ----------------------------------------------------------------------------------------------


def find_raft(submission: Path) -> Path:
    """The file with the Raft. Raises SettingsError."""
    if not submission.is_dir():
        return submission
    files = _own_files(submission)
    scripts = [path for path in files if path.suffix.lower() == ".py"]
    rafts = [path for path in scripts if HAS_RAFT.search(path.read_bytes())]
    return _choose(
        submission,
        [path for path in rafts if SENDS.search(path.read_bytes())],
        [path for path in files if defines_make(path)],  # the course's repository also has programs
        [path for path in files if path.suffix.lower() in LANGUAGES and _is_main(path)],
        [path for path in files if path.suffix.lower() in LANGUAGES],
        [path for path in files if is_program_file(path)],  # after the source that it was built from
        rafts,
        [path for path in scripts if not is_service(path)],  # the error of such a file names what it lacks
    )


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
    """The file with the service of lesson 8. Raises SettingsError."""
    if not submission.is_dir():
        return submission
    return _choose(submission, [path for path in _own_files(submission) if is_service(path)], method="apply")


def is_service(file: Path) -> bool:
    """Whether the file has a service of lesson 8 and no Raft. It is not executed."""
    if file.suffix.lower() != ".py" or not file.is_file():
        return False
    text = file.read_bytes()
    return HAS_SERVICE.search(text) is not None and not HAS_RAFT.search(text)


def are_services(folder: Path) -> bool:
    """Whether the submissions have services of lesson 8, and none has a Raft in any language."""
    files = list(_files(folder)) if folder.is_dir() else []
    rafts = (
        HAS_RAFT.search(path.read_bytes()) if path.suffix.lower() == ".py" else is_submission(path) for path in files
    )
    return any(map(is_service, files)) and not any(rafts)


def _own_files(submission: Path) -> list[Path]:
    """The files of the student, who may have worked in a copy of this project."""
    files = list(_files(submission))
    own = [path for path in files if not NOT_OWN & set(path.relative_to(submission).parts)]
    has_work = any(source_name(path) or is_program_file(path) for path in own)
    return own if has_work else [path for path in files if source_name(path)]


def _choose(submission: Path, *kinds: Collection[Path], method: str = "on_message") -> Path:
    """The file of the first kind that the submission has. Copies count once, and old/raft.py not beside raft.py."""
    found = next((kind for kind in kinds if kind), ())
    for is_better in (lambda path: not TEST.search(path.relative_to(submission).as_posix()), has_expected_name):
        found = [path for path in found if is_better(path)] or found
    found = [path for path in found if not any(above / path.name in found for above in path.parent.parents)]
    found = list({path.read_bytes(): path for path in found}.values())
    if len(found) == 1:
        return found[0]
    others = found or list(_files(submission))
    names = ", ".join(str(path.relative_to(submission)) for path in others[:5]) or "none"
    only = "only " if others and not found else ""
    links = _links(submission)
    raise SettingsError(
        f"Expected one Python file with the method {method} in {submission}, found {only}{names}.{links}"
    )


def _links(folder: Path) -> str:
    """A sentence about the links in this folder, which `_files` leaves out, or ""."""
    names = ", ".join(path.name for path in sorted(folder.iterdir()) if path.is_symlink())
    return f" Links do not count, because they can lead to the work of others: {names}." if names else ""


def has_expected_name(path: Path) -> bool:
    """Whether the file has the name of the template."""
    return path.stem in ("my_raft", "my_service")


def _is_main(source: Path) -> bool:
    """Whether the program starts in this file, and not in another one that imports it."""
    return LANGUAGES[source.suffix.lower()].main.search(source.read_bytes()) is not None


def _files(folder: Path) -> Iterator[Path]:
    """All files that people may have written, in order. Links could lead out of the folder."""
    for path in sorted(folder.iterdir()):
        if is_useless(path.name) or path.is_symlink():
            continue
        if path.is_file():
            yield path
        elif path.is_dir() and not (path / "pyvenv.cfg").exists():
            yield from _files(path)
