// Starts Python from the memory snapshot made by snapshot.mjs, in which the lab is imported and a cluster is running.

import { addLibraries } from "./libraries.js";
import { load, unzipped } from "./loading.js";
import createModule from "./python/pyodide.asm.js";
import { loadPyodide } from "./python/pyodide.js";
import { unpack } from "./unpacking.js";

const bytesOf = async ({ body }) => new Uint8Array(await new Response(unzipped(body)).arrayBuffer());

/** Start Python with the parts of interpreter.js, each as soon as it has arrived. */
export async function startPython({ interpreter, description, content: packed }) {
  const content = packed.then((bytes) => bytesOf(new Response(bytes)));
  const { libraries, memory, changed, state, lock } = await description;

  // Otherwise, Pyodide would download and compile the interpreter again.
  WebAssembly.instantiateStreaming = async (_, imports) => {
    const module = await interpreter;
    return { module, instance: await WebAssembly.instantiate(module, imports) };
  };

  let end = 0;
  const next = (bytes, length) => {
    const start = end;
    end += length;
    return bytes.subarray(start, end);
  };
  const added = content.then((bytes) => new Map(libraries.map(([path, length]) => [path, next(bytes, length)])));
  const createPyodideModule = async (settings) => {
    const module = await createModule({ ...settings, preRun: [...settings.preRun, addLibraries(added)] });
    const bytes = await content;
    module.API.restoreSnapshot = () => restore(module, changed, next.bind(null, bytes), state);
    return module;
  };
  return loadPyodide({
    indexURL: "data:,", // it has nothing to load
    lockFileContents: lock,
    createPyodideModule,
    _loadSnapshot: new ArrayBuffer(memory), // only its size counts
  });
}

/** Restore the memory, except for the browser-specific call trampoline. */
function restore(module, changed, next, state) {
  const { HEAPU8: memory, HEAP32: words } = module;
  const place = (module.__PyRuntime + words[module.__PyEM_EMSCRIPTEN_TRAMPOLINE_OFFSET / 4]) / 4;
  const trampoline = words[place];
  for (const [from, until] of changed) memory.set(next(until - from), from);
  words[place] = trampoline;
  return state;
}

/** Add the modules that the cluster does not need: the lessons, and the rest of the standard library. */
export async function addModules(python) {
  const [library, lab] = await Promise.all([
    load("python/python_stdlib.zip").then((response) => response.arrayBuffer()),
    load("lab.pack").then(bytesOf),
  ]);
  python.FS.writeFile("/lib/python314.zip", new Uint8Array(library));
  for (const [path, content] of unpack(lab)) {
    python.FS.mkdirTree(path.slice(0, path.lastIndexOf("/")));
    python.FS.writeFile(path, content);
  }
  python.runPython("import sys; sys.path_importer_cache.clear()"); // the folders were empty
  return python;
}
