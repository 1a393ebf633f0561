// The connection to Python, which runs in a worker so that the page stays responsive.

import { partsOfPython } from "./interpreter.js";
import { say } from "./texts.js";

const CHECK_MS = 1000; // checks are counted instead of time, so that system sleep does not count
const BUILT_IN_CHECKS_MAX = 10; // limit for a built-in function called by the visitor's class
const SILENT_CHECKS_MAX = 60; // enough for even a slow computer to import the lessons

/** Why the page terminated Python, and the line of the visitor's class that was running, or 0. */
export class EndedError extends Error {
  constructor(reason, line) {
    super(reason);
    this.line = line;
  }
}

export class Python {
  #waiting = new Map();
  #number = 0;
  #silent = 0; // checks since its last message
  #line = 0; // the running line of the visitor's class, if it is known
  #checking = 0;
  #reason = ""; // why Python was terminated

  /**
   * @param {"cluster" | "grader"} name The object whose methods are called
   * @param {() => boolean} runsClass Whether it may run the visitor's class now. Other calls may be slow, but do return.
   */
  constructor(name, runsClass) {
    this.worker = new Worker(new URL("worker.js", import.meta.url), { type: "module", name });
    this.runsClass = runsClass;
    this.hasEnded = false;
    /** Called with each report of progress. @type {(text: string) => void} */
    this.onProgress = () => {};
    /** Resolves when Python is ready. @type {Promise<void>} */
    this.ready = this.#expect(0).then(() => (this.#checking = setInterval(() => this.#check(), CHECK_MS)));
    this.ready.catch(({ message }) => this.end(message)); // the calls fail, too
    this.worker.onmessage = ({ data }) => this.#receive(data);
    for (const [part, arrives] of Object.entries(partsOfPython())) {
      arrives.then((value) => this.worker.postMessage({ part, value })).catch(({ message }) => this.end(message));
    }
    this.worker.onerror = ({ message }) => this.end(message ?? "worker.js"); // one of its files failed to load
  }

  /** @returns {Promise<string>} */
  call(method, ...values) {
    if (this.hasEnded) return Promise.reject(new Error(this.#reason));
    const id = ++this.#number;
    if (!this.#waiting.size) this.#silent = 0;
    this.worker.postMessage({ id, method, values });
    return this.#expect(id);
  }

  /** Terminate Python immediately, even in an infinite loop. Pending calls fail with this reason. */
  end(reason, line = 0) {
    this.hasEnded = true;
    this.#reason = reason;
    clearInterval(this.#checking);
    this.worker.terminate();
    for (const { reject } of this.#waiting.values()) reject(new EndedError(reason, line));
    this.#waiting.clear();
  }

  #receive({ id, result, error, progress, line }) {
    this.#silent = 0;
    if (line !== undefined) {
      this.#line = line;
      return;
    }
    if (progress !== undefined) return this.onProgress(progress);
    const { resolve, reject } = this.#waiting.get(id);
    this.#waiting.delete(id);
    return error === undefined ? resolve(result) : reject(new Error(error));
  }

  /** A loop inside a built-in function cannot be interrupted, so terminate the whole interpreter. */
  #check() {
    this.#silent += this.#waiting.size && this.runsClass() ? 1 : 0;
    if (this.#silent > (this.#line ? BUILT_IN_CHECKS_MAX : SILENT_CHECKS_MAX)) this.end(say("endless"), this.#line);
  }

  #expect(id) {
    return new Promise((resolve, reject) => this.#waiting.set(id, { resolve, reject }));
  }
}
