"""Replace an earlier build in a directory, leaving other files such as `.git` and `CNAME` untouched."""

import hashlib
import re
import shutil
from collections.abc import Iterator, Mapping
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError

LIST = "files.js"  # the names and digests of all other files
VERSION_FILE = "version.txt"
NAMED = 3  # number of files listed in an error message


def write_list(site: Path, version: str) -> None:
    """Write the site's manifest. `offline.js` caches these files, and the next build may replace them."""
    files = msgspec.json.encode({name: _digest(site / name) for name in _names(site)}).decode()
    (site / LIST).write_text(f'const VERSION = "{version}";\nconst FILES = {files};\n', encoding="utf-8")
    (site / VERSION_FILE).write_text(version, encoding="utf-8")


def replace(folder: Path, site: Path) -> None:
    """Copy a new site into this directory, and delete files left over from the earlier build. Raises SettingsError."""
    earlier = _listed(folder)
    names = check(folder, site)
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(site / name, folder / name)
    for name in earlier.keys() - set(names):
        if _is_own(folder, name, earlier):
            (folder / name).unlink(missing_ok=True)


def check(folder: Path, site: Path) -> list[str]:
    """Return the names of the files in `site`, which are to be copied to `folder`.

    Raises SettingsError if one would overwrite a file that the user has written or changed.
    """
    names, earlier = list(_names(site)), _listed(folder)
    if foreign := [name for name in names if (folder / name).exists() and not _is_own(folder, name, earlier)]:
        more = f" and {len(foreign) - NAMED} more" if len(foreign) > NAMED else ""
        raise SettingsError(
            f"{folder} contains files that this command did not write, or that have been modified since: "
            f"{', '.join(foreign[:NAMED])}{more}. Move them, or choose another directory."
        )
    return names


def _names(site: Path) -> Iterator[str]:
    return (path.relative_to(site).as_posix() for path in sorted(site.rglob("*")) if path.is_file())


def _listed(folder: Path) -> Mapping[str, str]:
    """The site's files in this directory, each with its digest, or "" if that build recorded none."""
    try:
        found = re.search(r"^const FILES = (.*);$", (folder / LIST).read_text(encoding="utf-8"), re.MULTILINE)
        files = msgspec.json.decode(found[1] if found else "[]", type=dict[str, str] | list[str])
    except OSError, ValueError:
        return {}
    listed = files if isinstance(files, dict) else dict.fromkeys(files, "")
    inside = {name: digest for name, digest in listed.items() if ".." not in Path(name).parts and name[0] != "/"}
    return {**inside, LIST: "", VERSION_FILE: ""}


def _is_own(folder: Path, name: str, earlier: Mapping[str, str]) -> bool:
    """Whether this file is unchanged since the earlier build wrote it."""
    path = folder / name
    return name in earlier and path.is_file() and earlier[name] in ("", _digest(path))


def _digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()[:16]
