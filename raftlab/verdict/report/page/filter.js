// Filters by node, term and key. null means no filter.

import { keys, nodes, events } from "./run.js";

export class Filter {
  node = null;
  term = null;
  key = null;

  /** Fill the selection lists, and call `changed` after each change. */
  constructor(changed) {
    const terms = [...new Set(events.map((event) => event.term))].sort((a, b) => a - b);
    this.#connect("node", nodes.map((node, number) => [number, node.name]), changed);
    this.#connect("term", terms.map((term) => [term, `term ${term}`]), changed);
    this.#connect("key", keys.map((key, number) => [number, key]), changed);
  }

  #connect(name, choices, changed) {
    const select = document.getElementById(`filter-${name}`);
    for (const [value, text] of choices) select.add(new Option(text, value));
    select.parentElement.hidden = choices.length < 2;
    select.addEventListener("change", () => {
      this[name] = select.value === "" ? null : Number(select.value);
      changed();
    });
  }

  accepts = (event) =>
    (this.node === null || event.node === this.node) && (this.term === null || event.term === this.term);

  acceptsMessage = ({ from, to }) => this.node === null || from === this.node || to === this.node;

  acceptsOperation = ({ key }) => this.key === null || key === this.key;
}
