// The entry point: draws the timeline and handles the pointer, keyboard, buttons and URL.

import { end, events, faults, firstAfter, firstViolation, messages, violations, zero } from "./run.js";
import { View, wholeMs } from "./view.js";
import { readPalette } from "./palette.js";
import { arrange, height } from "./rows.js";
import { drawAxis, drawFaults, drawMoment, drawOverview, drawViolations } from "./draw_axis.js";
import { drawEvents, drawNodes } from "./draw_nodes.js";
import { drawMessages } from "./draw_messages.js";
import { bins, drawLatency, drawOperations, drawThroughput, visibleOperations } from "./draw_clients.js";
import { describeEvent, describeFault, find } from "./hit.js";
import { Filter } from "./filter.js";
import { connectPointer } from "./pointer.js";
import { connectViolations, showAround, showDetails, showHeadings, words } from "./panels.js";

const JUMP_SPAN_S = messages.length ? 0.4 : 4; // the longest period to show around a moment that was jumped to
const VIOLATION_SPAN_S = 0.02; // the shortest period to show around a violation
const SAME_S = 1e-6; // rounding error of a Unix time as a float
const AROUND_FAULT_S = 0.5; // shown before and after the faults when the page opens
const PAN = 0.2; // fraction of the visible period

const canvas = document.getElementById("timeline");
const tooltip = document.getElementById("tooltip");
const runView = document.getElementById("run-view");
const more = document.getElementById("more");
const choices = [...document.querySelectorAll(".stories > input")];
const view = new View();
let colors = readPalette();
let moment = 0;
let selected = null; // the event, if the moment is that of an event
let planned = 0;

// -- drawing ----------------------------------------------------------------------------------------------------------

function draw() {
  planned ||= requestAnimationFrame(drawNow);
}

function drawNow() {
  cancelAnimationFrame(planned);
  planned = 0;
  if (runView.hidden) return;

  const ratio = Math.max(window.devicePixelRatio, 1);
  view.width = canvas.clientWidth;
  canvas.width = view.width * ratio;
  canvas.height = height() * ratio;
  const context = canvas.getContext("2d");
  context.scale(ratio, ratio);
  context.font = `12px ${getComputedStyle(document.body).fontFamily}`;
  context.textBaseline = "middle";
  const surface = { context, view, colors };
  const operations = visibleOperations(view, filter);
  const grouped = bins(view, operations);
  drawAxis(surface, moment);
  drawFaults(surface);
  document.getElementById("too-many-messages").hidden = drawMessages(surface, filter);
  drawNodes(surface, filter);
  if (more.checked) drawEvents(surface, filter);
  drawOperations(surface, operations);
  drawThroughput(surface, grouped);
  drawLatency(surface, grouped);
  drawViolations(surface);
  drawMoment(surface, moment);
  drawOverview(surface);
}

function layOut() {
  arrange(more.checked);
  canvas.style.height = `${height()}px`;
  document.getElementById("more-legend").hidden = !more.checked;
  showHeadings(moment);
  draw();
}

/** Show the "stories" or the whole "run". */
function showView(name) {
  for (const button of document.querySelectorAll("button[data-view]")) {
    const isChosen = button.dataset.view === name;
    button.setAttribute("aria-pressed", isChosen);
    document.getElementById(`${button.dataset.view}-view`).hidden = !isChosen;
  }
  drawNow();
}

const momentAddress = () => `#t=${+moment.toFixed(6)}`;
const storyAddress = () => `#story=${choices.findIndex((choice) => choice.checked) + 1}`;

/** Show a view, and add it to the browser history. */
function chooseView(name) {
  const isNew = document.getElementById(`${name}-view`).hidden;
  if (isNew) history.pushState(null, "", name === "run" ? momentAddress() : storyAddress());
  showView(name);
}

// -- the selected moment ----------------------------------------------------------------------------------------------

/** Select a moment. `found` is what to describe, `span` the longest period to show around it. */
function select(at, found = null, span = view.span) {
  moment = Math.min(Math.max(at, 0), end);
  selected = found?.event ?? null;
  view.reveal(moment, span);
  history.replaceState(null, "", momentAddress());
  showHeadings(moment);
  showDetails(moment, found);
  showAround(moment, selected, filter, selectEvent);
  draw();
}

const selectEvent = (event) => select(event.at, describeEvent(event));

/** Select the previous (-1) or the next (1) event that the filters accept. */
function step(direction) {
  const accepted = events.filter(filter.accepts);
  const current = accepted.indexOf(selected);
  const between = firstAfter(accepted, moment) - (direction < 0 ? 1 : 0);
  const event = accepted[current >= 0 ? current + direction : between];
  if (event) selectEvent(event);
}

/** A period short enough to tell a violation's events apart. */
function spanAround({ spread }) {
  return spread ? Math.min(JUMP_SPAN_S, Math.max(VIOLATION_SPAN_S, 3 * spread)) : JUMP_SPAN_S / 10;
}

function describeViolation({ at, rule, section, what, why }) {
  const event = events.find((one) => one.isEvidence && Math.abs(one.at - at) < SAME_S);
  const fields = { why: why.join(" ") };
  return { at, event, title: what, text: section ? `${rule} (${section})` : rule, fields, hasCode: true };
}

const showViolation = (violation) => select(violation.at, describeViolation(violation), spanAround(violation));

function jumpTo(violation) {
  chooseView("run");
  showViolation(violation);
  scrollTo(0, 0);
}

function jumpToPeriod(begin, until) {
  chooseView("run");
  view.show(begin - AROUND_FAULT_S, until + AROUND_FAULT_S);
  select(begin);
  scrollTo(0, 0);
}

function followAddress() {
  const address = new URLSearchParams(location.hash.slice(1));
  const at = Number.parseFloat(address.get("t"));
  const violation = violations.find((one) => one.at !== null && Math.abs(one.at - at) < 0.001); // links have milliseconds
  showView(Number.isFinite(at) ? "run" : "stories");
  if (violation) showViolation(violation);
  else if (Number.isFinite(at)) select(at, null, JUMP_SPAN_S);
  else if (choices.length) (choices[address.get("story") - 1] ?? choices.find((choice) => choice.defaultChecked)).checked = true;
}

// -- controls ---------------------------------------------------------------------------------------------------------

const filter = new Filter(() => {
  showAround(moment, selected, filter, selectEvent);
  draw();
});

function change(action) {
  return () => {
    action();
    draw();
  };
}

const timedViolation = [firstViolation, ...violations].find((one) => Number.isFinite(one?.at));
const ACTIONS = {
  previous: () => step(-1),
  next: () => step(1),
  "zoom-in": change(() => view.zoom(0.5, view.shows(moment) ? moment : undefined)),
  "zoom-out": change(() => view.zoom(2)),
  "whole-run": change(() => view.showAll()),
  left: change(() => view.pan(-PAN * view.span)),
  right: change(() => view.pan(PAN * view.span)),
  violation: () => timedViolation && jumpTo(timedViolation),
};
const KEYS = {
  ArrowLeft: "previous", ArrowRight: "next", "+": "zoom-in", "=": "zoom-in", "-": "zoom-out", 0: "whole-run", v: "violation",
};

document.addEventListener("keydown", (event) => {
  if (runView.hidden || event.target.closest("select") || event.ctrlKey || event.metaKey || event.altKey) return;
  const pans = { ArrowLeft: "left", ArrowRight: "right" };
  const action = (event.shiftKey && pans[event.key]) || KEYS[event.key];
  if (!action) return;
  event.preventDefault();
  ACTIONS[action]();
});
for (const button of document.querySelectorAll("button[data-action]")) {
  button.addEventListener("click", ACTIONS[button.dataset.action]);
}
for (const button of document.querySelectorAll("button[data-begin]")) {
  button.addEventListener("click", () => jumpToPeriod(Number(button.dataset.begin), Number(button.dataset.end)));
}
for (const button of document.querySelectorAll("button[data-view]")) {
  button.addEventListener("click", () => chooseView(button.dataset.view));
}
for (const choice of choices) {
  choice.addEventListener("change", () => {
    history.pushState(null, "", storyAddress());
    choice.labels[0].scrollIntoView({ block: "nearest" }); // on a phone, the story that closes moves the list
  });
}
more.addEventListener("change", layOut);
connectViolations(jumpTo);

connectPointer(canvas, view, {
  hover(x, y) {
    const found = find(view, filter, x, y);
    tooltip.hidden = !found;
    if (!found) return;
    const title = document.createElement("strong");
    title.append(...words(found, found.title));
    tooltip.replaceChildren(title, found.text);
    tooltip.style.left = `${Math.max(0, Math.min(x + 14, view.width - tooltip.offsetWidth))}px`;
    tooltip.style.top = `${y + 18}px`;
  },
  leave() {
    tooltip.hidden = true;
  },
  click(x, y) {
    const found = find(view, filter, x, y);
    select(found && view.shows(found.at) ? found.at : view.time(x), found); // the view stays where it is
  },
  changed: draw,
});

// -- start ------------------------------------------------------------------------------------------------------------

const root = document.documentElement;
const recolor = (scheme) => {
  root.style.colorScheme = scheme;
  colors = readPalette();
  drawNow();
};
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => recolor(""));
addEventListener("beforeprint", () => {
  const closed = document.querySelectorAll("details:not([open])");
  for (const section of closed) section.open = true;
  const hidden = document.querySelector("#stories-view[hidden], #run-view[hidden]");
  hidden.hidden = false;
  root.classList.add("printing"); // the canvas must have its printed width before it is drawn
  recolor("light");

  const restore = () => {
    for (const section of closed) section.open = false;
    hidden.hidden = true;
    root.classList.remove("printing");
    recolor("");
  };
  addEventListener("afterprint", restore, { once: true });
});
addEventListener("hashchange", followAddress);
new ResizeObserver(draw).observe(canvas);

const ownFaults = faults.filter(({ begin }) => wholeMs(begin - zero) >= 0); // the logs may also have those of earlier runs
const [fault] = ownFaults;
if (fault) {
  const moments = timedViolation ? [fault.begin, fault.end, timedViolation.at] : [fault.begin, ...ownFaults.map((each) => each.end)];
  view.show(Math.min(...moments) - AROUND_FAULT_S, Math.max(...moments) + AROUND_FAULT_S);
}
const visible = events.filter(({ at }) => view.shows(at));
const start = visible.find(({ kind }) => kind === "became_leader") ?? visible[0];
const first = timedViolation ? describeViolation(timedViolation) : fault ? describeFault(fault) : start && describeEvent(start);
moment = first?.at ?? 0;
selected = first?.event ?? null;
layOut();
showDetails(moment, first);
showAround(moment, selected, filter, selectEvent);
followAddress();
drawNow();
root.dataset.ready = "true";
