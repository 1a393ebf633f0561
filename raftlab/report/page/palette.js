// The colors of style.css for drawings on the canvas.

const COLORS = [
  "page", "text", "soft", "line", "leader", "on-leader", "candidate", "follower", "on-follower",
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

/** A pattern of diagonal lines, so that meaning does not depend on color alone. */
export function hatching(context, color, gap = 6) {
  const tile = document.createElement("canvas");
  tile.width = tile.height = gap;
  const lines = tile.getContext("2d");
  lines.strokeStyle = color;
  lines.lineWidth = 1.2;
  for (const shift of [-gap, 0, gap]) {
    lines.moveTo(shift, gap);
    lines.lineTo(shift + gap, 0);
  }
  lines.stroke();
  return context.createPattern(tile, "repeat");
}
