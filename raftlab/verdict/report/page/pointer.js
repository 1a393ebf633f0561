// Mouse and touch: hover, click, drag, and zoom with Ctrl and the wheel.

import { end } from "./run.js";
import { rowOf } from "./rows.js";

const CLICK_PIXELS = 4; // a shorter drag is a click

/** Connect the canvas; `actions` are hover(x, y), leave(), click(x, y) and changed(). */
export function connectPointer(canvas, view, actions) {
  let drag = null;
  const place = (event) => {
    const box = canvas.getBoundingClientRect();
    return [event.clientX - box.left, event.clientY - box.top];
  };
  const moveOverview = (x) => {
    const middle = (x / view.width) * end;
    view.show(middle - view.span / 2, middle + view.span / 2);
    actions.changed();
  };

  canvas.addEventListener("pointerdown", (event) => {
    const [x, y] = place(event);
    const overview = y >= rowOf("overview").top;
    drag = { x, startX: x, overview, moved: false };
    canvas.setPointerCapture(event.pointerId);
    if (overview) moveOverview(x);
  });
  canvas.addEventListener("pointermove", (event) => {
    const [x, y] = place(event);
    if (!drag) {
      actions.hover(x, y);
      return;
    }
    drag.moved ||= Math.abs(x - drag.startX) > CLICK_PIXELS;
    if (drag.overview) moveOverview(x);
    else if (drag.moved) {
      view.pan(((drag.x - x) / view.width) * view.span);
      actions.leave();
      actions.changed();
    }
    drag.x = x;
  });
  canvas.addEventListener("pointerup", (event) => {
    if (drag && !drag.moved && !drag.overview) actions.click(...place(event));
    drag = null;
  });
  canvas.addEventListener("pointercancel", () => (drag = null));
  canvas.addEventListener("pointerleave", actions.leave);
  canvas.addEventListener("dblclick", (event) => {
    view.zoom(1 / 3, view.time(place(event)[0]));
    actions.changed();
  });
  canvas.addEventListener("wheel", (event) => {
    if (event.ctrlKey || event.metaKey) view.zoom(1.002 ** event.deltaY, view.time(place(event)[0]));
    else if (event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY)) {
      view.pan(((event.deltaX || event.deltaY) / view.width) * view.span);
    } else return; // the page scrolls
    event.preventDefault();
    actions.changed();
  }, { passive: false });
}
