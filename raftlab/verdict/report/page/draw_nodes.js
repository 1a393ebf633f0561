// The lane of a node: its role as a bar, and its events as symbols.

import { events, nodes, firstAfter, roleName } from "./run.js";
import { BAR, lanes } from "./rows.js";

// Names in the palette, as in style.css.
const LEADING = { fill: "leader", ink: "card" };
const FOLLOWING = { fill: "follower", ink: "text" };
const ABSENT = { fill: "card", ink: "text", frame: "soft", dashes: [5, 4] };
const LOOKS = {
  leader: LEADING, primary: LEADING, follower: FOLLOWING, running: FOLLOWING, down: ABSENT, stopped: ABSENT,
  stale_leader: { fill: "card", ink: "text", frame: "soft", dashes: [], isStriped: true },
  candidate: { fill: "candidate", ink: "text", frame: "election", dashes: [] },
  pre_candidate: { fill: "follower", ink: "text", frame: "election", dashes: [5, 4] },
  unknown: { fill: "card", ink: "soft", frame: "soft", dashes: [1.5, 3] },
};

export function drawNodes(surface, filter) {
  for (const lane of lanes) {
    const faded = filter.node !== null && filter.node !== lane.number;
    for (const period of lane.node.periods) {
      surface.context.globalAlpha = faded || (filter.term !== null && filter.term !== period.term) ? 0.2 : 1;
      drawPeriod(surface, lane, period);
    }
  }
  surface.context.globalAlpha = 1;
}

function drawPeriod({ context, view, colors }, lane, period) {
  const left = Math.max(-4, view.x(period.at));
  const right = Math.min(view.width + 4, view.x(period.until));
  if (right < 0 || left > view.width) return;

  const look = LOOKS[period.role];
  const width = Math.max(1.5, right - left - 1);
  context.beginPath();
  context.roundRect(left, lane.y, width, BAR, 3);
  context.fillStyle = colors[look.fill];
  context.fill();
  if (look.frame) {
    context.strokeStyle = colors[look.frame];
    context.lineWidth = 1.5;
    context.setLineDash(look.dashes);
    context.stroke();
    context.setLineDash([]);
  }
  if (look.isStriped) drawStripes(context, colors, left, lane.y, width);

  const name = roleName(period.role);
  const texts = period.term && look !== ABSENT ? [`${name}, term ${period.term}`, `t${period.term}`] : [name];
  const text = texts.find((one) => context.measureText(one).width < width + Math.min(left, 0) - 10);
  context.fillStyle = colors[look.ink];
  if (text) context.fillText(text, Math.max(left, 0) + 6, lane.y + BAR / 2);
}

/** Hatch the current path, which is a bar. */
function drawStripes(context, colors, left, top, width) {
  context.save();
  context.clip();
  context.beginPath();
  for (let x = left - BAR; x < left + width; x += 10) {
    context.moveTo(x, top + BAR);
    context.lineTo(x + BAR, top);
  }
  context.strokeStyle = colors.stripe;
  context.stroke();
  context.restore();
}

/** Symbols by event. Events without a symbol can still be reached with Previous and Next. */
export const SYMBOLS = {
  became_leader: "★", vote_granted: "✓", log_truncated: "✂", membership_changed: "⊕", snapshot_taken: "◆",
  snapshot_installed: "◇", node_started: "▲", node_stopped: "■", stepped_down: "☆", storage_repaired: "✚",
  vote_refused: "⊘", violation: "▼",
};
const FIRST = new Set(["became_leader", "log_truncated", "violation"]); // these take priority when symbols overlap
const SYMBOL_WIDTH = 12;

export function drawEvents({ context, view, colors }, filter) {
  const visible = events.slice(firstAfter(events, view.begin), firstAfter(events, view.begin + view.span));
  const symbols = visible.filter(({ kind }) => SYMBOLS[kind]);
  const taken = nodes.map(() => []); // pixels
  context.textAlign = "center";
  for (const event of [...symbols.filter(({ kind }) => FIRST.has(kind)), ...symbols.filter(({ kind }) => !FIRST.has(kind))]) {
    const x = view.x(event.at);
    if (taken[event.node].some((other) => Math.abs(other - x) < SYMBOL_WIDTH)) continue;
    taken[event.node].push(x);
    context.globalAlpha = filter.accepts(event) ? 1 : 0.2;
    context.fillStyle = event.kind === "violation" ? colors.failed : colors.text;
    context.fillText(SYMBOLS[event.kind], x, lanes[event.node].y + BAR + 9);
  }
  context.globalAlpha = 1;
  context.textAlign = "left";
}
