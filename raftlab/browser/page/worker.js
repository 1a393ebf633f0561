// Runs Python. The name of the worker selects the object whose methods the page calls: "cluster" or "grader".
//
// Requests are {id, method, values}, preceded by {part, value} for each part of Python. Responses are {id, result |
// error}, optionally preceded by {id, progress}. {line} is a heartbeat with the blocked line of the visitor's class, or
// 0.

import { addModules, startPython } from "./starting.js";

const REPORTS_PROGRESS = ["grade"];
const NEEDS_MODULES = ["use_raft"];

const ALIVE_MS = 1000;

const use = {}; // by the name of a part
const expect = (part) => new Promise((resolve) => (use[part] = resolve));
const started = startPython({ interpreter: expect("interpreter"), description: expect("description"), content: expect("content") });
let complete = null;

async function withModules() {
  const alive = setInterval(() => postMessage({ line: 0 }), ALIVE_MS); // a slow download is not an infinite loop
  try {
    complete ??= started.then(addModules).then(prepareForClass);
    return await complete;
  } catch (error) {
    complete = null; // the network may return
    throw error;
  } finally {
    clearInterval(alive);
  }
}

/** Give the visitor's class an empty input, as `raftlab grade` does, and report its running line in case it never ends. */
function prepareForClass(python) {
  python.setStdin({ stdin: () => null });
  python.pyimport("raftlab.learning.runtime.endless").on_line = (line) => postMessage({ line });
  return python;
}

const target =
  self.name === "cluster"
    ? started.then((python) => python.globals.get("bridge"))
    : withModules().then((python) => python.pyimport("raftlab.browser.grading").Grader());
target.then(
  () => postMessage({ id: 0 }),
  (error) => postMessage({ id: 0, error: lastLine(error) }),
);

/** An exception's message without its module name. Pyodide may append advice after it. */
function lastLine(error) {
  const lines = String(error.message ?? error).trim().split("\n");
  return (lines.findLast((line) => /^[\w.]+Error: /.test(line)) ?? lines.at(-1)).replace(/^(\w+\.)+\w+: /, "");
}

self.onmessage = async ({ data: { id, method, values, part, value } }) => {
  if (part) return use[part](value);
  try {
    const object = await target;
    if (NEEDS_MODULES.includes(method)) await withModules();
    if (REPORTS_PROGRESS.includes(method)) values.push((progress) => postMessage({ id, progress }));
    postMessage({ id, result: object[method](...values) });
  } catch (error) {
    postMessage({ id, error: lastLine(error) });
  }
};
