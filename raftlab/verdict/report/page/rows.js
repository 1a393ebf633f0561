// The rows of the timeline from top to bottom, in pixels.

import { clients, faults, nodes, operations } from "./run.js";

export const BAR = 22; // height of a role's bar in the lane of its node
const HEADING = 20; // above a row, so that the drawing has the whole width
const CLIENTS_HEIGHT_MAX = 96;

export const rows = [];
export const lanes = [];
export const rowOf = (kind) => rows.find((row) => row.kind === kind);
export const bottom = () => rowOf("overview").top;
export const height = () => rows.at(-1).y + rows.at(-1).height + 4;

/** Lay out the rows. Those for single requests are there only `withRequests`. */
export function arrange(withRequests) {
  rows.length = 0;
  let top = 0;
  const add = (kind, tall, more = {}) => {
    const y = kind === "axis" ? top : top + HEADING;
    rows.push({ kind, top, y, height: tall, ...more });
    top = y + tall;
  };

  add("axis", 24);
  if (faults.length) add("faults", 26);
  for (const [number, node] of nodes.entries()) add("node", 42, { node, number });
  if (operations.length) add("throughput", 46);
  if (operations.length && withRequests) {
    const each = Math.max(1, Math.min(9, CLIENTS_HEIGHT_MAX / clients.length));
    add("operations", Math.max(24, each * clients.length + 12), { each });
    add("latency", 56);
  }
  add("overview", 18);
  lanes.splice(0, lanes.length, ...rows.filter((row) => row.kind === "node"));
}

/** The height at which messages leave and reach a lane. */
export const laneMiddle = (number) => lanes[number].y + BAR / 2;
