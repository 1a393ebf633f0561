// "Write a Raft": the editor, and the lessons that grade it.

import { load } from "./loading.js";
import { Python } from "./python.js";
import { addResult, problemReport, showReport } from "./report.js";
import { save } from "./sharing.js";
import { onOtherTab, store, stored } from "./storage.js";
import { currentLanguage, say } from "./texts.js";
import { keep, versions } from "./versions.js";

const TEXT = "my_raft";
const REPORT = "report";

export class Own {
  #lastStored = null; // the stored text as this tab last saw it

  /** @param {(source: string) => Promise<void>} runInCluster */
  constructor(elements, runInCluster) {
    this.elements = elements;
    this.runInCluster = runInCluster;
    this.python = null;
    this.editor = null;
    /** @type {import("./report.js").Report | null} */
    this.report = null;
    elements.grade.addEventListener("click", () => this.grade());
    elements.stop.addEventListener("click", () => this.python.end(say("stopped")));
    elements.run.addEventListener("click", () => this.run());
    elements.save.addEventListener("click", () => save(this.editor.text(), "my_raft.py", "text/x-python"));
    elements.template.addEventListener("click", async () => this.replaceText(await template()));
    elements.versions.addEventListener("change", () => this.replaceText(versions()[elements.versions.value - 1].text));
    onOtherTab(() => this.#follow());
  }

  /** Load the editor with the code and results from the last visit. */
  async open() {
    if (this.editor) return;
    const { elements } = this;
    try {
      const [{ createEditor }, first] = await Promise.all([import("./editor.js"), stored(TEXT) ?? template()]);
      if (this.editor) return;
      this.#lastStored = stored(TEXT);
      this.editor = createEditor(elements.editor, this.#lastStored ?? first, (changed) => this.#store(changed));
    } catch {
      elements.notice.textContent = say("no_editor");
      return;
    }
    elements.notice.textContent = ""; // clear the error from an earlier attempt
    for (const button of [elements.grade, elements.run, elements.save, elements.template]) button.disabled = false;
    this.report ??= JSON.parse(stored(REPORT));
    this.show();
  }

  #store(text) {
    if (text === this.#lastStored) return; // it came from another tab, which may have a newer one by now
    if (store(TEXT, text)) this.#lastStored = text;
    else this.elements.notice.textContent = say("not_stored");
  }

  /** Another tab may have changed the text. */
  #follow() {
    const text = stored(TEXT);
    if (!this.editor || text === this.#lastStored) return;
    this.#lastStored = text;
    if (text === null) this.#store(this.editor.text()); // the browser has deleted its data
    else this.editor.setText(text);
  }

  /** Replace the code, keeping the current text as an earlier version. */
  replaceText(text) {
    keep(this.editor.text());
    this.editor.setText(text);
    this.show();
  }

  async run() {
    this.#showReport(null);
    try {
      await this.runInCluster(this.editor.text());
    } catch (error) {
      this.explain(error.message, error.line);
    }
  }

  async grade() {
    const { elements } = this;
    const text = this.editor.text();
    const report = {};
    let isLoaded = false;
    this.#showReport(report);
    elements.grade.hidden = true;
    elements.stop.hidden = false;
    elements.results.setAttribute("aria-busy", "true");
    try {
      if (!this.python || this.python.hasEnded) this.python = new Python("grader", () => true);
      elements.notice.textContent = say("loading_grader");
      await this.python.ready;
      isLoaded = true;
      elements.notice.textContent = "";
      this.python.onProgress = (result) => {
        addResult(report, JSON.parse(result));
        this.#showReport(report);
      };
      const unusable = JSON.parse(await this.python.call("grade", text));
      if (unusable) throw { message: unusable.problem, line: unusable.line };
      report.isDone = true;
    } catch ({ message, line }) {
      const problem = isLoaded || message === say("stopped") ? message : say("not_loaded", { error: message });
      Object.assign(report, problemReport(problem, line, text));
    } finally {
      elements.notice.textContent = "";
      elements.grade.hidden = false;
      elements.stop.hidden = true;
      elements.results.removeAttribute("aria-busy");
    }
    keep(text, report.isDone ? report.total : {});
    store(REPORT, JSON.stringify(report));
    this.#showReport(report);
    elements.results.scrollIntoView({ block: "nearest" }); // on a phone, they are below the editor
  }

  /** Show a problem that the class had in the cluster. */
  explain(problem, line) {
    this.#showReport(problemReport(problem, line, this.editor?.text()));
  }

  #showReport(report) {
    this.report = report;
    this.editor?.mark(report?.failed?.line ?? report?.line ?? 0);
    this.show();
  }

  /** Show the guide in the current language. */
  async #showGuide() {
    const language = currentLanguage();
    if (this.elements.guide.dataset.language === language) return;
    this.elements.guide.dataset.language = language;
    this.elements.guide.innerHTML = await (await fetch(`guide.${language}.html`)).text();
    this.elements.documentation.href = `write-your-own.${language}.html`;
  }

  /** Show the result and the versions again, perhaps in another language. */
  show() {
    this.#showGuide();
    const { results, versions: list } = this.elements;
    if (this.report) showReport(results, this.report, this.python && !this.python.hasEnded && ((page) => this.#openRun(page)));
    else results.textContent = say("own_intro");
    const shown = versions().map((version, number) => new Option(describe(version), number + 1));
    list.replaceChildren(new Option(say("versions"), ""), ...shown);
    list.hidden = !shown.length;
  }

  async #openRun(path) {
    const page = new Blob([await this.python.call("page", path)], { type: "text/html" });
    open(URL.createObjectURL(page));
  }
}

const template = async () => (await load("template.txt")).text();

function describe({ at, points, possible }) {
  const time = new Date(at).toLocaleString(currentLanguage(), { dateStyle: "medium", timeStyle: "short" });
  return points === undefined ? time : `${time}: ${say("points", { points, possible })}`;
}
