// Hit testing: find the element under the pointer.

import { clients, faults, nodes, events, firstAfter, roleName, stateAt } from "./run.js";
import { BAR, rows } from "./rows.js";
import { SYMBOLS } from "./draw_nodes.js";
import { arrow, DRAWN_MAX, visibleMessages } from "./draw_messages.js";
import { operationY, visibleOperations } from "./draw_clients.js";
import { duration, seconds } from "./view.js";

const NEAR = 7; // pixels

/** Describe what is at a point: `{at, title, text, fields}`, or null. */
export function find(view, filter, x, y) {
  const row = rows.find((one) => y >= one.y && y < one.y + one.height);
  if (row?.kind === "faults") return faultAt(view, x);
  if (row?.kind === "operations") return operationAt(view, filter, row, x, y);
  if (row?.kind !== "node") return null;
  return eventAt(view, filter, row, x, y) ?? messageAt(view, filter, x, y) ?? roleAt(view, row, x);
}

export function describeEvent(event) {
  const text = `${nodes[event.node].name} ${event.text}`;
  return { at: event.at, event, title: text, text: event.term ? `${seconds(event.at)}, term ${event.term}` : seconds(event.at), fields: event.fields };
}

function eventAt(view, filter, row, x, y) {
  if (y < row.y + BAR) return null;
  let best = null;
  for (let number = firstAfter(events, view.time(x - NEAR)); number < events.length; number += 1) {
    const event = events[number];
    const distance = Math.abs(view.x(event.at) - x);
    if (view.x(event.at) > x + NEAR) break;
    if (event.node !== row.number || !filter.accepts(event)) continue;
    const rank = distance + (SYMBOLS[event.kind] ? 0 : NEAR);
    if (!best || rank < best.rank) best = { event, rank };
  }
  return best && describeEvent(best.event);
}

function messageAt(view, filter, x, y) {
  const visible = visibleMessages(view, filter);
  if (!visible || visible.length > DRAWN_MAX) return null;
  let best = null;
  for (const message of visible) {
    const distance = distanceTo(arrow(view, message), x, y);
    if (distance < NEAR && (!best || distance < best.distance)) best = { message, distance };
  }
  if (!best) return null;
  const { sent, received, from, to, kind, text } = best.message;
  const fate = received === null ? "dropped" : `received after ${duration(received - sent)}`;
  return {
    at: sent,
    title: `${kind} from ${nodes[from].name} to ${nodes[to].name}`,
    text: `sent at ${seconds(sent)}, ${fate}`,
    fields: { message: text },
  };
}

function distanceTo([x1, y1, x2, y2], x, y) {
  const length = (x2 - x1) ** 2 + (y2 - y1) ** 2 || 1;
  const share = Math.min(1, Math.max(0, ((x - x1) * (x2 - x1) + (y - y1) * (y2 - y1)) / length));
  return Math.hypot(x1 + share * (x2 - x1) - x, y1 + share * (y2 - y1) - y);
}

function roleAt(view, row, x) {
  const at = view.time(x);
  const state = stateAt(row.node, at);
  return state && { at, title: `${row.node.name}: ${describeRole(state)}`, text: seconds(at), fields: null };
}

export function describeRole({ role, term }) {
  return term ? `${roleName(role)}, term ${term}` : roleName(role);
}

function operationAt(view, filter, row, x, y) {
  const client = clients.findIndex((_, number) => y < operationY(row, number + 1));
  const near = visibleOperations(view, filter)
    .filter((one) => one.client === client)
    .map((one) => ({ one, distance: Math.max(view.x(one.call) - x, x - view.x(one.end), 0) }))
    .filter(({ distance }) => distance < NEAR)
    .sort((a, b) => a.distance - b.distance)[0];
  if (!near) return null;
  const { call, returned, result, text, op } = near.one;
  const took = returned === null ? "no response: it may take effect at any later time" : `took ${duration(returned - call)}`;
  return { at: call, title: text, text: `invoked at ${seconds(call)}, ${took}`, fields: { operation: op, result }, hasCode: true };
}

function faultAt(view, x) {
  const fault = faults.findLast((one) => view.x(one.begin) - NEAR <= x && x <= view.x(one.end) + NEAR);
  return fault ? describeFault(fault) : null;
}

export function describeFault(fault) {
  return { at: fault.begin, title: fault.label, text: fault.text, fields: null };
}
