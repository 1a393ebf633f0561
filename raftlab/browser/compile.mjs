// Precompile the Python modules that the page needs at startup: node compile.mjs PYODIDE FOLDER
//
// FOLDER contains `lab` and `stdlib`. Pyodide compiles them, because bytecode depends on the interpreter version. The
// .pyc files are not checked against their sources, which never change in a browser. Lab modules that the page does not
// import are deleted.

import { resolve } from "node:path";
import { pathToFileURL } from "node:url";

const COMPILE = `
import importlib, pathlib, py_compile, re, sys

LAB, STDLIB = pathlib.Path("/build/lab"), pathlib.Path("/build/stdlib")
sys.path.insert(0, str(LAB))
names = {"raftlab.browser.bridge", "raftlab.browser.grading"}
while names:
    for name in names:
        importlib.import_module(name)
    files = {pathlib.Path(module.__file__) for module in list(sys.modules.values()) if getattr(module, "__file__", None)}
    sources = (file.read_text() for file in files if file.is_relative_to(LAB) and file.suffix == ".py")
    later = {name for source in sources for name in re.findall(r'import_module[(]"(raftlab[.][\\w.]+)"[)]', source)}
    names = later - sys.modules.keys()  # lazy imports

def compile(source, name, target=None, **options):
    unchecked = py_compile.PycInvalidationMode.UNCHECKED_HASH
    py_compile.compile(str(source), target, name, doraise=True, invalidation_mode=unchecked, **options)

def replace(source, name):
    """Leave only the byte code, without docstrings."""
    compile(source, name, str(source.with_suffix(".pyc")), optimize=2)
    source.unlink()

imported = {file for file in files if file.is_relative_to(LAB)}
for file in LAB.rglob("*.py"):
    if file not in imported:
        file.unlink()
    elif file.relative_to(LAB).parts[0] in ("raft_zmq", "raftlab"):
        compile(file, f"/lab/{file.relative_to(LAB)}")
    else:
        replace(file, f"/lab/{file.relative_to(LAB)}")
for file in files:
    zipped = str(file).partition(".zip/")[2]
    if zipped:
        replace(STDLIB / zipped, zipped)
`;

const [pyodideFolder, folder] = process.argv.slice(2).map((path) => resolve(path));
const { loadPyodide } = await import(pathToFileURL(`${pyodideFolder}/pyodide.mjs`).href);
const pyodide = await loadPyodide({ indexURL: pyodideFolder, env: { PYTHONDONTWRITEBYTECODE: "1" } });
pyodide.FS.mkdirTree("/build");
pyodide.FS.mount(pyodide.FS.filesystems.NODEFS, { root: folder }, "/build");
try {
  pyodide.runPython(COMPILE);
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
