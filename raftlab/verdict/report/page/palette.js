// The colors of palette.css for drawings on the canvas.

const COLORS = ["card", "text", "soft", "stripe", "line", "follower", "leader", "election", "candidate", "fault", "failed"];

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
