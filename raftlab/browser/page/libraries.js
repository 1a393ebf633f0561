// Loads the Python packages' native libraries before Python starts, always at the same addresses, because the memory
// snapshot from snapshot.mjs refers to them. This module also runs in Node.js.

const SLOTS = 4096; // the table's initial size depends on the browser, so it is rounded up

/** @param {Map<string, Uint8Array> | Promise} libraries By path @returns {(module: object) => void} For `preRun` of Emscripten */
export const addLibraries = (libraries) => (module) => {
  const { wasmTable, preloadPlugins } = module;
  module.addRunDependency("libraries");
  wasmTable.grow(SLOTS - (wasmTable.length % SLOTS));
  const add = async () => {
    for (const [path, content] of await libraries) {
      await preloadPlugins.find((plugin) => plugin.canHandle(path)).handle(content, path);
    }
    module.removeRunDependency("libraries");
  };
  add();
};
