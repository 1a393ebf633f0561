// Screen reader announcements: the latest summary and commit, at most once every few seconds.

import { translated } from "./texts.js";

const PAUSE_MS = 6000;

export class Spoken {
  #last = 0;
  #said = {};
  #commit; // kept until the pause ends, even if the page no longer shows it

  constructor(element) {
    this.element = element;
  }

  /** Called in each frame. @param {import("./recording.js").Event[]} events The newest ones, the last one first */
  show(sentence, events) {
    this.#commit = events.find(({ name }) => name === "committed") ?? this.#commit;
    const commit = this.#commit;
    const isNews = commit?.at !== this.#said.at;
    const now = performance.now();
    if ((sentence === this.#said.sentence && !isNews) || now - this.#last < PAUSE_MS) return;
    this.element.textContent = isNews ? `${commit.server} ${translated(commit.text)}. ${sentence}` : sentence;
    this.#said = { sentence, at: commit?.at };
    this.#last = now;
  }
}
