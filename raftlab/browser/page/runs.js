// "More to try": injected bugs, experiments and clients. Each choice starts a new run.

import { say } from "./texts.js";

const CLIENTS = 2;
const HARM_S = 5; // a bug's demonstration shows its impact within this time
const BEFORE_S = 0.2; // shown before its first action

export class Runs {
  /** `start(plan, until, from)` simulates a run up to `until`, and plays it from `from`. */
  constructor({ bugs, experiment, clients, restart, save }, start) {
    this.elements = { bugs, experiment, clients, save };
    this.start = start;
    this.choices = { first: 0, experiments: [], bugs: [] };
    this.bug = ""; // injected now
    this.experiment = ""; // the name of the one that runs now, which the list may not have yet
    experiment.addEventListener("change", () => this.#startChosen(1));
    clients.addEventListener("change", () => this.#startChosen(1));
    restart.addEventListener("click", () => this.#startChosen(Math.floor(Math.random() * 1e6)));
  }

  async load() {
    this.choices = await (await fetch("choices.json")).json();
    this.translate();
  }

  /** Fill the lists in the current language. */
  translate() {
    const { bugs, experiment } = this.elements;
    const options = this.choices.experiments.map(({ title, experiment: { name } }) => new Option(say(title), name));
    const group = (label, items) => {
      const element = Object.assign(document.createElement("optgroup"), { label: say(label) });
      element.append(...items);
      return element;
    };
    const { first } = this.choices;
    const none = new Option(say("no_experiment"), "");
    experiment.replaceChildren(none, group("first_experiments", options.slice(0, first)), group("more_experiments", options.slice(first)));
    experiment.value = this.experiment;
    bugs.replaceChildren(...this.choices.bugs.map((bug) => this.#button(bug)));
  }

  #button({ name, title, plan }) {
    const item = document.createElement("li");
    const button = Object.assign(document.createElement("button"), { textContent: say(title) });
    button.dataset.bug = name;
    button.setAttribute("aria-pressed", String(name === this.bug));
    button.addEventListener("click", () => {
      this.bug = this.bug === name ? "" : name;
      if (this.bug) this.start(plan, HARM_S, Math.max(0, plan.actions[0][0] - BEFORE_S));
      else this.#startChosen(1);
    });
    item.append(button);
    return item;
  }

  #startChosen(seed) {
    const { experiment: { value: name }, clients } = this.elements;
    const experiment = this.choices.experiments.find((each) => each.experiment.name === name)?.experiment;
    const plan = { seed, bug: this.bug, clients: clients.checked && !experiment ? CLIENTS : 0, experiment };
    return this.start(plan, 0);
  }

  /** Make the controls match a run, including one from a link. */
  show({ experiment, bug, clients }) {
    this.bug = bug ?? "";
    for (const button of this.elements.bugs.querySelectorAll("button")) {
      button.setAttribute("aria-pressed", String(button.dataset.bug === this.bug));
    }
    this.elements.experiment.value = this.experiment = experiment?.name ?? "";
    this.elements.clients.checked = Boolean(clients || experiment);
    this.elements.clients.disabled = Boolean(experiment); // an experiment has its own clients
    this.elements.save.hidden = Boolean(experiment);
  }

  /** What a run teaches; "" for one without an experiment and a bug. */
  describe({ experiment, bug }) {
    const injected = this.choices.bugs.find((each) => each.name === bug);
    if (injected) return say("injected", { bug: say(injected.description) });
    return experiment ? say(experiment.lesson) : "";
  }
}
