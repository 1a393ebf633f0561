"""Build the site into a directory that any static host can serve, under any path.

Pyodide and the editor come from npm, and the Python packages from PyPI, all with pinned hashes.
"""

import gzip
import hashlib
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Sequence
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.base import texts
from raftlab.base.installed import sources
from raftlab.browser import guide
from raftlab.browser.choices import choices
from raftlab.browser.folder import VERSION_FILE, check, replace, write_list
from raftlab.clusters.programs import end_of_build_log
from raftlab.experiments.plan import catalog
from raftlab.learning.guide import DOCS, GUIDES
from raftlab.verdict.report.page import style_sheet
from raftlab.verdict.words import shortened

HERE = Path(__file__).parent
PLATFORMS = ("pyemscripten_2026_0_wasm32", "manylinux_2_17_x86_64", "any")
# Some hosts have no MIME type for .mjs, and browsers refuse to run a module without one.
SCRIPTS = {"pyodide.mjs": "pyodide.js", "pyodide.asm.mjs": "pyodide.asm.js"}
# Parts of the standard library that need a terminal, a window, other processes or a network, and encodings that nothing
# uses (zipfile needs cp437).
UNUSED = (
    "_pyrepl", "email", "encodings/cp[!4]*", "encodings/iso*", "encodings/mac*", "ensurepip", "ftplib.py", "http",
    "idlelib", "imaplib.py", "mailbox.py", "multiprocessing", "pdb.py", "pydoc.py", "pydoc_data", "smtplib.py",
    "sqlite3", "tkinter", "turtledemo", "urllib/request.py", "venv", "wsgiref", "xml", "xmlrpc",
)  # fmt: skip
NOT_CODE = (".c", ".cpp", ".h", ".pyi", ".typed")  # package files that are not needed at run time

LINE_MAX = 300  # in error output; Node.js also prints the source line, up to a megabyte


def is_current(folder: Path, course: str = "") -> bool:
    """Whether the directory holds a site built from these sources and this course."""
    version = folder / VERSION_FILE
    return version.is_file() and version.read_text(encoding="utf-8") == _version(course)


def _version(course: str) -> str:
    """Identify the sources of the site."""
    documents = (DOCS / name for name in GUIDES.values())
    digest = hashlib.sha256(course.encode())
    for path in (*sources().values(), *map(catalog.find, catalog.names()), *documents):
        digest.update(path.read_bytes())
    return digest.hexdigest()


def build(folder: Path, course: str = "") -> None:
    """Build the site into this directory, replacing any earlier build. `course` is JSON. Raises SettingsError."""
    check(folder, HERE / "page")  # fail before the minute-long build
    version = _version(course)  # the sources may change while this runs
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        modules = _npm_packages(scratch)
        lab, stdlib = scratch / "lab", scratch / "stdlib"
        _unpack_wheels(scratch, lab)
        _copy_sources(lab)
        if course:
            (lab / "raftlab" / "browser" / "course.json").write_text(course, encoding="utf-8")
        with zipfile.ZipFile(modules / "pyodide" / "python_stdlib.zip") as archive:
            archive.extractall(stdlib)
        for unused in (path for pattern in UNUSED for path in stdlib.glob(pattern)):
            shutil.rmtree(unused) if unused.is_dir() else unused.unlink()
        _run(["node", str(HERE / "compile.mjs"), str(modules / "pyodide"), str(scratch)])
        site = scratch / "site"
        shutil.copytree(HERE / "page", site)
        (site / "style.css").write_text(style_sheet(HERE / "page" / "style.css"), encoding="utf-8")
        _announce_modules(site)
        for language in set(texts.LANGUAGES) - {"en"}:
            (site / f"{language}.json").write_bytes(msgspec.json.encode(texts.translations(language)))
        shutil.copyfile(HERE.parent / "learning" / "template.py", site / "template.txt")
        _pack(lab, site / "lab.pack")
        (site / "python").mkdir()
        _zip(stdlib, site / "python" / "python_stdlib.zip")
        for name, served in SCRIPTS.items():
            shutil.copyfile(modules / "pyodide" / name, site / "python" / served)
        _copy_editor(modules, site / "editor")
        guide.write(site)
        (site / "choices.json").write_bytes(msgspec.json.encode(choices()))
        _run(["node", str(HERE / "snapshot.mjs"), str(modules / "pyodide"), str(site)])
        write_list(site, version)
        replace(folder, site)


def _run(command: Sequence[str], folder: Path | None = None) -> None:
    try:
        subprocess.run(command, cwd=folder, check=True, capture_output=True, text=True)
    except FileNotFoundError:
        raise SettingsError(f"Cannot find {command[0]}. Install Node.js 26 or newer.") from None
    except subprocess.CalledProcessError as error:
        lines = [shortened(line, LINE_MAX) for line in (error.stderr or error.stdout).splitlines() if line.strip()]
        raise SettingsError(f"{command[0]} failed while building the site:\n{end_of_build_log(lines)}") from None


def _npm_packages(scratch: Path) -> Path:
    for name in ("package.json", "package-lock.json"):
        shutil.copyfile(HERE / "packages" / name, scratch / name)
    _run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], scratch)
    return scratch / "node_modules"


def _unpack_wheels(scratch: Path, target: Path) -> None:
    """Download the packages for the browser, and unpack their modules."""
    platforms = [option for platform in PLATFORMS for option in ("--platform", platform)]
    download = [sys.executable, "-m", "pip", "download", "--quiet", "--disable-pip-version-check", "--no-deps"]
    python = ["--only-binary=:all:", "--python-version=3.14", "--implementation=cp", "--abi=cp314", "--abi=none"]
    wheels = scratch / "wheels"
    requirements = str(HERE / "packages" / "wheels.txt")
    _run([*download, *python, *platforms, "--require-hashes", "--requirement", requirements, "--dest", str(wheels)])
    for wheel in sorted(wheels.iterdir()):
        with zipfile.ZipFile(wheel) as archive:
            names = [name for name in archive.namelist() if ".dist-info/" not in name and not name.endswith(NOT_CODE)]
            archive.extractall(target, [name for name in names if "x86_64-linux" not in name])


def _copy_sources(target: Path) -> None:
    """Copy the modules of this package and the engine, and the report's files."""
    for place, path in sources().items():
        if place.startswith("raftlab/lab_files/"):
            continue
        if path.suffix == ".py" or place.startswith("raftlab/verdict/report/page/"):
            (target / place).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, target / place)


def _announce_modules(site: Path) -> None:
    """Preload all modules of `main.js`, so that the browser does not discover them one import at a time."""
    names = ["main.js"]
    for name in names:
        imported = re.findall(r' from "\./(.+)";', (site / name).read_text(encoding="utf-8"))
        names.extend(each for each in imported if each not in names)
    links = "\n".join(f'<link rel="modulepreload" href="{name}">' for name in names[1:])
    page = site / "index.html"
    page.write_text(page.read_text(encoding="utf-8").replace("<!-- modules -->", links), encoding="utf-8")


def _pack(source: Path, target: Path) -> None:
    """Write a gzipped archive for `unpacking.js`: a line with the file names and sizes, then their contents."""
    files = {
        path.relative_to(source).as_posix(): path.read_bytes() for path in sorted(source.rglob("*")) if path.is_file()
    }
    sizes = msgspec.json.encode([(name, len(content)) for name, content in files.items()])
    target.write_bytes(gzip.compress(b"\n".join((sizes, b"".join(files.values()))), mtime=0))


def _zip(source: Path, target: Path) -> None:
    """Zip a directory reproducibly, with a fixed order and fixed timestamps."""
    with zipfile.ZipFile(target, "w", zipfile.ZIP_DEFLATED, compresslevel=9) as archive:
        for path in sorted(source.rglob("*")):
            if path.is_file():
                info = zipfile.ZipInfo(path.relative_to(source).as_posix())
                info.compress_type = zipfile.ZIP_DEFLATED
                archive.writestr(info, path.read_bytes())


def _copy_editor(modules: Path, target: Path) -> None:
    """Copy the editor's modules. `index.html` maps their names to these files."""
    target.mkdir()
    for folder in ("@codemirror", "@lezer", "@marijn"):
        for package in (modules / folder).iterdir():
            entry = next(path for path in (package / "dist/index.js", package / "src/index.js") if path.exists())
            shutil.copyfile(entry, target / f"{package.name}.js")
    shutil.copyfile(modules / "style-mod/src/style-mod.js", target / "style-mod.js")
    shutil.copyfile(modules / "w3c-keyname/index.js", target / "w3c-keyname.js")
    shutil.copyfile(modules / "crelt/index.js", target / "crelt.js")
