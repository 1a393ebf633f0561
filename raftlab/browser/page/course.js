// The course: asks what will happen next, and compares the answer with what the cluster does.

import { refill, setLabel } from "./panels.js";
import { showLinked } from "./paper.js";
import { putTaskIntoAddress } from "./sharing.js";
import { onOtherTab, store, stored, storedJson } from "./storage.js";
import { say, translated } from "./texts.js";

const STORED = "course";
const SOLVED = "course solved"; // numbers of the solved tasks

const onPhone = matchMedia("(max-width: 820px)"); // as in style.css: the cluster is below the course

export class Course {
  #solved = new Set();
  #requests = 0; // only the response to the latest one is shown

  /** @param {{call: Function, play: Function, share: Function, write: Function}} page `write` opens the editor */
  constructor(element, page) {
    this.element = element;
    this.page = page;
    this.number = Number(stored(STORED)) || 0;
    this.task = null;
    this.result = null;
    this.chosen = new Set();
    onOtherTab(() => {
      const shown = this.#solved.size;
      if (this.solved.size > shown) this.show();
    });
  }

  /** The tasks that any tab has solved. Progress only grows, so merging it never needs a choice. */
  get solved() {
    for (const number of storedJson(SOLVED) ?? []) this.#solved.add(number);
    return this.#solved;
  }

  /** Whether a question is waiting for an answer. */
  asks() {
    return Boolean(this.task) && !this.result;
  }

  /** Discard the question, because the cluster may now change. */
  close() {
    this.task = null;
    this.result = null;
    this.#requests += 1;
    this.element.removeAttribute("aria-busy");
    this.element.replaceChildren();
  }

  /** Call Python. The update `isOutdated` if the visitor has chosen another task or left the course meanwhile. */
  async #call(method, value) {
    const request = ++this.#requests;
    this.element.setAttribute("aria-busy", "true");
    try {
      return { ...(await this.page.call(method, value)), isOutdated: request !== this.#requests };
    } finally {
      if (request === this.#requests) this.element.removeAttribute("aria-busy");
    }
  }

  /** A button that does nothing while Python is busy, because it belongs to the previous state. */
  #button(className, text, onClick) {
    const button = make("button", className, text);
    button.addEventListener("click", () => this.element.hasAttribute("aria-busy") || onClick());
    return button;
  }

  /** Put the cluster into the situation of a task. */
  async open(number = this.number) {
    const update = await this.#call("task", number);
    if (update.isOutdated) return;
    this.task = update.task;
    this.number = this.task.number;
    this.element.classList.toggle("first", this.number === 0);
    this.result = null;
    this.chosen.clear();
    store(STORED, String(this.number));
    if (!this.element.closest("[hidden]")) putTaskIntoAddress(this.number + 1); // unless the visitor has left this tab
    this.page.play(false);
    const wasOnButton = document.activeElement?.matches("#course :not(select)"); // the arrow keys stay in the list
    this.show();
    if (wasOnButton) this.element.querySelector(".know").focus();
    if (onPhone.matches && this.number === 0) document.querySelector("#drawing").scrollIntoView({ block: "nearest" });
  }

  async answer() {
    const { number } = this;
    const update = await this.#call("answer", JSON.stringify([...this.chosen]));
    if (update.answer.right) this.solved.add(number);
    store(SOLVED, JSON.stringify([...this.solved]));
    if (update.isOutdated) return;
    this.result = update.answer;
    this.page.play(true);
    this.show();
    const result = this.element.querySelector(".result");
    result.focus();
    if (onPhone.matches) result.scrollIntoView(); // brings the cluster into view too
  }

  show() {
    const { task, result } = this;
    if (!task) return;
    const parts = [
      this.#tasks(),
      focusable(make("p", "know", translated(task.know))),
      make("h2", "", `${translated(task.ask)} ${task.many ? say("choose_all") : ""}`),
      this.#choices(),
    ];
    if (result) {
      const answer = result.answer.map((choice) => say(choice));
      const heading = make("p", `result ${result.right ? "right" : "wrong"}`, say(result.right ? "right" : "wrong", { answer }));
      parts.push(focusable(heading), showLinked(make("p", ""), translated(result.why)), this.#navigation());
    }
    refill(this.element, ...parts);
  }

  /** The list of all tasks, and how many are solved. */
  #tasks() {
    const row = make("div", "buttons");
    const list = make("select", "");
    const { count } = this.task;
    const title = (number) => say("task_number", { number: number + 1, count }) + (this.solved.has(number) ? " ✓" : "");
    list.append(...Array.from({ length: count }, (_, number) => new Option(title(number), number)));
    list.value = this.number;
    list.setAttribute("aria-label", say("tab_course"));
    list.addEventListener("change", () => this.open(Number(list.value)));
    const share = this.#button("share", say("share"), () => this.page.share());
    const progress = Object.assign(make("progress", ""), { max: count, value: this.solved.size });
    progress.setAttribute("aria-label", say("solved", { solved: this.solved.size, count }));
    progress.title = say("solved", { solved: this.solved.size, count });
    row.append(list, progress, share);
    return row;
  }

  #choices() {
    const row = make("div", "buttons choices");
    for (const choice of this.task.choices) {
      const isRight = this.result?.answer.includes(choice);
      const isChosen = this.chosen.has(choice);
      const mark = !this.result ? "" : isRight ? "✓ " : isChosen ? "✗ " : "";
      const button = this.#button(isRight ? "right" : mark && "wrong", "", () => this.#choose(choice));
      setLabel(button, mark + say(choice), `✓ ${say(choice)}`);
      button.dataset.choice = choice;
      button.disabled = Boolean(this.result);
      button.setAttribute("aria-pressed", String(isChosen));
      row.append(button);
    }
    if (this.task.many && !this.result) row.append(this.#button("primary", say("check"), () => this.answer()));
    return row;
  }

  #choose(choice) {
    if (!this.task.many) {
      this.chosen = new Set([choice]);
      return this.answer();
    }
    if (!this.chosen.delete(choice)) this.chosen.add(choice);
    return this.show();
  }

  #navigation() {
    const row = make("div", "buttons");
    row.append(this.#button("again", say("again"), () => this.open()));
    if (this.number + 1 < this.task.count) row.append(this.#button("primary next", say("next_task"), () => this.open(this.number + 1)));
    else row.append(this.#button("primary write", say("tab_own"), () => this.page.write()), say("course_done"));
    return row;
  }
}

const focusable = (element) => Object.assign(element, { tabIndex: -1 });

function make(name, className, text = "") {
  return Object.assign(document.createElement(name), { className, textContent: text });
}
