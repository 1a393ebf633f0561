// The data of the run, as raftlab/verdict/report/timeline.py wrote it. All times are seconds since the start of the run.

const data = JSON.parse(document.getElementById("run").textContent);

export const end = Math.max(data.end, 0.001);
export const unixBegin = data.unix_begin; // null in simulated time
export const zero = data.zero; // displayed as 0 s, as in the terminal
export const nodes = data.nodes.map(({ name, states }) => ({
  name,
  states: states.map(([at, role, term, leader, vote, applied]) => ({ at, role, term, leader, vote, applied })),
}));
export const events = data.events.map(([at, node, kind, term, text, fields, isEvidence]) => ({
  at, node, kind, term, text, fields, isEvidence,
}));
export const faults = data.faults;
export const violations = data.violations;
export const firstViolation = violations[data.first_violation]; // the one that the report opens on
export const clients = data.clients;
export const keys = data.keys;
export const messages = data.messages.map(([sent, received, from, to, kind, text]) => ({
  sent, received, from, to, kind, text,
}));
export const operations = data.operations.map(([call, returned, client, key, op, result, text, counts]) => ({
  call, returned, client, key, op, result, text, counts,
}));
export const operationsTotal = data.operations_total;
export const every = data.every; // only every n-th operation counts, if there are many

for (const one of operations) one.end = one.returned ?? one.call; // without a response, only its start is known

/** Position of the first element whose `time` is greater than `at`; the elements are in order. */
export function firstAfter(list, at, time = (one) => one.at) {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (time(list[middle]) > at) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Merge consecutive states with the same role and term into periods. */
function periodsOf(states) {
  const found = [];
  for (const state of states) {
    const last = found.at(-1);
    if (last?.role === state.role && last.term === state.term) continue;
    if (last) last.until = state.at;
    found.push({ ...state, until: end });
  }
  return found;
}

for (const node of nodes) node.periods = periodsOf(node.states);

export const roleName = (role) => ({ pre_candidate: "pre-candidate", stale_leader: "stale leader" })[role] ?? role;

/** A node's state at a given time; undefined before its first log line. */
export function stateAt(node, at) {
  return node.states[firstAfter(node.states, at) - 1];
}
