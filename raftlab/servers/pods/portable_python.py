"""Copy this Python installation and the lab to a directory, from which they run in any Linux image.

    python -m raftlab.servers.pods.portable_python FOLDER [MODULE …]

The copy includes its shared libraries and the dynamic loader, so it needs none from the image. It also includes the
listed modules.
"""

import shutil
import subprocess
import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path

from raft_zmq.errors import SettingsError

PACKAGES = ("msgspec", "raft_zmq", "raftlab")
PROGRAMS = ("raftlab.servers.clients.workload", "raftlab.servers.pods.node_process")  # what the pods run
UNUSED = (
    "ensurepip",
    "idlelib",
    "pydoc_data",
    "site-packages",
    "sitecustomize.py",
    "test",
    "tkinter",
    "turtledemo",
    "config-*",
)
UNUSED_CODE = "*.opt-*.pyc"  # bytecode for python -O


def command(folder: str) -> list[str]:
    """The command that runs the copied Python, isolated from the image's settings and modules."""
    return [f"{folder}/loader", "--library-path", f"{folder}/lib", f"{folder}/bin/python", "-I"]


def copy(folder: Path, further: Sequence[str] = ()) -> None:
    """Write the copy, including the additional modules."""
    standard = Path(subprocess.__file__).parent
    libraries, modules = folder / "lib", folder / sys.platlibdir / standard.name  # Fedora's is lib64
    shutil.copytree(standard, modules, ignore=shutil.ignore_patterns(*UNUSED, UNUSED_CODE))
    # Next to the standard library, because distributions disagree on where site-packages is.
    copied = [standard, *(path for name in (*PACKAGES, *further) for path in _copy_module(name, modules))]
    libraries.mkdir(exist_ok=True)
    (folder / "bin").mkdir()
    shutil.copy(Path(sys.executable).resolve(), folder / "bin" / "python")
    for library in _shared_libraries(copied):
        if library.name.startswith("ld-"):
            shutil.copy(library, folder / "loader")
            continue
        shutil.copy(library, libraries)
        # Programs load it through a symlink
        for link in library.parent.glob(f"{library.name.partition('.so')[0]}.so*"):
            if link.resolve() == library and link.name != library.name:
                (libraries / link.name).symlink_to(library.name)


def check(folder: Path, further: Sequence[str] = ()) -> None:
    """Raise SettingsError unless the copy can import what the pods run."""
    imports = f"import {', '.join((*PROGRAMS, *further))}"
    done = subprocess.run([*command(str(folder)), "-B", "-c", imports], capture_output=True, text=True)
    if done.returncode:
        problem = done.stderr.strip() or f"exit code {done.returncode}"
        raise SettingsError(
            f"The copy of {sys.executable} for the pods does not work:\n{problem}\nInstall the lab with another "
            "Python, such as one from `uv python install`."
        )


def _copy_module(name: str, folder: Path) -> list[Path]:
    """Copy an installed module, or a package with its bundled shared libraries. Return the originals."""
    spec = find_spec(name)
    assert spec
    assert spec.origin
    source = Path(spec.origin)
    if not spec.submodule_search_locations:
        shutil.copy(source, folder)
        return [source]
    originals = [path for path in (source.parent, source.parent.with_name(f"{name}.libs")) if path.exists()]
    for path in originals:
        shutil.copytree(path, folder / path.name, ignore=shutil.ignore_patterns(UNUSED_CODE))
    return originals


def _shared_libraries(copied: Sequence[Path]) -> set[Path]:
    """Return the libraries that this process has loaded, except for those that are already copied."""
    lines = Path("/proc/self/maps").read_text(encoding="utf-8").splitlines()
    files = {Path(line.split(maxsplit=5)[-1]) for line in lines}
    originals = [path.resolve() for path in copied]
    return {path for path in files if ".so" in path.name and not any(map(path.is_relative_to, originals))}


def main(folder: str, *further: str) -> None:
    """Write the copy and test it."""
    for module in (*PROGRAMS, *further):
        import_module(module)  # loads its shared libraries
    copy(Path(folder), further)
    try:
        check(Path(folder).absolute(), further)
    except SettingsError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main(*sys.argv[1:])
