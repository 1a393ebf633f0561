// The servers' logs aligned by index, the selected server's state, and the list of events.

import { currentLanguage, say, translated } from "./texts.js";

const CELL_PX = 41;
const NAME_PX = 46;
const COMMITTED_MIN = 3; // columns with committed entries
const SHADES = 3; // for terms, in palette.css
const CLOCK = /^(\d\d):(\d\d):([\d.]+)/; // an event's timestamp in the explanation of a violation
const EVENTS_SHOWN = 7;

const shown = new WeakMap(); // by element

/** Whether an element's inputs have changed since the last call. Most frames change nothing in the panels. */
export function changes(element, ...things) {
  const before = shown.get(element) ?? [];
  things.push(currentLanguage());
  shown.set(element, things);
  return things.length !== before.length || things.some((thing, number) => thing !== before[number]);
}

/** Replace an element's contents. Keyboard focus stays on the same control, or else at the same position. */
export function refill(element, ...children) {
  const { activeElement: focused } = document;
  const controls = () => [...element.querySelectorAll("button, select")];
  const position = controls().indexOf(focused);
  const wasInside = element.contains(focused);
  element.replaceChildren(...children);
  if (!wasInside) return;
  const same = controls().find((control) => control.textContent === focused.textContent);
  [same, controls()[position], ...controls()].find((control) => control && !control.disabled)?.focus({ preventScroll: true });
}

/** Label a button, and keep room for its other label, so that nothing moves when the two swap. */
export function setLabel(button, label, other) {
  button.textContent = label;
  button.dataset.other = other;
  return button;
}

/** @param {Map<string, import("./recording.js").ServerState>} states */
export function showLogs(element, states, selected) {
  if (!changes(element, innerWidth, selected, ...states.values())) return;
  const ends = [...states.values()].map((state) => (state.first_index ?? 1) - 1 + (state.log?.length ?? 0));
  const columns = Math.max(4, Math.floor((element.clientWidth - NAME_PX) / CELL_PX));
  // Show the newest entries, but always include the commit index.
  const committed = Math.max(...[...states.values()].map((state) => state.commit_index ?? 0));
  const last = Math.max(columns, Math.min(committed + columns - COMMITTED_MIN, Math.max(...ends)));
  const first = last - columns + 1;
  const indexes = Array.from({ length: columns }, (_, number) => first + number);
  const table = document.createElement("table");
  const head = table.createTHead().insertRow();
  head.append(document.createElement("th"), ...indexes.map((index) => heading(index, "col")));
  const body = table.createTBody();
  for (const name of [...states.keys()].sort()) {
    const state = states.get(name);
    const row = body.insertRow();
    row.classList.toggle("down", !state.up);
    row.classList.toggle("selected", name === selected);
    row.append(heading(name, "row"));
    for (const index of indexes) fillCell(row.insertCell(), state, index);
  }
  element.replaceChildren(table);
}

function heading(text, scope) {
  const cell = document.createElement("th");
  cell.scope = scope;
  cell.textContent = text;
  return cell;
}

function fillCell(cell, state, index) {
  const entry = state.log?.[index - (state.first_index ?? 1)];
  if (!entry) return;
  const [term, text] = entry;
  const isCommitted = index <= (state.commit_index ?? 0);
  cell.className = isCommitted ? "entry committed" : "entry";
  cell.setAttribute("aria-label", say(isCommitted ? "entry_committed" : "entry_open", { term, text }).trim());
  cell.classList.add(`term${((term - 1) % SHADES) + 1}`);
  const number = document.createElement("b");
  number.textContent = term;
  cell.append(number, text.split(" ", 1)[0]);
  cell.title = text;
}

/** Show the vote and commit index of the selected server, and what a leader knows of each follower (Figure 2). */
export function showServer(element, name, state) {
  element.hidden = !state;
  if (!state || !changes(element, name, state)) return;
  const parts = { server: name, term: state.term, candidate: state.voted_for, index: state.commit_index ?? 0 };
  const summary = Object.assign(document.createElement("p"), { textContent: say(state.voted_for ? "state_voted" : "state_not_voted", parts) });
  element.replaceChildren(summary);
  if (!state.followers) return;
  const table = element.appendChild(document.createElement("table"));
  table.insertRow().append(heading("", "col"), ...state.followers.map(([follower]) => heading(follower, "col")));
  ["nextIndex", "matchIndex"].forEach((variable, number) => {
    const row = table.insertRow();
    row.append(heading(variable, "row"));
    for (const follower of state.followers) row.insertCell().textContent = follower[number + 1];
  });
}

/** The latest events up to this time; a click jumps to one. @param {import("./recording.js").Recording} recording */
export function showEvents(element, recording, time, goTo) {
  const events = recording.historyAt(time, EVENTS_SHOWN);
  if (!changes(element, ...events)) return;
  refill(
    element,
    ...events.map(({ at, server, name: event, text }) => {
      const line = Object.assign(document.createElement("li"), { className: event });
      const moment = document.createElement("button");
      const name = document.createElement("strong");
      moment.textContent = seconds(at);
      moment.addEventListener("click", () => goTo(at));
      name.textContent = server;
      line.append(moment, name, translated(text));
      return line;
    }),
  );
}

/** Explain a violation. @param {{rule_id: string, rule: string, section: string, claim: string, what: string, why: string[]} | null} violation */
export function showViolation(element, violation) {
  element.hidden = !violation?.rule_id;
  if (element.hidden || !changes(element, violation)) return;
  const make = (name, text) => Object.assign(document.createElement(name), { textContent: text });
  const why = document.createElement("ul");
  const inSeconds = (clock) => clock.replace(CLOCK, (_, hours, minutes, rest) => seconds(3600 * hours + 60 * minutes + Number(rest)));
  const line = ({ text, parts }) => translated({ text, parts: { ...parts, time: inSeconds(parts.time) } });
  why.append(...violation.why.map((each) => make("li", line(each))));
  const what = Object.assign(make("p", translated(violation.what)), { className: "what" });
  const title = `${translated(violation.rule)} (${translated(violation.section)})`;
  element.replaceChildren(make("h2", title), make("p", translated(violation.claim)), what, why);
}

/** Show how an experiment has turned out. @param {import("./recording.js").Verdict | null} verdict */
export function showVerdict(element, verdict) {
  element.hidden = !verdict;
  if (!verdict || !changes(element, verdict)) return;
  const { status, results } = verdict;
  const lines = results.map(({ kind, value, status: found }) => {
    const textContent = say(`result_${found}`, { expectation: say(`expect_${kind}`, { value }) });
    return Object.assign(document.createElement("li"), { className: found, textContent });
  });
  const list = document.createElement("ul");
  list.append(...lines);
  element.replaceChildren(Object.assign(document.createElement("h2"), { textContent: say(`verdict_${status}`) }), list);
}

export const seconds = (time) => say("seconds", { time: time.toFixed(2) });
