// Suggests what a new visitor can try next, until the cluster has shown why a leader needs a majority.

import { countCut } from "./recording.js";
import { say } from "./texts.js";

/** @returns {string} One sentence, or "" */
export function proposal(states, cut, actions) {
  const did = new Set(actions.map(([, name]) => name));
  const leaders = [...states].filter(([, state]) => state.up && state.role === "leader").sort(([, a], [, b]) => a.term - b.term);
  if (!leaders.length) return "";
  const [leader] = leaders[0];
  const isCut = countCut(cut, leader) === states.size - 1; // from all others
  if (!did.has("cut")) return did.size ? "" : say("try_cut", { leader });
  if (isCut && !did.has("write")) return say("try_write", { leader });
  if (isCut) return say(leaders.length > 1 ? "try_heal" : "try_wait", { leader });
  return cut.length ? "" : say("try_course");
}
