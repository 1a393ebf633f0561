// The buttons that inject faults into the selected server or the whole cluster.

import { changes, refill, setLabel } from "./panels.js";
import { countCut } from "./recording.js";
import { say } from "./texts.js";

const REPEATS = ["write"]; // a visitor may want several in a row

/** A button with two labels, each as [label, action]. It keeps its place when it changes from one to the other. */
function either(isFirst, first, second, isEnabled = true) {
  const [[label, action], [other]] = isFirst ? [first, second] : [second, first];
  return { label, action: action ?? label, other, isEnabled };
}

const single = (label, action = label) => either(true, [label, action], [label]);

/** The text before the buttons, and the buttons. Those that come and go are last. */
function possible(selected, states, { cut, drops }) {
  const state = states.get(selected);
  if (!state) {
    const losses = either(!drops, ["lose_messages"], ["lose_no_messages", "lose_messages"]);
    return [say("select_server"), losses, ...(cut.length ? [single("heal_all", "heal")] : [])];
  }
  const links = countCut(cut, selected);
  const isIsolated = links > 0 && links === states.size - 1;
  const buttons = [
    either(!isIsolated, ["cut"], ["heal"], states.size > 1),
    either(state.role === "leader", ["write"], ["time_out"], state.up),
    either(state.up, ["kill"], ["start"]),
    either(!state.paused, ["pause"], ["resume"], state.up),
    either(!state.slow, ["slow_disk"], ["fast_disk", "slow_disk"], state.up),
    single("lose_disk"),
    ...(links && !isIsolated ? [single("heal")] : []),
  ];
  return [say("selected", { server: selected }), ...buttons.map((each) => ({ ...each, servers: [selected] }))];
}

/** Show the buttons. `act` is called with an action and its servers; without it, they are disabled. */
export function showActions(element, { selected, states, network, message }, act) {
  const items = message ? [message] : possible(selected, states, network);
  if (!changes(element, JSON.stringify(items), Boolean(act))) return;
  refill(element, ...items.map((item) => (typeof item === "string" ? text(item) : button(item, act))));
}

const text = (content) => Object.assign(document.createElement("span"), { textContent: content });

function button({ label, other, action, isEnabled, servers = [] }, act) {
  const element = setLabel(document.createElement("button"), say(label), say(other));
  element.disabled = !act || !isEnabled;
  element.dataset.action = action;
  element.classList.toggle("repeats", REPEATS.includes(action));
  element.addEventListener("click", () => act(action, ...servers));
  return element;
}
