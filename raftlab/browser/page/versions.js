// Earlier versions of the visitor's code, which all tabs share.
//
// A backup is code that was replaced. It may be the only copy, so it stays. The other versions are added by each
// grading, and the oldest of those make room for new ones.

import { store, storedJson } from "./storage.js";

const STORED = "versions";
const GRADINGS_MAX = 40;

/** @typedef {{at: number, text: string, points?: number, possible?: number, mayExpire?: boolean}} Version */

/** The newest version is the first one. @returns {Version[]} */
export const versions = () => storedJson(STORED) ?? [];

/** @returns {boolean} Whether the code was stored */
export const keepBackup = (text) => keep({ text, mayExpire: false });

/** @param {{points?: number, possible?: number}} score */
export function keepGraded(text, score) {
  const isBackup = versions().some((version) => version.text === text && !version.mayExpire);
  keep({ text, ...score, mayExpire: !isBackup });
}

function keep(version) {
  const all = versions();
  const same = all.find(({ text }) => text === version.text);
  return storeVersions([{ ...same, ...version, at: Date.now() }, ...all.filter((other) => other !== same)]);
}

/** Store the backups, and as many of the newest gradings as fit. */
function storeVersions(all) {
  const gradings = all.filter(({ mayExpire }) => mayExpire);
  for (let count = Math.min(gradings.length, GRADINGS_MAX); count >= 0; count -= 1) {
    const expired = gradings.slice(count);
    if (store(STORED, JSON.stringify(all.filter((version) => !expired.includes(version))))) return true;
  }
  return false;
}
