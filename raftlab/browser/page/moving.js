// Draws the animations: messages in flight, and the election timers around the servers.
//
// A canvas is much cheaper per frame than DOM elements, which need layout and repainting.

import { changes } from "./panels.js";
import { isCut } from "./recording.js";

export const SERVER = 70; // radius
export const RING = SERVER + 7;
const MESSAGE = 10;
const TIMER_S = 0.6; // a full ring: the longest election timeout
const TOP = -Math.PI / 2;
const LOST_S = 0.05; // how long a dropped message stays in flight
const GLYPHS = {
  heartbeat: "♥", append: "+", append_ok: "✓", append_no: "✗", vote_request: "?", vote_yes: "✓", vote_no: "✗", other: "•",
};

const dark = matchMedia("(prefers-color-scheme: dark)");
const colors = new Map();

/** Resolve a color from palette.css. A canvas cannot read CSS variables. */
function color(name) {
  const key = `${name} ${dark.matches}`;
  if (!colors.has(key)) {
    const probe = document.body.appendChild(document.createElement("i"));
    probe.style.color = `var(--${name})`;
    colors.set(key, getComputedStyle(probe).color);
    probe.remove();
  }
  return colors.get(key);
}

export class Moving {
  /** The canvas covers a drawing with this view box. */
  constructor(canvas, { x, y, width, height }) {
    this.context = canvas.getContext("2d");
    this.area = [x, y, width, height];
    const resize = () => {
      canvas.width = canvas.clientWidth * devicePixelRatio;
      canvas.height = canvas.clientHeight * devicePixelRatio;
      const scale = canvas.width / width;
      this.cleared = {}; // resizing clears the canvas, even to the same size
      this.context.setTransform(scale, 0, 0, scale, -x * scale, -y * scale);
    };
    new ResizeObserver(resize).observe(canvas);
  }

  /** Draw a moment, unless the canvas shows it already. `places` has the center of each server. */
  show(places, states, messages, cut, time) {
    if (!changes(this, time, this.cleared, dark.matches, cut, ...states.values(), ...messages)) return;
    this.context.clearRect(...this.area);
    for (const [name, { up, paused, timer }] of states) {
      if (up && !paused && timer) this.#timer(places.get(name), (timer[1] - time) / TIMER_S);
    }
    for (const message of messages) {
      const { from, to, received } = message;
      const isDropped = received === null || isCut(cut, from, to); // a cut also drops what is in flight
      this.#message(message, places.get(from), places.get(to), time, isDropped);
    }
  }

  /** A ring that shrinks. */
  #timer({ x, y }, left) {
    if (left <= 0) return;
    this.#circle(x, y, RING, Math.min(left, 1));
    this.#stroke("soft", 4);
  }

  #message({ sent, received, kind }, from, to, time, isDropped) {
    const { context } = this;
    const share = (time - sent) / ((received ?? sent + LOST_S) - sent);
    // From edge to edge, and a little to the right, so that messages in both directions pass each other.
    const length = Math.hypot(to.x - from.x, to.y - from.y);
    const [dx, dy] = [(to.x - from.x) / length, (to.y - from.y) / length];
    const way = SERVER + MESSAGE + share * (length - 2 * (SERVER + MESSAGE));
    const [x, y] = [from.x + dx * way - dy * 9, from.y + dy * way + dx * 9];
    const isAppend = kind === "append";
    context.globalAlpha = isDropped ? 0.45 : 1;
    this.#circle(x, y, MESSAGE);
    context.fillStyle = color(isAppend ? "term3" : "card");
    context.fill();
    if (kind.startsWith("vote")) this.#stroke("election", 2.5);
    else this.#stroke(isAppend ? "term3" : "soft", 1.5);
    context.font = "700 13px system-ui, sans-serif";
    context.textAlign = "center";
    context.textBaseline = "middle";
    context.fillStyle = color(isAppend ? "card" : "text");
    context.fillText(GLYPHS[kind], x, y + 0.5);
    context.globalAlpha = 1;
  }

  #circle(x, y, radius, share = 1) {
    this.context.beginPath();
    this.context.arc(x, y, radius, TOP, TOP + 2 * Math.PI * share);
  }

  #stroke(name, width) {
    this.context.lineWidth = width;
    this.context.strokeStyle = color(name);
    this.context.stroke();
  }
}
