// The colors of style.css for drawings on the canvas.

const COLORS = [
  "card", "text", "soft", "line", "leader", "on-leader", "candidate", "on-candidate", "follower",
  "failed", "fault", "write", "read", "message", "vote",
];

/** Resolve the custom properties for the current color scheme. */
export function readPalette() {
  const probe = document.body.appendChild(document.createElement("i"));
  const palette = {};
  for (const name of COLORS) {
    probe.style.color = `var(--${name})`;
    palette[name] = getComputedStyle(probe).color;
  }
  probe.remove();
  return palette;
}
