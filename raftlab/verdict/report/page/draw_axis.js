// The overview of the whole run, the time axis, the faults, and the violations.

import { end, faults, violations } from "./run.js";
import { bottom, lanes, rowOf, rows } from "./rows.js";
import { seconds } from "./view.js";

const MOMENT_WIDTH = 55; // pixels from the selected moment to the next label of the axis

/** The whole run in one strip: faults, violations, and the visible range. */
export function drawOverview({ context, view, colors }) {
  const { y, height } = rowOf("overview");
  const x = (at) => (at / end) * view.width;
  context.fillStyle = colors.line;
  context.fillRect(0, y + 4, view.width, height - 8);
  context.fillStyle = colors.fault;
  for (const fault of faults) context.fillRect(x(fault.begin), y + 4, Math.max(2, x(fault.end) - x(fault.begin)), height - 8);
  context.fillStyle = colors.failed;
  for (const { at } of violations) if (at !== null) context.fillRect(x(at) - 1.5, y, 3, height);
  context.strokeStyle = colors.text;
  context.lineWidth = 1.5;
  const left = Math.max(1, x(view.begin));
  context.strokeRect(left, y + 1, Math.min(view.width - 1, x(view.begin + view.span)) - left, height - 2);
}

/** `moment` has its own label, which must not overlap the others. */
export function drawAxis({ context, view, colors }, moment) {
  const { y, height } = rowOf("axis");
  context.textAlign = "center";
  for (const { at, label } of view.ticks(110)) {
    const x = Math.round(view.x(at)) + 0.5;
    context.fillStyle = colors.line;
    context.fillRect(x - 0.5, y + height - 4, 1, bottom() - y - height + 4);
    context.fillStyle = colors.soft;
    if (Math.abs(view.x(moment) - x) > MOMENT_WIDTH) context.fillText(label, Math.min(Math.max(x, 20), view.width - 20), y + 12);
  }
  context.textAlign = "left";
  context.fillStyle = colors.line;
  for (const row of rows.slice(1)) context.fillRect(0, row.top, view.width, 1);
}

/** A fault is a labeled bar in its own row, and a tint in the lanes of its nodes. */
export function drawFaults({ context, view, colors }) {
  const row = rowOf("faults");
  if (!row) return;

  const visible = faults.filter((fault) => view.x(fault.begin) <= view.width && view.x(fault.end) >= 0);
  context.fillStyle = colors.fault;
  for (const fault of visible) {
    const left = view.x(fault.begin);
    const width = Math.max(3, view.x(fault.end) - left);
    context.fillRect(left, row.y + 17, width, 4);
    context.globalAlpha = 0.14;
    for (const lane of lanes) {
      if (fault.nodes.includes(lane.node.name)) context.fillRect(left, lane.y - 2, width, lane.height);
    }
    context.globalAlpha = 1;
  }

  context.fillStyle = colors.text;
  for (const { left, text } of faultLabels(context, view, visible)) context.fillText(text, left, row.y + 8);
}

/** Faults that are too close for a label each share one, such as "3 faults". */
function faultLabels(context, view, visible) {
  const made = [];
  for (const fault of visible) {
    let next = { at: view.x(fault.begin), count: 1, text: fault.label };
    for (;;) {
      const length = context.measureText(next.text).width;
      next.left = Math.max(2, Math.min(next.at, view.width - length - 2));
      next.right = next.left + length + 8;
      if (!made.length || made.at(-1).right <= next.left) break;

      const last = made.pop();
      next = { at: last.at, count: last.count + next.count, text: `${last.count + next.count} faults` };
    }
    made.push(next);
  }
  return made;
}

/** A flag and a red line through all rows where a rule was violated. */
export function drawViolations({ context, view, colors }) {
  const top = rowOf("axis").y;
  for (const { at, node } of violations) {
    if (at === null || view.x(at) < -20 || view.x(at) > view.width + 20) continue;
    const x = view.x(at);
    context.strokeStyle = context.fillStyle = colors.failed;
    context.lineWidth = 1.5;
    context.beginPath();
    context.moveTo(x, top + 18);
    context.lineTo(x, bottom());
    context.stroke();
    context.beginPath();
    context.moveTo(x - 7, top + 7);
    context.lineTo(x + 7, top + 7);
    context.lineTo(x, top + 19);
    context.fill();
    const lane = lanes.find((one) => one.node.name === node);
    if (lane) {
      context.lineWidth = 2.5;
      context.strokeRect(x - 9, lane.y - 3, 18, 28);
    }
  }
}

/** The selected moment. */
export function drawMoment({ context, view, colors }, at) {
  const x = view.x(at);
  if (x < -1 || x > view.width + 1) return;
  const { y, height } = rowOf("axis");
  const label = seconds(at);
  const width = context.measureText(label).width + 12;
  const left = Math.min(Math.max(x - width / 2, 0), view.width - width);
  const violated = violations.some((one) => one.at !== null && Math.abs(view.x(one.at) - x) < 1);
  context.fillStyle = violated ? colors.failed : colors.text; // the label covers the flag
  context.fillRect(x - 0.75, y + height - 4, 1.5, bottom() - y - height + 4);
  context.beginPath();
  context.roundRect(left, y + 2, width, 18, 4);
  context.fill();
  context.fillStyle = colors.card;
  context.fillText(label, left + 6, y + 12);
}
