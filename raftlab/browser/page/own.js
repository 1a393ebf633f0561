// "Write a Raft": the editor, and the lessons that grade it.

import { Draft } from "./draft.js";
import { load } from "./loading.js";
import { onDroppedFiles, readCode } from "./opening.js";
import { Python } from "./python.js";
import { addResult, mistakeLine, problemReport, showReport } from "./report.js";
import { save } from "./sharing.js";
import { onOtherTab, store, storedJson } from "./storage.js";
import { currentLanguage, say } from "./texts.js";
import { keepBackup, keepGraded, versions } from "./versions.js";

const REPORT = "report";

export class Own {
  #draft = null;
  #template = "";
  #showsOutdated = false;
  #listed = []; // the versions in the list, which other tabs may have changed since
  #inCluster = { source: "", problem: "" }; // the code that the cluster runs, and its failure that was last shown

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
    elements.open.addEventListener("click", () => elements.file.click());
    elements.file.addEventListener("change", () => this.#openFile([...elements.file.files]));
    elements.template.addEventListener("click", () => this.#replace(this.#template, say("ask_start_over")));
    elements.versions.addEventListener("change", () => this.#replace(this.#listed[elements.versions.value - 1].text));
  }

  /** Load the editor with the code and results from the last visit. */
  async open() {
    if (this.editor) return;
    const { elements } = this;
    try {
      const [{ createEditor }, template] = await Promise.all([import("./editor.js"), loadTemplate()]);
      if (this.editor) return;
      this.#template = template;
      this.#draft = new Draft();
      this.editor = createEditor(elements.editor, this.#draft.seen ?? template, (text) => this.#changed(text));
    } catch {
      elements.notice.textContent = say("no_editor");
      return;
    }
    this.#notify(); // clear the error from an earlier attempt
    for (const name of ["grade", "run", "open", "save", "template"]) elements[name].disabled = false;
    onOtherTab(() => this.#follow());
    onDroppedFiles(elements.editor.parentElement, (files) => this.#openFile(files));
    addEventListener("beforeunload", (event) => this.#draft.isUnsaved && event.preventDefault());
    this.#showReport(this.report ?? storedJson(REPORT));
  }

  #changed(text) {
    this.#draft.save(text);
    this.#notify();
    if (this.#isOutdated() !== this.#showsOutdated) this.#showResults(); // not at each key, which would close the hint
  }

  #isOutdated() {
    return this.report?.source !== this.editor?.text();
  }

  #follow() {
    const text = this.#draft.follow(this.editor.text());
    if (text !== this.editor.text()) this.editor.setText(text);
    this.#showVersions();
  }

  /** Show a message. The warning about unsaved code stays for as long as it is true. */
  #notify(message = "") {
    const text = [message, this.#draft.isUnsaved && say("not_stored")].filter(Boolean).join(" ");
    if (this.elements.notice.textContent !== text) this.elements.notice.textContent = text; // screen readers repeat it
  }

  async #openFile(files) {
    this.elements.file.value = ""; // so that the same file can be opened again
    try {
      if (files.length) this.#replace(await readCode(files));
    } catch ({ message }) {
      this.#notify(message);
    }
  }

  /** Replace the code, and keep a backup. If the browser cannot store that, the visitor decides. */
  #replace(text, question = "") {
    const current = this.editor.text();
    if ([text, this.#template, ""].includes(current)) {
      this.editor.setText(text);
    } else if (!question || confirm(question)) {
      const isKept = keepBackup(current);
      if (isKept || confirm(say("ask_discard"))) this.editor.setText(text);
      this.#notify(isKept ? say("backup_kept") : "");
    }
    this.#showVersions();
  }

  async run() {
    const before = this.#inCluster;
    const source = this.editor.text();
    this.#inCluster = { source, problem: "" };
    this.elements.run.disabled = true;
    this.#showReport(null);
    try {
      await this.runInCluster(source);
    } catch ({ message, line }) {
      this.#inCluster = before;
      this.#showReport(problemReport(message, line, source));
    } finally {
      this.elements.run.disabled = false;
    }
  }

  async grade() {
    const source = this.editor.text();
    const report = { source };
    let isLoaded = false;
    this.#showReport(report);
    this.#showGrading(true);
    try {
      if (!this.python || this.python.hasEnded) this.python = new Python("grader", () => true);
      this.#notify(say("loading_grader"));
      await this.python.ready;
      isLoaded = true;
      this.#notify();
      this.python.onProgress = (result) => {
        addResult(report, JSON.parse(result));
        this.report = report;
        this.#showResults();
      };
      const unusable = JSON.parse(await this.python.call("grade", source));
      if (unusable) throw { message: unusable.problem, line: unusable.line };
      report.isDone = true;
    } catch ({ message, line }) {
      const problem = isLoaded || message === say("stopped") ? message : say("not_loaded", { error: message });
      Object.assign(report, problemReport(problem, line, source));
    } finally {
      this.#notify();
      this.#showGrading(false);
    }
    keepGraded(source, report.isDone ? report.total : {});
    store(REPORT, JSON.stringify(report));
    this.#showReport(report);
    this.elements.results.scrollIntoView({ block: "nearest" }); // on a phone, they are below the editor
  }

  /** "Stop" has a place of its own, so that a double click on either button does not hit the other. */
  #showGrading(isGrading) {
    const { grade, stop, results } = this.elements;
    grade.disabled = isGrading;
    stop.hidden = !isGrading;
    if (isGrading) results.setAttribute("aria-busy", "true");
    else results.removeAttribute("aria-busy");
  }

  /** Show a problem that the class had in the cluster. The cluster repeats it, which must not hide a newer result. */
  explain(problem, line) {
    const described = JSON.stringify([problem, line]);
    if (described === this.#inCluster.problem) return;
    this.#inCluster.problem = described;
    this.#showReport(problemReport(problem, line, this.#inCluster.source));
  }

  #showReport(report) {
    this.report = report;
    this.show();
    this.editor?.scrollToMark();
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
    this.#showResults();
    this.#showVersions();
  }

  #showResults() {
    const { report, editor, python } = this;
    const isOutdated = this.#isOutdated();
    this.#showsOutdated = isOutdated;
    const openRun = python && !python.hasEnded ? (page) => this.#openRun(page) : null;
    editor?.mark(report && !isOutdated ? mistakeLine(report) : 0);
    if (report) showReport(this.elements.results, report, isOutdated, openRun);
    else this.elements.results.textContent = say("own_intro");
  }

  #showVersions() {
    const { versions: list } = this.elements;
    this.#listed = versions();
    const options = this.#listed.map((version, number) => new Option(describe(version), number + 1));
    list.replaceChildren(new Option(say("versions"), ""), ...options);
    list.hidden = !options.length;
  }

  async #openRun(path) {
    const page = new Blob([await this.python.call("page", path)], { type: "text/html" });
    open(URL.createObjectURL(page));
  }
}

const loadTemplate = async () => (await load("template.txt")).text();

function describe({ at, points, possible }) {
  const time = new Date(at).toLocaleString(currentLanguage(), { dateStyle: "medium", timeStyle: "medium" });
  return points === undefined ? time : `${time}: ${say("points", { points, possible })}`;
}
