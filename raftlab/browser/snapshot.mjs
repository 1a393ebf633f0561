// Snapshot Python's memory with a running cluster, so that visitors skip the startup: node snapshot.mjs PYODIDE SITE
//
// This adds the remaining files to SITE: `first-run.json`, `python/start.json`, `python/start.pack` with the changed
// parts of the memory and the compiled libraries, and `python/python.pack`, the interpreter. page/starting.js uses them.

import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { gunzipSync, gzipSync } from "node:zlib";

const PREPARE = `
import gc, sys

sys.path.insert(0, "/lab")
import raftlab.simulation.core.known_bugs
from raftlab.browser.bridge import Bridge
`;
const START = `
bridge = Bridge()
bridge.start("{}", 0.9)
gc.collect()
`;
// The first visit shows this run while Python loads. It begins as the saved cluster, which has a leader.
const RECORD = `
first = Bridge()
f"[{first.start('{}', 0.9)}, {first.advance(4.0)}]"
`;
const PART = 4096; // bytes compared at a time

const [pyodide, site] = process.argv.slice(2).map((path) => resolve(path));
const load = (name) => import(pathToFileURL(`${site}/${name}`).href);
const { loadPyodide } = await load("python/pyodide.js");
const { default: createModule } = await load("python/pyodide.asm.js");
const { addLibraries } = await load("libraries.js");
const { unpack } = await load("unpacking.js");
const write = (name, content) => writeFileSync(`${site}/python/${name}`, content);
const compress = (bytes) => gzipSync(bytes, { level: 9 });

const files = unpack(gunzipSync(readFileSync(`${site}/lab.pack`)));
const libraries = new Map([...files].filter(([path]) => path.endsWith(".so")));
let module;
let before; // the memory before Python starts

const python = await loadPyodide({
  indexURL: pyodide,
  stdLibURL: `${site}/python/python_stdlib.zip`,
  env: { HOME: "/home", PYTHONDONTWRITEBYTECODE: "1", PYTHONHASHSEED: "0" }, // so that each build gives the same points
  _makeSnapshot: true,
  createPyodideModule: async (settings) => {
    const keep = (created) => (module = created);
    const onRuntimeInitialized = () => (before = module.HEAPU8.slice());
    return createModule({ ...settings, onRuntimeInitialized, preRun: [...settings.preRun, keep, addLibraries(libraries)] });
  },
});
for (const [path, content] of files) {
  python.FS.mkdirTree(path.slice(0, path.lastIndexOf("/")));
  python.FS.writeFile(path, content);
}
python.runPython(PREPARE);
python.runPython(START);

const memory = Buffer.from(module.HEAPU8);
const start = Buffer.alloc(memory.length);
start.set(before);
const changed = []; // [first byte, end]
for (let at = 0; at < memory.length; at += PART) {
  if (memory.compare(start, at, at + PART, at, at + PART) === 0) continue;
  if (changed.at(-1)?.[1] === at) changed.at(-1)[1] += PART;
  else changed.push([at, at + PART]);
}
const parts = [...libraries.values(), ...changed.map(([from, end]) => memory.subarray(from, end))];
const interpreter = compress(readFileSync(`${pyodide}/pyodide.asm.wasm`));
const content = compress(Buffer.concat(parts));
write("python.pack", interpreter);
write("start.pack", content);
const description = {
  bytes: interpreter.length + content.length,
  libraries: [...libraries].map(([path, { length }]) => [path, length]),
  memory: memory.length,
  changed,
  state: module.API.serializeHiwireState(),
  lock: { info: JSON.parse(readFileSync(`${pyodide}/pyodide-lock.json`)).info, packages: {} },
};
write("start.json", JSON.stringify(description));
writeFileSync(`${site}/first-run.json`, python.runPython(RECORD));
