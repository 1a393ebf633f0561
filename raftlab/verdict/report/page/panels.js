// The panels around the timeline: each node's state, the selected element, and nearby events.

import { clients, events, firstAfter, nodes, operationsTotal, stateAt, unixBegin, violations } from "./run.js";
import { rows } from "./rows.js";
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
const count = (number, noun) => `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;
const HEADINGS = {
  overview: ["Whole run", "the frame is the part shown above"],
  faults: ["Faults", "zoom in to tell close ones apart"],
  operations: ["Requests", `${operationsTotal.toLocaleString("en")}, by up to ${count(clients.length, "client")} at a time`],
  throughput: ["Clients", "successful requests"],
  latency: ["Latency", "from the median (line) to the maximum"],
};

/** Write the heading of each row. That of a node has its state at this moment. */
export function showHeadings(at) {
  const headings = rows.slice(1).map((row) => {
    const [title, text] = HEADINGS[row.kind] ?? [row.node.name, stateText(stateAt(row.node, at))];
    const made = element("div", { className: "label" }, element("strong", {}, title), " ", element("span", { className: "soft" }, text));
    made.style.top = `${row.top}px`;
    return made;
  });
  labels.replaceChildren(...headings);
}

function stateText(state) {
  if (!state) return "not started";
  if (state.role === "unknown") return "unknown: gap in its log";
  return [describeRole(state), logText(state)].filter(Boolean).join(", ");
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
  const fields = Object.entries(found?.fields ?? {}).map(([name, value]) =>
    element("tr", {}, element("th", {}, name), element("td", {}, ...words(found, plain(value)))),
  );
  document.getElementById("details").replaceChildren(
    element("p", {}, element("strong", {}, ...(found ? title() : ["Select an event, an operation or a message."]))),
    element("p", { className: "soft" }, found?.text ?? ""),
    element("table", {}, ...fields),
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
