// Earlier versions of the visitor's code: one per grading, and one each time the code is replaced.

import { store, stored } from "./storage.js";

const STORED = "versions";
const KEPT = 40;

/** The newest version is the first one. @returns {{at: number, text: string, points?: number, possible?: number}[]} */
export function versions() {
  try {
    return JSON.parse(stored(STORED)) ?? [];
  } catch {
    return [];
  }
}

/** Save this version with its score. */
export function keep(text, points) {
  const all = versions();
  const same = all.find((version) => version.text === text);
  const others = all.filter((version) => version !== same);
  const newest = { ...same, at: Date.now(), text, ...points };
  // If storage is full, drop the oldest versions.
  for (let count = KEPT - 1; count >= 0; count = Math.floor(count / 2) - 1) {
    if (store(STORED, JSON.stringify([newest, ...others.slice(0, count)]))) return;
  }
}
