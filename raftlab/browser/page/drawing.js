// Draws the servers and the links between them. moving.js draws the animations.

import { Moving, RING, SERVER } from "./moving.js";
import { isCut } from "./recording.js";
import { say } from "./texts.js";

const SVG = "http://www.w3.org/2000/svg";
const CENTER = 276;
const RADIUS = 192;

function create(name, attributes = {}, parent = null) {
  const element = document.createElementNS(SVG, name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  parent?.append(element);
  return element;
}

/** Set only attributes that have changed, because even an identical value triggers a repaint. */
function set(element, name, value) {
  if (element.getAttribute(name) !== value) element.setAttribute(name, value);
}

function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Call a function on click, and on Enter and Space like a button. */
function onPress(element, call) {
  element.addEventListener("click", call);
  element.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    call();
  });
}

function shownRole({ up, paused, stale, role }) {
  if (!up) return "down";
  if (paused) return "paused";
  return stale ? "stale_leader" : role;
}

/** A link that is cut in only one direction has an arrow toward the server that receives nothing. */
function showLink({ visible, hit, title, first, second }, cut, selected) {
  const [forward, backward] = [isCut(cut, first, second), isCut(cut, second, first)];
  const isOneWay = forward !== backward;
  const [sender, receiver] = forward ? [first, second] : [second, first];
  const text = isOneWay ? say("heal_one_way", { sender, receiver }) : say(forward ? "heal_link" : "cut_link", { first, second });
  const direction = forward ? "to-second" : "to-first";
  set(visible, "class", `link${forward || backward ? " cut" : ""}${isOneWay ? ` ${direction}` : ""}`);
  set(hit, "aria-label", text);
  // Tab stops only at the selected server's links, because there are too many in total.
  set(hit, "tabindex", [first, second].includes(selected) ? "0" : "-1");
  setText(title, text);
}

export class Drawing {
  /** `element` has an <svg>, and a <canvas> over it. `onServer(name)` and `onLink(first, second)` are called for clicks. */
  constructor(element, onServer, onLink) {
    const svg = element.querySelector("svg");
    this.moving = new Moving(element.querySelector("canvas"), svg.viewBox.baseVal);
    this.nodes = create("g", {}, svg);
    this.links = create("g", {}, svg);
    this.onServer = onServer;
    this.onLink = onLink;
    /** @type {Map<string, {x: number, y: number, parts: Object<string, SVGElement>}>} */
    this.servers = new Map();
    this.lines = [];
  }

  /** Draw a moment. @param {import("./recording.js").Recording} recording */
  show(recording, time, selected) {
    const states = recording.serversAt(time);
    if (states.size !== this.servers.size) this.#place([...states.keys()].sort());
    for (const [name, state] of states) this.#server(name, state, shownRole(state), name === selected);
    const { cut } = recording.networkAt(time);
    for (const line of this.lines) showLink(line, cut, selected);
    this.moving.show(this.servers, states, recording.messagesAt(time), cut, time);
  }

  #place(names) {
    this.links.replaceChildren();
    this.nodes.replaceChildren();
    this.servers.clear();
    this.lines = [];
    names.forEach((name, number) => {
      const angle = (2 * Math.PI * number) / names.length - Math.PI / 2;
      const x = CENTER + RADIUS * Math.cos(angle);
      const y = CENTER + RADIUS * Math.sin(angle);
      this.servers.set(name, { x, y, parts: this.#node(name, x, y) });
    });
    for (const [number, first] of names.entries()) {
      for (const second of names.slice(number + 1)) this.#link(first, second);
    }
  }

  #link(first, second) {
    const [a, b] = [this.servers.get(first), this.servers.get(second)];
    const edge = SERVER / Math.hypot(b.x - a.x, b.y - a.y);
    const [dx, dy] = [edge * (b.x - a.x), edge * (b.y - a.y)];
    const ends = { x1: a.x + dx, y1: a.y + dy, x2: b.x - dx, y2: b.y - dy };
    const visible = create("line", { ...ends, class: "link" }, this.links);
    const hit = create("line", { ...ends, class: "hit", role: "button" }, this.links);
    const title = create("title", {}, hit);
    onPress(hit, () => this.onLink(first, second));
    this.lines.push({ visible, hit, title, first, second });
  }

  #node(name, x, y) {
    const group = create("g", { class: "server", tabindex: 0, role: "button", transform: `translate(${x} ${y})` }, this.nodes);
    const half = RING + 5; // a square, unlike the ring of the election timer
    create("rect", { class: "selection", x: -half, y: -half, width: 2 * half, height: 2 * half, rx: 12 }, group);
    create("circle", { class: "body", r: SERVER }, group);
    create("text", { class: "name", y: -24 }, group).textContent = name;
    const term = create("text", { y: 6 }, group); // in the middle, because it is the longest line in Spanish
    const role = create("text", { y: 33 }, group);
    onPress(group, () => this.onServer(name));
    return { group, role, term };
  }

  #server(name, state, shown, selected) {
    const { group, role, term } = this.servers.get(name).parts;
    set(group, "class", `server ${shown} ${selected ? "selected" : ""}`);
    set(group, "aria-pressed", String(selected));
    setText(role, say(`role_${shown}`));
    setText(term, say("term", { term: state.term }));
    const last = (state.first_index ?? 1) - 1 + (state.log?.length ?? 0);
    set(
      group,
      "aria-label",
      say("describe_server", { server: name, role: role.textContent, term: state.term, entries: last, committed: state.commit_index ?? 0 }),
    );
  }
}
