// The panels around the timeline: each node's state, the selected element, and nearby events.

import { clients, events, firstAfter, nodes, operationsTotal, stateAt, unixBegin, violations } from "./run.js";
import { lanes, rowOf } from "./rows.js";
import { describeRole } from "./hit.js";
import { seconds, wholeMs } from "./view.js";

const AROUND = 6; // events shown before and after the moment
const CODE = /(?<![^\s(])`(.+?)`(?![^\s.,;:?)])/; // as in page.py

/** Create an element. `children` are elements or strings, which are never parsed as HTML. */
function element(tag, attributes, ...children) {
  const made = Object.assign(document.createElement(tag), attributes);
  made.append(...children);
  return made;
}

/** The nodes for a text of `found`. If it `hasCode`, its parts in backticks are code; a node's own output has none. */
export function words(found, text) {
  if (!found?.hasCode) return [text];
  return text.split(CODE).map((part, number) => (number % 2 ? element("code", {}, part) : part));
}

const labels = document.getElementById("labels");
const stateTexts = lanes.map((lane) => {
  const [time, state] = [element("span", { className: "soft" }), element("span", { className: "soft" })];
  labels.append(placed(lane, element("strong", {}, `${lane.node.name} `, time), state));
  return { time, state };
});

function placed(row, ...children) {
  const made = element("div", { className: "label" }, ...children);
  made.style.top = `${row.y}px`;
  made.style.height = `${row.height}px`;
  return made;
}

const count = (number, noun) => `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;

export function labelRows() {
  const texts = {
    overview: ["Whole run", ""],
    faults: ["Faults", ""],
    operations: ["Operations", `${operationsTotal.toLocaleString("en")}, by up to ${count(clients.length, "client")} at a time`],
    throughput: ["Throughput", "successful operations"],
    latency: ["Latency", "median to maximum"],
  };
  for (const [kind, [title, text]] of Object.entries(texts)) {
    const row = rowOf(kind);
    if (row) labels.append(placed(row, element("strong", {}, title), element("span", { className: "soft" }, text)));
  }
}

/** Show each node's state at this moment. */
export function showStates(at) {
  nodes.forEach((node, number) => {
    const state = stateAt(node, at);
    const lines = state ? [describeRole(state), logText(state)] : ["not started", ""];
    stateTexts[number].time.textContent = `at ${seconds(at)}`;
    stateTexts[number].state.replaceChildren(lines[0], element("br"), lines[1]);
  });
}

function logText({ role, term, leader, vote, applied }) {
  if (!term) return ""; // the node logs no events
  if (role === "down" || role === "stopped") return `had applied ≥\u00a0${applied.toLocaleString("en")}`;
  const parts = [`applied ≥\u00a0${applied.toLocaleString("en")}`];
  if (vote) parts.push(`voted ${vote}`);
  else if (leader) parts.push(`follows ${leader}`);
  return parts.join(", ");
}

/** Show the selected element with all its fields. */
export function showDetails(at, found) {
  const clock = unixBegin === null ? "simulated" : `${new Date(wholeMs(unixBegin + at)).toISOString().slice(11, 23)} UTC`;
  const title = () => words(found, found?.title ?? "");
  document.getElementById("moment").replaceChildren(element("strong", {}, seconds(at)), ` (${clock})  `, ...title());
  const rows = Object.entries(found?.fields ?? {}).map(([name, value]) =>
    element("tr", {}, element("th", {}, name), element("td", {}, ...words(found, plain(value)))),
  );
  document.getElementById("details").replaceChildren(
    element("p", {}, element("strong", {}, ...(found ? title() : ["Select an event, an operation or a message."]))),
    element("p", { className: "soft" }, found?.text ?? ""),
    element("table", {}, ...rows),
  );
}

function plain(value) {
  if (Array.isArray(value)) return value.join(", ") || "none";
  return typeof value === "object" ? JSON.stringify(value) : String(value);
}

/** List the events near the moment; `choose` is called with the one that is clicked. */
export function showAround(at, selected, filter, choose) {
  const accepted = events.filter(filter.accepts);
  const place = selected ? accepted.indexOf(selected) : firstAfter(accepted, at);
  const first = Math.max(0, Math.min(place - AROUND, accepted.length - 2 * AROUND - 1));
  const items = accepted.slice(first, first + 2 * AROUND + 1).map((event) => {
    const button = element(
      "button", { type: "button", className: event.isEvidence ? "evidence" : "" },
      element("span", { className: "time" }, seconds(event.at)),
      element("strong", {}, nodes[event.node].name),
      element("span", {}, event.text),
    );
    if (event === selected) button.setAttribute("aria-current", "true");
    button.addEventListener("click", () => choose(event));
    return element("li", {}, button);
  });
  document.getElementById("around").replaceChildren(...items);
}

/** Make each violation's button select it. */
export function connectViolations(choose) {
  for (const button of document.querySelectorAll("button[data-violation]")) {
    button.addEventListener("click", () => choose(violations[Number(button.dataset.violation)]));
  }
}
