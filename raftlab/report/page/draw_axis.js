// The overview of the whole run, the time axis, the faults, and the violations.

import { end, faults, nodes, violations } from "./run.js";
import { lanes, rowOf, rows } from "./rows.js";
import { hatching } from "./palette.js";
import { seconds } from "./view.js";

const MOMENT_WIDTH = 55; // pixels from the selected moment to the next label of the axis

/** The whole run in one strip: terms with a leader, faults, violations, and the visible range. */
export function drawOverview({ context, view, colors }) {
  const { y, height } = rowOf("overview");
  const x = (at) => (at / end) * view.width;
  context.fillStyle = colors.line;
  context.fillRect(0, y + 4, view.width, height - 8);
  context.fillStyle = colors.leader;
  for (const { at, until, role } of nodes.flatMap(({ periods }) => periods)) {
    if (role === "leader" || role === "primary") context.fillRect(x(at), y + 7, Math.max(0.5, x(until) - x(at) - 1), height - 14);
  }
  context.fillStyle = hatching(context, colors.fault, 4);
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
  const bottom = rows.at(-1).y + rows.at(-1).height;
  context.textAlign = "center";
  for (const { at, label } of view.ticks(110)) {
    const x = Math.round(view.x(at)) + 0.5;
    context.fillStyle = colors.line;
    context.fillRect(x - 0.5, y + height - 4, 1, bottom - y - height + 4);
    context.fillStyle = colors.soft;
    if (Math.abs(view.x(moment) - x) > MOMENT_WIDTH) context.fillText(label, Math.min(Math.max(x, 20), view.width - 20), y + 12);
  }
  context.textAlign = "left";
  context.fillStyle = colors.line;
  for (const row of rows.slice(2)) context.fillRect(0, row.y, view.width, 1);
}

/** A fault is a labeled bar in its own row and a hatched background in the lanes of its nodes. */
export function drawFaults({ context, view, colors }) {
  const row = rowOf("faults");
  if (!row) return;
  const pattern = hatching(context, colors.fault, 8);
  let labeledUntil = 0;
  for (const fault of faults) {
    const left = view.x(fault.begin);
    const width = Math.max(3, view.x(fault.end) - left);
    if (left > view.width || left + width < 0) continue;
    context.fillStyle = pattern;
    context.globalAlpha = 0.35;
    for (const lane of lanes) {
      if (fault.nodes.includes(lane.node.name)) context.fillRect(left, lane.y + 1, width, lane.height - 1);
    }
    context.globalAlpha = 1;
    context.fillStyle = colors.fault;
    context.fillRect(left, row.y + 19, width, 3);
    const text = `${fault.action.replaceAll("_", " ")} ${fault.nodes.join(", ")}`;
    const length = context.measureText(text).width;
    const from = Math.max(2, Math.min(left, view.width - length - 2));
    if (from >= labeledUntil) {
      context.fillStyle = colors.text;
      context.fillText(text, from, row.y + 10);
      labeledUntil = from + length + 10;
    }
  }
}

/** A flag and a red line through all rows where a rule was violated. */
export function drawViolations({ context, view, colors }) {
  const top = rowOf("axis").y;
  const bottom = rows.at(-1).y + rows.at(-1).height;
  for (const { at, node } of violations) {
    if (at === null || view.x(at) < -20 || view.x(at) > view.width + 20) continue;
    const x = view.x(at);
    context.strokeStyle = context.fillStyle = colors.failed;
    context.lineWidth = 1.5;
    context.beginPath();
    context.moveTo(x, top + 18);
    context.lineTo(x, bottom);
    context.stroke();
    context.beginPath();
    context.moveTo(x - 7, top + 7);
    context.lineTo(x + 7, top + 7);
    context.lineTo(x, top + 19);
    context.fill();
    const lane = lanes.find((one) => one.node.name === node);
    if (lane) {
      context.lineWidth = 2.5;
      context.strokeRect(x - 9, lane.y + 4, 18, 30);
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
  context.fillRect(x - 0.75, y + height - 4, 1.5, rows.at(-1).y + rows.at(-1).height - y - height + 4);
  context.beginPath();
  context.roundRect(left, y + 2, width, 18, 4);
  context.fill();
  context.fillStyle = colors.page;
  context.fillText(label, left + 6, y + 12);
}
