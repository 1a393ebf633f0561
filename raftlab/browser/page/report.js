// Shows the lesson results for the visitor's class.

import { showLinked } from "./paper.js";
import { say, translated } from "./texts.js";

/**
 * @typedef {{
 *   marks?: object[], total?: {points: number, possible: number}, failed?: object, printed?: string[], printedIn?: string,
 *   passed?: number[], problem?: string, line?: number, code?: string, isDone?: boolean, source?: string
 * }} Report The points so far, as raftlab/browser/grading.py counts them, and the first failure. `source` is the graded code.
 */

/** An error in the class as a whole, optionally with a source line. @returns {Report} */
export function problemReport(problem, line, source) {
  const code = line ? source.split("\n")[line - 1]?.trim() : "";
  return { problem, line, code, source };
}

/** The line to highlight, or 0. A lesson that the visitor has not begun has no mistake. @param {Report} report */
export const mistakeLine = ({ line, failed }) => line || (failed?.attempted ? failed.line : 0);

/** Add the result of a scenario, with the points after it. @param {Report} report */
export function addResult(report, { result: { failure, printed, scenario }, marks, passed, total }) {
  Object.assign(report, { marks, passed, total });
  if (report.failed) return;
  if (failure) report.failed = { ...failure, scenario };
  if (printed?.length) Object.assign(report, { printed, printedIn: scenario }); // the latest output, or the failed scenario's
}

/**
 * @param {Report} report
 * @param {boolean} isOutdated Whether the editor has other code than the one that was graded
 * @param {((page: string) => void) | null} openRun Shows the whole run of a failed cluster, if it still exists
 */
export function describeReport(report, isOutdated, openRun) {
  const parts = isOutdated ? [make("p", "outdated", say("outdated"))] : [];
  if (report.passed?.length) parts.push(make("p", "passed", say(report.passed.length > 1 ? "lessons_passed" : "lesson_passed", { numbers: report.passed })));
  if (report.isDone && report.total) parts.push(make("p", "total", say("points", report.total)));
  if (report.problem) parts.push(make("p", "problem", translated(report.problem)));
  if (report.code) parts.push(make("p", "code", say("line", report)));
  if (report.failed) parts.push(heading(report), ...explain(report.failed, openRun));
  if (report.printed) parts.push(make("h3", "", say("printed", { scenario: report.printedIn })), make("p", "output", report.printed.join("\n")));
  const element = make("div", "report");
  element.append(...parts, ...(report.marks ?? []).map(lesson));
  return element;
}

/** The lesson of the first failure. */
function heading({ failed, marks }) {
  const { lesson: number, title } = marks.find((mark) => mark.failed.includes(failed.scenario));
  return make("h2", "", say(failed.attempted ? "lesson" : "next_lesson", { number, title: say(title) }));
}

function lesson({ lesson: number, title, points, possible, remark }) {
  const line = make("p", "lesson", say("lesson", { number, title: say(title) }));
  if (remark) line.append(` (${translated(remark)})`);
  line.append(Object.assign(make("progress", ""), { max: possible, value: points }), make("span", "count", `${points}/${possible}`));
  return line;
}

function explain({ scenario, problem, rule, line, code, events, hint, page, attempted }, openRun) {
  const parts = [make("p", attempted ? "problem" : "", `${scenario}: ${translated(problem)}`), showLinked(make("p", ""), translated(rule))];
  if (line) parts.push(make("p", "code", say("line", { line, code })));
  if (events.length) parts.push(make("p", "events", events.map(translated).join("\n")));
  if (hint) {
    const details = make("details", "");
    details.append(make("summary", "", say("hint")), translated(hint));
    parts.push(details);
  }
  if (page.startsWith("/") && openRun) {
    const button = make("button", "", say("whole_run"));
    button.addEventListener("click", () => openRun(page));
    parts.push(button);
  }
  return parts;
}

const make = (name, className, text = "") => Object.assign(document.createElement(name), { className, textContent: text });
