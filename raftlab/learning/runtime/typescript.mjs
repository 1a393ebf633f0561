// Run a student's TypeScript, or only check its syntax: node --expose-internals typescript.mjs run|check FILE
//
// On its own, Node.js rejects `enum`, and rejects `import` under the package.json that `npm init` generates.

const { readFileSync } = process.getBuiltinModule("node:fs"); // `import` would load all of its lazy parts
const { createRequire, registerHooks, stripTypeScriptTypes } = process.getBuiltinModule("node:module");
const { fileURLToPath, pathToFileURL } = process.getBuiltinModule("node:url");
const { parentPort, workerData } = process.getBuiltinModule("node:worker_threads");

// JavaScript by URL. Loading the compiler takes longer than most servers run, so reused_node.mjs passes this on.
const transformed = workerData ?? new Map();

function toJavaScript(path) {
  const source = readFileSync(path, "utf8");
  try {
    return stripTypeScriptTypes(source); // preserves line numbers
  } catch (error) {
    if (error.code !== "ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX") throw error;
    return transformWithAmaro(source, pathToFileURL(path).href, error);
  }
}

// The API of Node.js only strips types, but Amaro, the compiler that it bundles, can do more. That module is internal,
// so if it changes, the student gets the original error, which shows the unsupported syntax.
function transformWithAmaro(source, url, unsupportedSyntax) {
  try {
    const amaro = createRequire(import.meta.url)("internal/deps/amaro/dist/internal");
    const { code, map } = amaro.transformSync(source, { mode: "transform", sourceMap: true, filename: url });
    return `${code}\n//# sourceMappingURL=data:application/json;base64,${Buffer.from(map).toString("base64")}`;
  } catch {
    throw unsupportedSyntax;
  }
}

function load(url, context, next) {
  if (!/^file:.*\.ts$/i.test(url)) return next(url, context);
  if (!transformed.has(url)) {
    transformed.set(url, toJavaScript(fileURLToPath(url)));
    parentPort?.postMessage(transformed);
  }
  const source = transformed.get(url);
  return { source, format: /^\s*(import|export)\b/m.test(source) ? "module" : "commonjs", shortCircuit: true };
}

const [action, file] = process.argv.slice(2);
if (action === "run") {
  process.setSourceMapsEnabled(true); // a transformation moves the lines
  registerHooks({ load });
  await import(pathToFileURL(file));
} else {
  try {
    toJavaScript(file);
  } catch (error) {
    console.error(error.stack.split(/\n\s+at /)[0].trim().replace(/^(?=:\d)/, () => file));
    process.exitCode = 1;
  }
}
