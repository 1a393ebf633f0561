// The rows of the timeline from top to bottom, in pixels.

import { clients, faults, nodes, operations } from "./run.js";

export const BAR = 22; // height of a leader's bar in the lane of its node
const CLIENTS_HEIGHT_MAX = 96;

function build() {
  const rows = [];
  let y = 0;
  const add = (kind, height, more = {}) => {
    rows.push({ kind, y, height, ...more });
    y += height;
  };
  add("overview", 18);
  add("axis", 24);
  if (faults.length) add("faults", 24);
  for (const [number, node] of nodes.entries()) add("node", 66, { node, number });
  if (operations.length) {
    const each = Math.max(1, Math.min(9, CLIENTS_HEIGHT_MAX / clients.length));
    add("operations", Math.max(56, each * clients.length + 12), { each });
    add("throughput", 56);
    add("latency", 62);
  }
  return rows;
}

export const rows = build();
export const height = rows.at(-1).y + rows.at(-1).height + 4;
export const rowOf = (kind) => rows.find((row) => row.kind === kind);
export const lanes = rows.filter((row) => row.kind === "node");

/** The height at which messages leave and reach a lane. */
export const laneMiddle = (number) => lanes[number].y + 8 + BAR / 2;
