// Run a student's servers one after another in this process: node --expose-internals reused_node.mjs FILE
//
// Each server is a worker thread, with its own heap, globals, modules, environment, timers and open files.
// A zero byte on standard input ends a server. This process then writes a zero byte to standard output, or exits.
// ReusableProcess in processes.py is the other end.

const { writeFileSync } = process.getBuiltinModule("node:fs"); // `import` would load all of its lazy parts
const { Writable } = process.getBuiltinModule("node:stream");
const { Worker, isMainThread } = process.getBuiltinModule("node:worker_threads");

const END = 0;
const USED_CPU_MICROSECONDS_MAX = 3e6; // what earlier servers have used counts against the limit of the process
const CODE_RANGE_MB = 32; // the default counts against the memory limit, and exceeds it

let transformed = new Map(); // see typescript.mjs

function startServer(file) {
  const server = new Worker(import.meta.filename, {
    argv: ["run", file],
    workerData: transformed,
    resourceLimits: { codeRangeSizeMb: CODE_RANGE_MB },
    stdin: true,
    stdout: true,
    stderr: true,
  });
  server.on("message", (latest) => (transformed = latest));
  server.on("error", (error) => console.error(error?.stack ?? error));
  server.on("exit", process.exit);
  return server;
}

async function endServer(server) {
  server.off("exit", process.exit);
  await server.terminate();

  const { user, system } = process.cpuUsage();
  if (user + system >= USED_CPU_MICROSECONDS_MAX) process.exit();
  writeFileSync(1, Uint8Array.of(END));
}

function serve(file) {
  let server = null;
  process.stdin.on("end", () => process.exit());
  process.stdin.on("data", (input) => {
    if (input[0] === END) {
      endServer(server);
      server = null;
    } else {
      server ??= startServer(file);
      server.stdin.write(input);
    }
  });
}

// A worker's own streams are buffered, so what a server prints could arrive after its response, or never.
function writeDirectly(name, descriptor) {
  function write(chunk, _encoding, done) {
    writeFileSync(descriptor, chunk);
    done();
  }
  Object.defineProperty(process, name, { value: new Writable({ write }) });
}

if (isMainThread) {
  serve(process.argv[2]);
} else {
  writeDirectly("stdout", 1);
  writeDirectly("stderr", 2);
  await import("./typescript.mjs");
}
