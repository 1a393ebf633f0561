// The lane of a node: its role as a bar, its events as symbols, and the applied index as a line.

import { end, events, nodes, firstAfter } from "./run.js";
import { BAR, lanes } from "./rows.js";
import { hatching } from "./palette.js";

const TOP = 8; // pixels from the edge of the lane to the bar
const HEIGHTS = { leader: BAR, primary: BAR, candidate: BAR, pre_candidate: 14, follower: 14, running: 14 };
const COLORS_OF = { primary: "leader", pre_candidate: "candidate", running: "follower" };
const NAMES = { pre_candidate: "asks for pre-votes", stopped: "stopped", down: "down" };
const HAS_NO_FRAME = new Set(["follower", "running"]);
const appliedMax = Math.max(1, ...nodes.flatMap(({ states }) => states.map((state) => state.applied)));

export function drawNodes(surface, filter) {
  for (const lane of lanes) {
    const faded = filter.node !== null && filter.node !== lane.number;
    for (const period of lane.node.periods) {
      surface.context.globalAlpha = faded || (filter.term !== null && filter.term !== period.term) ? 0.2 : 1;
      drawPeriod(surface, lane, period);
    }
    surface.context.globalAlpha = faded ? 0.2 : 1;
    drawApplied(surface, lane);
  }
  drawEvents(surface, filter);
  surface.context.globalAlpha = 1;
}

function drawPeriod({ context, view, colors }, lane, period) {
  const left = Math.max(-4, view.x(period.at));
  const right = Math.min(view.width + 4, view.x(period.until));
  if (right < 0 || left > view.width) return;
  const width = Math.max(1.5, right - left - 1);
  const middle = lane.y + TOP + BAR / 2;
  const tall = HEIGHTS[period.role];
  if (tall === undefined) {
    dashed(context, colors.failed, left, middle, right);
  } else {
    const color = colors[COLORS_OF[period.role] ?? period.role];
    context.beginPath();
    context.roundRect(left, middle - tall / 2, width, tall, 3);
    context.fillStyle = period.role.endsWith("candidate") ? hatching(context, color) : color;
    context.fill();
    if (!HAS_NO_FRAME.has(period.role)) {
      context.strokeStyle = color;
      context.lineWidth = 1.5;
      context.stroke();
    }
  }
  label(context, colors, period, Math.max(left, 0), width + Math.min(left, 0), middle);
}

function dashed(context, color, left, y, right) {
  context.strokeStyle = color;
  context.lineWidth = 2;
  context.setLineDash([6, 5]);
  context.beginPath();
  context.moveTo(left, y);
  context.lineTo(right, y);
  context.stroke();
  context.setLineDash([]);
}

function label(context, colors, period, left, width, middle) {
  const name = NAMES[period.role] ?? period.role;
  const whole = HEIGHTS[period.role] && period.term ? `${name}, term ${period.term}` : name;
  const plain = ["leader", "primary", "follower", "running"].includes(period.role);
  const short = plain && period.term ? `t${period.term}` : "";
  const text = [whole, short].find((one) => one && context.measureText(one).width < width - 10);
  if (!text) return;
  if (!plain) {
    context.fillStyle = colors.page; // text needs a plain background to be legible over lines and patterns
    context.fillRect(left + 4, middle - 7, context.measureText(text).width + 4, 14);
  }
  context.fillStyle = plain ? colors[`on-${COLORS_OF[period.role] ?? period.role}`] : colors.text;
  context.fillText(text, left + 6, middle);
}

function drawApplied({ context, view, colors }, lane) {
  const base = lane.y + lane.height - 4;
  const y = (applied) => base - (applied / appliedMax) * 14;
  const { states } = lane.node;
  const first = Math.max(0, firstAfter(states, view.begin) - 1);
  const last = Math.min(states.length - 1, firstAfter(states, view.begin + view.span));
  if (!states.some((state) => state.applied)) return;
  context.strokeStyle = colors.soft;
  context.lineWidth = 1.5;
  context.beginPath();
  context.moveTo(view.x(states[first].at), y(states[first].applied));
  for (let number = first + 1; number <= last; number += 1) {
    const { at, applied } = states[number];
    context.lineTo(view.x(at), y(states[number - 1].applied));
    context.lineTo(view.x(at), y(applied));
  }
  if (last === states.length - 1) context.lineTo(view.x(end), y(states[last].applied));
  context.stroke();
}

/** Symbols by event. Events without a symbol can still be reached with Previous and Next. */
export const SYMBOLS = {
  became_leader: "★", vote_granted: "✓", log_truncated: "✂", membership_changed: "⊕", snapshot_taken: "◆",
  snapshot_installed: "◇", node_started: "▲", node_stopped: "■", stepped_down: "☆", storage_repaired: "✚",
  violation: "▼",
};
const FIRST = new Set(["became_leader", "log_truncated", "violation"]); // these take priority when symbols overlap
const RED = new Set(["log_truncated", "violation"]);
const SYMBOL_WIDTH = 12;

function drawEvents({ context, view, colors }, filter) {
  const visible = events.slice(firstAfter(events, view.begin), firstAfter(events, view.begin + view.span));
  const symbols = visible.filter(({ kind }) => SYMBOLS[kind]);
  const taken = nodes.map(() => []); // pixels
  context.textAlign = "center";
  for (const event of [...symbols.filter(({ kind }) => FIRST.has(kind)), ...symbols.filter(({ kind }) => !FIRST.has(kind))]) {
    const x = view.x(event.at);
    if (taken[event.node].some((other) => Math.abs(other - x) < SYMBOL_WIDTH)) continue;
    taken[event.node].push(x);
    context.globalAlpha = filter.accepts(event) ? 1 : 0.2;
    context.fillStyle = RED.has(event.kind) ? colors.failed : colors.text;
    context.fillText(SYMBOLS[event.kind], x, lanes[event.node].y + TOP + BAR + 9);
  }
  context.textAlign = "left";
}
