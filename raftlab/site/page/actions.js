// The buttons that inject faults into the selected server or the whole cluster.

import { changes, refill } from "./panels.js";
import { countCut } from "./recording.js";
import { say } from "./texts.js";

/** The available actions: plain strings, and [label, action, ...servers]. */
function possible(selected, states, cut, actions) {
  const state = states.get(selected);
  if (!state) {
    const losing = actions.filter(([, name]) => name === "lose_messages").length % 2;
    const items = [say("select_server"), [losing ? "lose_no_messages" : "lose_messages", "lose_messages"]];
    return cut.length ? [...items, ["heal_all", "heal"]] : items;
  }
  const links = countCut(cut, selected);
  const items = [];
  if (links < states.size - 1) items.push(["cut", "cut", selected]);
  if (links) items.push(["heal", "heal", selected]);
  if (state.up && state.role === "leader") items.push(["write", "write", selected]);
  items.push(state.up ? ["kill", "kill", selected] : ["start", "start", selected]);
  if (state.up) {
    items.push(state.paused ? ["resume", "resume", selected] : ["pause", "pause", selected]);
    if (state.role !== "leader") items.push(["time_out", "time_out", selected]);
    items.push([state.slow ? "fast_disk" : "slow_disk", "slow_disk", selected]);
  }
  return [say("selected", { server: selected }), ...items, ["lose_disk", "lose_disk", selected]];
}

/** Show the buttons. `act` is called with an action and its servers; without it, they are disabled. */
export function showActions(element, { selected, states, cut, actions, message }, act) {
  const items = message ? [message] : possible(selected, states, cut, actions);
  if (!changes(element, JSON.stringify(items), Boolean(act))) return;
  refill(element, ...items.map((item) => (typeof item === "string" ? text(item) : button(item, act))));
}

const text = (content) => Object.assign(document.createElement("span"), { textContent: content });

function button([label, name, ...servers], act) {
  const element = Object.assign(document.createElement("button"), { textContent: say(label), disabled: !act });
  element.dataset.action = name;
  element.addEventListener("click", () => act(name, ...servers));
  return element;
}
