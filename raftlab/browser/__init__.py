"""The lab as a static web page, where the simulator, the course and the lessons run in the visitor's browser.
The report of a run is a page too, but belongs in `verdict`.

`bridge` connects the cluster of `playground` to the scripts in `page`, and `build` writes the static files.

The page relies on these internals of Pyodide, which any upgrade can change:

- build.py copies `pyodide.mjs`, `pyodide.asm.mjs` and `python_stdlib.zip` by name.
- snapshot.mjs saves references to JavaScript objects with `_makeSnapshot` and `API.serializeHiwireState`.
- page/libraries.js loads compiled modules at the snapshot's addresses with `wasmTable` and `preloadPlugins`.
- page/starting.js replaces `WebAssembly.instantiateStreaming` to reuse the compiled interpreter. It passes
  `_loadSnapshot` and replaces `API.restoreSnapshot` to restore only the changed memory. It keeps the call trampoline,
  which depends on the browser, through `__PyRuntime` and `__PyEM_EMSCRIPTEN_TRAMPOLINE_OFFSET`.
"""
