"""Copy a submission that is graded alone, so that it cannot change the files around it by accident."""

import contextlib
import os
import re
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

from msgspec.structs import replace

from raft_zmq.errors import RaftLabError
from raftlab.base.texts import changed, said
from raftlab.learning.archives import BYTES_MAX, is_useless
from raftlab.learning.lessons.explain import ScenarioResult
from raftlab.learning.runtime.languages import PROGRAMS
from raftlab.learning.runtime.sources import sources_of

ENTRIES_MAX = 1000  # a folder with more files and folders holds more than a submission


class OwnCopy:
    """A temporary `folder` with the files of the folder `original`. Messages must name the original."""

    def __init__(self, folder: Path, original: Path) -> None:
        self.folder, self.original = folder, original

    def in_text(self, text: str) -> str:
        """The text with the original paths."""
        if str(self.folder) not in text:
            return text
        prefix = "" if self.original == Path() else f"{self.original}/"
        return changed(
            text, lambda part: part.replace(f"{self.folder}/", prefix).replace(str(self.folder), str(self.original))
        )

    def in_result(self, result: ScenarioResult) -> ScenarioResult:
        """The result with the original paths."""
        failure = result.failure
        if failure:
            events = list(map(self.in_text, failure.events))
            problem, file = self.in_text(failure.problem), self.in_text(failure.file)
            failure = replace(failure, problem=problem, file=file, events=events)
        return replace(result, failure=failure, printed=list(map(self.in_text, result.printed)))


@contextlib.contextmanager
def empty_copy(original: Path) -> Iterator[OwnCopy]:
    """Yield a copy that has no files yet. Errors that leave the block name the original."""
    with tempfile.TemporaryDirectory(prefix="raftlab-", ignore_cleanup_errors=True) as scratch:
        # A package is imported by the name of its folder.
        copy = OwnCopy(Path(scratch).resolve() / (original.resolve().name or "root"), original)
        copy.folder.mkdir()
        try:
            yield copy
        except RaftLabError as error:
            error.args = (copy.in_text(said(error)),) if str(copy.folder) in str(error) else error.args
            raise


@contextlib.contextmanager
def copy_around(file: Path, submission: Path) -> Iterator[tuple[OwnCopy, Path, Path]]:
    """Copy a file of the submission with the files that it may need.

    Yields the copy, the file to run and its working directory.
    """
    root, sources = sources_of(file)
    if submission.is_dir() and root.is_relative_to(submission.resolve()):
        root = submission.resolve()
    files = _files_in(root) or _named_by(sources)

    with empty_copy(root if file.is_absolute() else Path(os.path.relpath(root))) as copy:
        for path in {*sources, *files}:
            target = copy.folder / path.relative_to(root)
            target.parent.mkdir(parents=True, exist_ok=True)
            with contextlib.suppress(OSError):  # the program reports it, if it needs the file
                shutil.copy(path, target)

        copied = copy.folder / sources[0].relative_to(root)
        # Other languages are built from the original, whose build is cached.
        yield copy, copied if file.suffix.lower() == ".py" and copied.exists() else file, copied.parent


def _named_by(sources: list[Path]) -> list[Path]:
    """The files next to the first source, or in folders next to it, whose names occur in the sources."""
    text = os.fsdecode(b"\n".join(path.read_bytes() for path in sources if path.is_file()))
    names = {*re.split(r"""["'/]""", text), *re.split(r"[\s/]", text)}
    named = [path for path in sources[0].parent.glob("*") if path.name in names and not is_useless(path.name)]
    return [file for path in named for file in _files_in(path)]


def _files_in(top: Path) -> list[Path]:
    """The files at or below this path; none if they exceed the limits, as a home directory does."""
    paths, files, size_bytes = [top], [], 0
    for path in paths:  # the list grows
        with contextlib.suppress(OSError):
            if path.is_file():
                files.append(path)
                size_bytes += path.stat().st_size
            elif not (path / "pyvenv.cfg").exists() and (path == top or path.name != PROGRAMS.parts[0]):
                paths += [entry for entry in path.iterdir() if not is_useless(entry.name)]
        if len(paths) > ENTRIES_MAX or size_bytes > BYTES_MAX:
            return []
    return files
