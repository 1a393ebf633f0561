// Client operations as bars, and their throughput and latency.

import { every, firstAfter, operations } from "./run.js";
import { rowOf } from "./rows.js";
import { duration, roundStep } from "./view.js";

const BIN_PIXELS = 6;
const longestOperation = operations.reduce((most, one) => Math.max(most, one.end - one.call), 0);

/** The operations that overlap the visible period. */
export function visibleOperations(view, filter) {
  const first = firstAfter(operations, view.begin - longestOperation, (one) => one.call);
  const last = firstAfter(operations, view.begin + view.span, (one) => one.call);
  return operations.slice(first, last).filter((one) => one.end >= view.begin && filter.acceptsOperation(one));
}

export const operationY = (row, client) => row.y + 6 + client * row.each;

export function drawOperations({ context, view, colors }, visible) {
  const row = rowOf("operations");
  if (!row) return;
  const height = Math.max(1, row.each - 1.5);
  for (const one of visible) {
    const x = view.x(one.call);
    const width = Math.max(1, view.x(one.end) - x - 0.5);
    context.fillStyle = one.result === "unknown" ? colors.text : colors[one.op === "get" ? "stripe" : "soft"];
    const y = operationY(row, one.client);
    if (one.result === "unknown") context.fillText("✕", x - 4, y + height / 2);
    else if (one.result === "fail") context.fillRect(x, y + height / 2 - 0.5, width, 1);
    else context.fillRect(x, y, width, height);
  }
}

/** Acknowledged operations by the time of their response, in bins of equal length that stay in place while panning. */
export function bins(view, visible) {
  const length = roundStep((view.span / view.width) * BIN_PIXELS);
  const found = new Map();
  for (const one of visible) {
    if (one.result !== "ok" || !one.counts) continue;
    const number = Math.floor(one.returned / length);
    if (!found.has(number)) found.set(number, []);
    found.get(number).push(one.returned - one.call);
  }
  for (const latencies of found.values()) latencies.sort((a, b) => a - b);
  return { length, found };
}

export function drawThroughput({ context, view, colors }, { length, found }) {
  const row = rowOf("throughput");
  if (!row) return;
  const most = Math.max(1, ...[...found.values()].map((latencies) => latencies.length));
  const base = row.y + row.height - 3;
  context.fillStyle = colors.soft;
  for (const [number, latencies] of found) {
    const left = view.x(number * length);
    const height = (latencies.length / most) * (row.height - 20);
    context.fillRect(left, base - height, Math.max(1, view.x((number + 1) * length) - left - 0.5), height);
  }
  if (found.size) scaleLabel(context, colors, row, `${Math.round((most * every) / length).toLocaleString("en")} operations/s`);
}

/** A bar from the median to the maximum of each bin, on a logarithmic scale. */
export function drawLatency({ context, view, colors }, { length, found }) {
  const row = rowOf("latency");
  if (!row) return;
  const all = [...found.values()];
  const low = Math.log10(Math.max(1e-6, Math.min(...all.map((one) => one[one.length >> 1]), 1)));
  const most = Math.max(...all.map((one) => one.at(-1)), 1e-5);
  const high = Math.max(low + 0.5, Math.log10(most));
  const y = (latency) => row.y + row.height - 6 - ((Math.log10(Math.max(latency, 1e-6)) - low) / (high - low)) * (row.height - 24);
  for (const [number, latencies] of found) {
    const left = view.x(number * length);
    const width = Math.max(1, view.x((number + 1) * length) - left - 0.5);
    const median = y(latencies[latencies.length >> 1]);
    context.fillStyle = colors.stripe;
    context.fillRect(left, y(latencies.at(-1)), width, median - y(latencies.at(-1)));
    context.fillStyle = colors.text;
    context.fillRect(left, median - 1, width, 2);
  }
  if (all.length) scaleLabel(context, colors, row, duration(most));
}

function scaleLabel(context, colors, row, text) {
  context.fillStyle = colors.card;
  context.fillRect(0, row.y + 2, context.measureText(text).width + 10, 14);
  context.fillStyle = colors.soft;
  context.fillText(text, 4, row.y + 10);
}
