// The cluster that Python runs for the page, and what has happened in it.

import { Python } from "./python.js";
import { Recording } from "./recording.js";

const STARTS_RUN = ["start", "task", "use_raft"];

export class Simulation {
  #runs = 0; // how many have been requested
  #last = Promise.resolve();
  #start = null; // the records that exist when Python becomes ready
  #isTrying = false; // whether a visitor's class, which may never return, is being loaded

  constructor() {
    this.recording = new Recording();
    /** The seed and what the visitor did, as raftlab/browser/playground/plan.py describes it. */
    this.plan = {};
    /** Whether the recording comes from a live cluster. */
    this.isLive = false;
    /** The visitor's class, if a server runs it. @type {{source: string, everywhere: boolean} | null} */
    this.ownRaft = null;
    /** The line of this class that has raised an exception, or 0. */
    this.line = 0;
    /** The number of calls in progress. */
    this.calls = 0;
    this.#startPython();
  }

  #startPython() {
    this.isLive = false;
    this.ownRaft = null;
    this.python = new Python("cluster", () => Boolean(this.ownRaft) || this.#isTrying);
  }

  /**
   * Show the recorded run until Python is ready. It starts the same way as Python's initial cluster.
   * @returns {Promise<boolean>} False if the visitor has chosen another run meanwhile
   */
  async loadRecorded() {
    const [start, more] = await (await fetch("first-run.json")).json();
    this.#start = start.records;
    if (this.isLive || this.calls) return false;
    this.recording.add(start.records);
    this.recording.add(more.records);
    return true;
  }

  /**
   * Call Python after the calls in progress, and add what has happened. It may still be loading.
   * The update `isOutdated` if another run has been requested meanwhile.
   */
  call(method, ...values) {
    this.calls += 1;
    if (STARTS_RUN.includes(method)) this.#runs += 1;
    const run = this.#runs;
    const response = this.#last.then(() => this.python.call(method, ...values));
    const update = response.then((text) => this.#add({ ...JSON.parse(text), isOutdated: run !== this.#runs }));
    this.#last = update.catch(() => {}).then(() => (this.calls -= 1));
    return update.catch((error) => {
      if (this.python.hasEnded && this.isLive) this.#startPython(); // otherwise, Python cannot run here at all
      throw error;
    });
  }

  #add(update) {
    if (update.problem) throw { message: update.problem, line: update.line }; // an error in the visitor's class
    if (update.restarted || !this.isLive) this.recording.clear();
    if (!update.restarted && !this.isLive) this.recording.add(this.#start);
    this.isLive = true;
    this.recording.add(update.records);
    this.plan = update.plan;
    this.line = update.line;
    if (!update.own_raft) this.ownRaft = null;
    return update;
  }

  /** Run the visitor's class on one server, or on all; "" is the built-in Raft. */
  async useRaft(source, everywhere = false) {
    this.#isTrying = true;
    const update = await this.call("use_raft", source, everywhere).finally(() => (this.#isTrying = false));
    this.ownRaft = source ? { source, everywhere } : null;
    return update;
  }

  /** The error in the visitor's class, or "". This excludes violations of Raft's rules. */
  get failure() {
    const { violation } = this.recording;
    return this.ownRaft && violation && !violation.rule_id ? violation.what : "";
  }
}
