// What has happened in the cluster, and its state at any time. raftlab/browser/playground/recording.py describes the records.

/**
 * @typedef {{up: boolean, role: string, term: number, voted_for?: string, stale?: boolean, paused?: boolean, slow?: boolean,
 *   timer?: [number, number], commit_index?: number, first_index?: number, log?: [number, string][],
 *   followers?: [string, number, number][]}} ServerState
 * @typedef {{sent: number, received: number | null, from: string, to: string, kind: string, entries: number}} Message
 * @typedef {{at: number, server: string, name: string, text: object}} Event `text` is a sentence after the name of the server
 * @typedef {{cut: [string, string][], drops: boolean}} Network `cut` has a link for each direction: sender and receiver
 * @typedef {[string, object][]} Sentences Each is a key in english.js, with the values for its placeholders
 * @typedef {{at_s: number, status: string, results: {kind: string, value: string, status: string}[]}} Verdict
 */

const LOST_S = 0.025; // how long a dropped message is shown
const NO_FAULTS = { cut: [], drops: false };
const KEPT = ["did", "rule_broken"];
const KEPT_MAX = 30;

export class Recording {
  constructor() {
    this.clear();
  }

  clear() {
    this.end = 0;
    /** @type {Map<string, {at: number, state: ServerState}[]>} */
    this.states = new Map();
    /** @type {Message[]} */
    this.messages = [];
    /** @type {Event[]} */
    this.events = [];
    this.flightMax = LOST_S; // the longest time that a message takes
    /** Each of these lists has pairs of a time and what holds from then on. */
    this.stories = [];
    this.proposals = [];
    this.networks = [];
    this.causes = []; // an injected bug's violations
    this.violation = null;
    /** How an experiment has turned out. @type {Verdict[]} */
    this.verdicts = [];
  }

  /** Show freshly started servers, with no leader and empty logs. */
  showStart(count = 5) {
    for (let number = 1; number <= count; number += 1) {
      this.states.set(`n${number}`, [{ at: 0, state: { up: true, role: "follower", term: 0 } }]);
    }
  }

  /** Append the records of a call. */
  add(records) {
    for (const [at, server, state] of records.states) {
      if (!this.states.has(server)) this.states.set(server, []);
      this.states.get(server).push({ at, state });
    }
    for (const [sent, received, from, to, kind, entries] of records.messages) {
      this.messages.push({ sent, received, from, to, kind, entries });
      this.flightMax = Math.max(this.flightMax, (received ?? sent) - sent);
    }
    for (const [at, server, name, text] of records.events) {
      if (at > 0) this.events.push({ at, server, name, text }); // at 0, all servers start
    }
    for (const name of ["stories", "proposals", "networks", "causes"]) {
      for (const change of records[name]) this[name].push(change);
    }
    this.end = records.now_s;
    this.violation = records.violation;
    this.verdicts.push(...records.verdicts);
  }

  /** The servers and their states at this time. @returns {Map<string, ServerState>} */
  serversAt(time) {
    const found = new Map();
    for (const [server, states] of this.states) {
      const last = states[countUntil(states, time) - 1];
      if (last) found.set(server, last.state);
    }
    return found;
  }

  /** @returns {Verdict | null} */
  verdictAt(time) {
    return this.verdicts[countUntil(this.verdicts, time, "at_s") - 1] ?? null;
  }

  /** The time at which an experiment has run to its end, if it has. */
  get experimentEnd() {
    return this.verdicts.find(({ results }) => results.length)?.at_s;
  }

  /** Messages in flight. @returns {Message[]} */
  messagesAt(time) {
    const last = countUntil(this.messages, time, "sent");
    const first = countUntil(this.messages, time - this.flightMax, "sent");
    return this.messages.slice(first, last).filter((message) => (message.received ?? message.sent + LOST_S) > time);
  }

  /** The newest events up to this time, the last one first. @returns {Event[]} */
  eventsAt(time, count) {
    const end = countUntil(this.events, time);
    return this.events.slice(Math.max(0, end - count), end).reverse();
  }

  /** The same, plus the visitor's latest actions and any violation that newer events have displaced. */
  historyAt(time, count) {
    const end = countUntil(this.events, time);
    const earlier = this.events.slice(0, Math.max(0, end - count)).filter(({ name }) => KEPT.includes(name));
    return [...this.eventsAt(time, count), ...earlier.slice(-KEPT_MAX).reverse()];
  }

  /** @returns {Sentences} */
  storyAt(time) {
    return valueAt(this.stories, time) ?? [];
  }

  /** @returns {Sentences} */
  proposalAt(time) {
    return valueAt(this.proposals, time) ?? [];
  }

  /** @returns {Network} */
  networkAt(time) {
    return valueAt(this.networks, time) ?? NO_FAULTS;
  }

  /** An injected bug's latest violation, if there has been one. */
  causeAt(time) {
    return valueAt(this.causes, time);
  }

  /** The time of the event before (-1) or after (1) this time, or null. */
  neighbor(time, direction) {
    const times = [...this.events.map(({ at }) => at), ...this.stories.map(([at]) => at)].sort((a, b) => a - b);
    const found = direction < 0 ? times.filter((at) => at < time - 1e-9).at(-1) : times.find((at) => at > time + 1e-9);
    return found ?? null;
  }
}

/** The number of servers that a server cannot communicate with. `cut` has a link for each direction. */
export const countCut = (cut, server) =>
  new Set(cut.filter((link) => link.includes(server)).map(([from, to]) => (from === server ? to : from))).size;

/** Whether messages from one server do not reach another. */
export const isCut = (cut, sender, receiver) => cut.some(([from, to]) => from === sender && to === receiver);

const valueAt = (changes, time) => changes[countUntil(changes, time, 0) - 1]?.[1];

/** The number of items up to this time. They must be sorted by time. */
function countUntil(items, time, field = "at") {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (items[middle][field] <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}
