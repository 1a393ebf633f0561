// Arrows between the lanes for the messages of a simulated run.

import { firstAfter, messages } from "./run.js";
import { laneMiddle } from "./rows.js";

export const DRAWN_MAX = 1500; // beyond this, arrows are indistinguishable
const longestTravel = messages.reduce((most, { sent, received }) => Math.max(most, (received ?? sent) - sent), 0);
const LOST_AT = 0.85; // fraction of the path at which a dropped message's arrow stops
const EDGE = 10; // pixels between the middle of a lane's bar and its arrows

/** The messages in flight during the visible period. */
export function visibleMessages(view, filter) {
  const first = firstAfter(messages, view.begin - longestTravel, (one) => one.sent);
  const last = firstAfter(messages, view.begin + view.span, (one) => one.sent);
  if (last - first > 8 * DRAWN_MAX) return null;
  const visible = messages.slice(first, last).filter(({ sent, received }) => (received ?? sent) >= view.begin);
  return visible.filter(filter.acceptsMessage);
}

/** Both ends of an arrow in pixels. */
export function arrow(view, message) {
  const down = Math.sign(message.to - message.from);
  const from = laneMiddle(message.from) + down * EDGE;
  const to = laneMiddle(message.to) - down * EDGE;
  const x = view.x(message.sent);
  if (message.received !== null) return [x, from, view.x(message.received), to];
  return [x, from, x + Math.min(24, 0.002 * (view.width / view.span)), from + (to - from) * LOST_AT];
}

/** Draw the arrows; returns whether there was space for them. */
export function drawMessages({ context, view, colors }, filter) {
  const visible = visibleMessages(view, filter);
  if (!visible || visible.length > DRAWN_MAX) return false;
  context.textAlign = "center";
  for (const message of visible) {
    const [x1, y1, x2, y2] = arrow(view, message);
    const lost = message.received === null;
    const isVote = message.kind.includes("Vote");
    context.strokeStyle = context.fillStyle = lost ? colors.fault : colors[isVote ? "election" : "soft"];
    context.lineWidth = isVote ? 2.2 : 1;
    context.setLineDash(lost ? [3, 3] : []);
    context.globalAlpha = visible.length > 300 ? 0.4 : 0.85;
    context.beginPath();
    context.moveTo(x1, y1);
    context.lineTo(x2, y2);
    context.stroke();
    if (lost) context.fillText("✕", x2, y2);
    else if (visible.length < 400) head(context, x1, y1, x2, y2);
  }
  context.setLineDash([]);
  context.globalAlpha = 1;
  context.textAlign = "left";
  return true;
}

function head(context, x1, y1, x2, y2) {
  const angle = Math.atan2(y2 - y1, x2 - x1);
  context.beginPath();
  context.moveTo(x2, y2);
  for (const turn of [-0.35, 0.35]) context.lineTo(x2 - 8 * Math.cos(angle + turn), y2 - 8 * Math.sin(angle + turn));
  context.fill();
}
