// The visible part of the time axis, and time formatting.

import { end, operations, zero } from "./run.js";

const SPAN_MIN_S = 0.002;
const MARGIN = 0.01; // padding on both sides, as a fraction of the run

export class View {
  constructor() {
    this.width = 1;
    this.showAll();
    // An experiment may use a cluster that has run for a long time.
    const first = operations[0]?.call ?? 0;
    if (first > end / 2) this.show(first - (end - first) * 0.1, end);
  }

  showAll() {
    this.show(-MARGIN * end, end * (1 + MARGIN));
  }

  /** Show this period, shifted and clamped to stay within the run. */
  show(begin, until) {
    const whole = end * (1 + 2 * MARGIN);
    this.span = Math.min(whole, Math.max(SPAN_MIN_S, until - begin));
    this.begin = Math.min(Math.max(begin, -MARGIN * end), end * (1 + MARGIN) - this.span);
  }

  zoom(factor, at = this.begin + this.span / 2) {
    const share = (at - this.begin) / this.span;
    const span = this.span * factor;
    this.show(at - share * span, at + (1 - share) * span);
  }

  pan(seconds) {
    this.show(this.begin + seconds, this.begin + seconds + this.span);
  }

  shows(at) {
    return at >= this.begin && at <= this.begin + this.span;
  }

  /** Bring a moment into view, favoring what led up to it. `span` is the longest period to show. */
  reveal(at, span = this.span) {
    if (span < this.span || !this.shows(at)) {
      const wanted = Math.min(span, this.span);
      this.show(at - 0.7 * wanted, at + 0.3 * wanted);
    }
  }

  x(at) {
    return ((at - this.begin) / this.span) * this.width;
  }

  time(x) {
    return this.begin + (x / this.width) * this.span;
  }

  /** Round times, spaced about `pixels` apart. */
  ticks(pixels) {
    const step = roundStep((this.span / this.width) * pixels);
    const first = Math.ceil((Math.max(0, this.begin) - zero) / step);
    const last = Math.floor((Math.min(end, this.begin + this.span) - zero) / step);
    return Array.from({ length: Math.max(0, last - first + 1) }, (_, number) => {
      const shown = (first + number) * step;
      return { at: zero + shown, label: `${+shown.toFixed(6)} s` };
    });
  }
}

/** Round up to 1, 2 or 5 times a power of ten. */
export function roundStep(least) {
  const power = 10 ** Math.floor(Math.log10(least));
  return [1, 2, 5, 10].map((factor) => factor * power).find((step) => step >= least * 0.999999);
}

/** Round to milliseconds, like the timestamps in explanations. The small addend absorbs floating-point error. */
export const wholeMs = (at) => Math.floor(at * 1000 + 0.5005);

export const seconds = (at) => `${(wholeMs(at - zero) / 1000).toFixed(3)} s`;

export function duration(length) {
  if (length >= 1) return `${+length.toPrecision(3)} s`;
  return length >= 0.001 ? `${+(length * 1000).toPrecision(3)} ms` : `${Math.round(length * 1e6)} µs`;
}
