// "Write a Raft": the editor, and the lessons that grade it.

import { Draft } from "./draft.js";
import { load } from "./loading.js";
import { onDroppedFiles, readCode } from "./opening.js";
import { refill } from "./panels.js";
import { Python } from "./python.js";
import { addResult, describeReport, mistakeLine, problemReport } from "./report.js";
import { save } from "./sharing.js";
import { onOtherTab, store, storedJson } from "./storage.js";
import { currentLanguage, say } from "./texts.js";
import { keepBackup, keepGraded, versions } from "./versions.js";

const REPORT = "report";

export class Own {
  #draft = null;
  #template = "";
  #showsCurrent = false; // whether a shown report is about the code in the editor
  #listed = []; // the versions in the list, which other tabs may have changed since
  /** Why the class has failed in the cluster. It is shown before the grade. @type {import("./report.js").Report | null} */
  #failure = null;
  #explained = ""; // the last failure, which the cluster repeats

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
    elements.versions.addEventListener("change", () => (elements.restore.disabled = !this.#chosenVersion()));
    elements.restore.addEventListener("click", () => this.#restore());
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
    this.report = storedJson(REPORT);
    this.#showNews();
  }

  #changed(text) {
    this.#draft.save(text);
    this.#notify();
    const hasReport = this.#reports().some(({ source }) => source === text);
    if (hasReport || this.#showsCurrent) this.#showResults(); // not at each key, which would close the hint
  }

  #reports() {
    return [this.#failure, this.report].filter(Boolean);
  }

  #follow() {
    const text = this.#draft.follow(this.editor.text());
    if (text !== this.editor.text()) this.editor.follow(text);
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

  #chosenVersion() {
    return this.#listed[this.elements.versions.value - 1];
  }

  /** This has a button of its own, because the arrow keys choose each item of a closed list. */
  #restore() {
    const { text } = this.#chosenVersion();
    this.elements.versions.value = "";
    this.#replace(text);
    this.elements.versions.focus(); // the button is disabled now
  }

  async run() {
    const source = this.editor.text();
    this.#failure = null;
    this.#explained = "";
    this.elements.run.disabled = true;
    try {
      await this.runInCluster(source);
    } catch ({ message, line }) {
      this.#failure = problemReport(message, line, source);
    } finally {
      this.elements.run.disabled = false;
    }
    this.#showNews();
  }

  async grade() {
    const source = this.editor.text();
    const report = { source };
    let isLoaded = false;
    this.report = report;
    this.#failure = null;
    this.#showNews();
    this.#showGrading(true);
    try {
      if (!this.python || this.python.hasEnded) this.python = new Python("grader", () => true);
      this.#notify(say("loading_grader"));
      await this.python.ready;
      isLoaded = true;
      this.#notify();
      this.python.onProgress = (result) => {
        addResult(report, JSON.parse(result));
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
    this.#showNews();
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

  /** Show a problem that the class had in the cluster. It must not return after a newer result. */
  explain(problem, line, source) {
    const described = JSON.stringify([problem, line, source]);
    if (described === this.#explained) return;
    this.#explained = described;
    this.#failure = problemReport(problem, line, source);
    if (this.editor) this.#showNews();
  }

  #showNews() {
    this.show();
    this.editor.scrollToMark();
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
    const { editor, python } = this;
    const reports = this.#reports();
    const current = reports.filter(({ source }) => source === editor.text());
    this.#showsCurrent = current.length > 0;
    const openRun = python && !python.hasEnded ? (page) => this.#openRun(page) : null;
    editor.mark(current.length ? mistakeLine(current[0]) : 0);
    const parts = reports.map((report) => describeReport(report, !current.includes(report), openRun));
    refill(this.elements.results, ...(parts.length ? parts : [say("own_intro")]));
  }

  #showVersions() {
    const { versions: list, restore } = this.elements;
    const chosen = this.#chosenVersion()?.text;
    this.#listed = versions();
    const options = this.#listed.map((version, number) => new Option(describe(version), number + 1, false, version.text === chosen));
    list.replaceChildren(new Option(say("versions"), ""), ...options);
    list.hidden = restore.hidden = !options.length;
    restore.disabled = !this.#chosenVersion();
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
