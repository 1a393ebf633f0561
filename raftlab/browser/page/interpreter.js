// The files that every worker needs to start Python. The page loads them once, while the first worker starts.

import { load, unzipped } from "./loading.js";

let parts = null;
let arrived = 0; // bytes received
let all = Infinity; // total bytes

/** Download progress, from 0 to 1. */
export const loaded = () => arrived / all;

/** @returns {{interpreter: Promise<WebAssembly.Module>, description: Promise<object>, content: Promise<ArrayBuffer>}} */
export const partsOfPython = () => (parts ??= { interpreter: compile(), description: describe(), content: loadContent() });

async function compile() {
  const body = unzipped(await counted("python/python.pack"));
  return WebAssembly.compileStreaming(new Response(body, { headers: { "Content-Type": "application/wasm" } }));
}

async function describe() {
  const description = await (await load("python/start.json")).json();
  all = description.bytes;
  return description;
}

/** The worker unpacks it, while the page unpacks the interpreter. */
const loadContent = async () => new Response(await counted("python/start.pack")).arrayBuffer();

async function counted(name) {
  const transform = (part, controller) => {
    arrived += part.length;
    controller.enqueue(part);
  };
  return (await load(name)).body.pipeThrough(new TransformStream({ transform }));
}
