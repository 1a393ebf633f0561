// The entry point: wires the cluster, the course and the editor to the user interface.

import { showActions } from "./actions.js";
import { Course } from "./course.js";
import { Drawing } from "./drawing.js";
import { loaded } from "./interpreter.js";
import { Own } from "./own.js";
import { changes, seconds, setLabel, showEvents, showLogs, showServer, showVerdict, showViolation } from "./panels.js";
import { Player } from "./player.js";
import { EndedError } from "./python.js";
import { isCut } from "./recording.js";
import { Runs } from "./runs.js";
import { addToHistory, clearAddress, fromAddress, hasRun, putIntoAddress, save, tabFromAddress, taskFromAddress } from "./sharing.js";
import { Simulation } from "./simulation.js";
import { Spoken } from "./spoken.js";
import { ofThisTab, storeForThisTab } from "./storage.js";
import { Tabs } from "./tabs.js";
import { currentLanguage, say, textsReady, translate, translated, useLanguage } from "./texts.js";

const PAUSE_MS = 22; // between frames: about 30 frames per second, to keep CPU usage low
const LONG_PAUSE_MS = 85; // while Python needs the CPU to start, or the editor is open
const FRAME_S_MAX = 0.1; // a hidden tab does not catch up
const BEFORE_VIOLATION_S = 1; // time shown before a violation
const LEAD_S = 0.5; // before the last action of a shared run
const FIRST_S = 0.9; // so that a new visitor immediately sees a leader
const FAULT_S_MAX = 10; // an experiment's first fault starts within this time
const NEWS = 5; // number of recent events searched for a commit to announce
const RUN = "run"; // storage key for the run to restore after a reload

/**
 * What it takes to simulate a run up to `until`, and to show it at `time`. `raft` is the visitor's class, as in simulation.js.
 * @typedef {{plan: object, until?: number, time?: number, raft?: object | null, hasActed?: boolean}} Run
 */
const FIRST_RUN = { plan: {}, until: FIRST_S, time: FIRST_S };

const moves = !matchMedia("(prefers-reduced-motion: reduce)").matches; // otherwise, playback never starts automatically

const find = (id) => document.getElementById(id);
const elements = (names) => Object.fromEntries(Object.entries(names).map(([name, id]) => [name, find(id)]));

export const simulation = new Simulation();
const { recording } = simulation;
const drawing = new Drawing(find("drawing"), select, toggleLink);
const player = new Player(simulation, (until) => call("advance", until), () => !asks());
const course = new Course(find("course"), { call: callNew, play: (play) => (player.isPlaying = play && moves), share: copyAddress, write: () => chooseTab("own") });
export const own = new Own(
  elements({
    editor: "editor", results: "results", grade: "grade", stop: "stop", run: "run-own", save: "save-file", open: "open-file", file: "file",
    template: "template", versions: "versions", restore: "restore", notice: "own-notice", guide: "guide-text",
    documentation: "documentation",
  }),
  async (source) => {
    if (!visitorsRun().raft && !mayReplaceRun()) return; // a run of the class is there to be repeated with new code
    await runRaft(source);
    chooseTab("cluster");
  },
);
const runs = new Runs(
  elements({ bugs: "bugs", experiment: "experiment", clients: "clients", restart: "restart", save: "save-experiment" }),
  (plan, until, time) => {
    if (!mayReplaceRun()) return runs.show(simulation.plan);
    clearAddress(); // the URL describes a different run
    window.scrollTo(0, 0); // on a small screen, the choices are below the cluster
    return restart({ plan, until, time, raft: simulation.ownRaft });
  },
);
const tabs = new Tabs([...document.querySelectorAll("[data-tab]")], chooseTab);
const spoken = new Spoken(find("spoken"));
let selected = "";
let notice = ""; // until the visitor does something else
let waiting = ""; // message shown until Python has simulated the run
let hasActed = false; // in the run that Python has
/** The visitor's run while Python does not have it: during the course, and until it has been simulated. @type {Run | null} */
let setAside = ofThisTab(RUN) ?? FIRST_RUN;
let isLentToCourse = false; // whether the course has replaced the visitor's run
let lastFrame = performance.now();

/** Whether the course is waiting for an answer. */
const asks = () => tabs.open === "course" && course.asks();

// -- runs -------------------------------------------------------------------------------------------------------------

/** Call Python, and report any failure of the visitor's class. */
async function call(method, ...values) {
  const source = simulation.ownRaft?.source;
  try {
    return await simulation.call(method, ...values);
  } catch (error) {
    if (error instanceof EndedError && !simulation.python.hasEnded) await explainEnd(error, source);
    throw error;
  } finally {
    if (simulation.failure) own.explain(simulation.failure, simulation.line, simulation.ownRaft.source);
  }
}

async function explainEnd({ message, line }, source) {
  own.explain(message, line, source);
  course.close();
  await restart(FIRST_RUN);
  notice = message;
}

/** Make a call that may replace the run, and show its end. */
async function callNew(method, ...values) {
  const update = await call(method, ...values);
  if (!update.isOutdated) showRun(player.end);
  return update;
}

/** Show the run that Python has now, at this time. */
function showRun(time) {
  player.begin(time);
  selected = notice = waiting = "";
  hasActed = false;
  runs.show(simulation.plan);
}

/** @returns {Run} */
function visitorsRun() {
  const { plan, ownRaft: raft } = simulation;
  return setAside ?? (isUntouched({ plan, raft }) ? FIRST_RUN : { plan, until: player.end, time: player.time, raft, hasActed });
}

const isUntouched = ({ plan, raft }) => !raft && !Object.keys(plan).length;
const serversOf = (plan) => plan.experiment?.nodes ?? plan.servers;
const mayReplaceRun = () => !visitorsRun().hasActed || confirm(say("ask_new_run"));

/** Simulate a run, and show it. Without a time, it starts shortly before its first fault or its violation. */
async function restart(run, isResumed = false) {
  const { plan, until = 0, raft } = run;
  setAside = run;
  isLentToCourse = false;
  notice = say("simulating");
  if ((raft || simulation.ownRaft) && (await simulation.useRaft(raft?.source ?? "", raft?.everywhere)).isOutdated) return;
  let from = run.time ?? 0;
  let update = await call("start", JSON.stringify(plan), until);
  const skipsToFault = plan.experiment?.steps?.length && !until;
  const firstFault = () => recording.events.find(({ name }) => name === "step_begins");
  while (skipsToFault && !update.isOutdated && !firstFault() && !recording.violation && player.end < FAULT_S_MAX) {
    update = await call("advance", player.end + LEAD_S);
  }
  if (update.isOutdated) return;
  if (skipsToFault) from = Math.max(0, (firstFault()?.at ?? 0) - LEAD_S);
  if (recording.violation && !from) from = Math.max(0, player.end - BEFORE_VIOLATION_S);
  showRun(moves || isResumed ? Math.min(from, player.end) : player.end);
  setAside = null;
  hasActed = Boolean(run.hasActed);
  player.isPlaying = moves && (!isResumed || isUntouched(run));
}

/** Start a new run with the visitor's class on one server, or on all; "" is the built-in Raft. */
async function runRaft(source, everywhere = false) {
  clearAddress();
  if ((await simulation.useRaft(source, everywhere)).isOutdated) return;
  showRun(player.end);
  setAside = null;
  isLentToCourse = false;
  player.isPlaying = moves;
}

/** Show the visitor's run again, as it was before the course or a reload. */
async function resumeRun() {
  if (isUntouched(setAside) && !simulation.isLive && !simulation.calls) return playRecorded();
  showStart(say("again_loading"), serversOf(setAside.plan));
  await restart(setAside, true);
}

/** Play the recorded run until Python can continue it. */
async function playRecorded() {
  setAside = null;
  if (!(await simulation.loadRecorded())) return;
  player.time = FIRST_S;
  player.isPlaying = moves;
  await simulation.python.ready;
  if (!simulation.isLive && !simulation.calls) await call("advance", player.time);
}

// -- what the visitor does --------------------------------------------------------------------------------------------

async function act(name, ...servers) {
  clearAddress();
  hasActed = true;
  notice = simulation.isLive ? "" : say("act_later");
  try {
    await player.hold((now) => call("act", now, name, ...servers));
    notice = "";
  } catch {
    // only an infinite loop gets here, and it has already been reported
  }
}

function select(server) {
  selected = selected === server ? "" : server;
}

function toggleLink(first, second) {
  if (asks() || waiting) return;
  const { cut } = recording.networkAt(player.time);
  act(isCut(cut, first, second) || isCut(cut, second, first) ? "heal" : "cut", first, second);
}

function share() {
  putIntoAddress(simulation.plan, player.end);
  return copyAddress();
}

async function copyAddress() {
  try {
    await navigator.clipboard.writeText(location.href);
    notice = say("shared");
  } catch {
    notice = `${say("share_by_hand")} ${location.href}`;
  }
  setText("notice", notice);
  find("notice").scrollIntoView({ block: "nearest" }); // on a small screen, it is far from the button
}

// -- tabs -------------------------------------------------------------------------------------------------------------

/** Open a tab, and add it to the browser history. */
function chooseTab(name) {
  if (name === tabs.open) return;
  addToHistory(name, course.number + 1);
  openTab(name);
}

function openTab(name) {
  tabs.show(name);
  find("cluster").hidden = find("controls").hidden = name === "own";
  find("own").hidden = name !== "own";
  find("course").hidden = name !== "course";
  find("runs").hidden = name === "course";
  notice = "";
  if (name === "own") own.open();
  if (name === "cluster") course.close();
  if (name === "cluster" && isLentToCourse && !hasRun()) resumeRun().catch(notLoaded);
  if (name === "course" && !course.task) openTask();
}

function openTask(number = course.number) {
  setAside = visitorsRun();
  isLentToCourse = true;
  if (!simulation.isLive) showStart(say("task_loading", { number: number + 1 }));
  return course.open(number).catch(notLoaded);
}

/** Show the tab, task or run that the URL specifies. */
function followAddress() {
  const task = taskFromAddress();
  if (task && (task - 1 !== course.number || !course.task)) {
    course.number = task - 1;
    course.close();
  }
  openTab(tabFromAddress());
  if (hasRun()) openShared().catch(notLoaded);
}

async function openShared() {
  try {
    const { plan, until } = fromAddress();
    showStart(say("shared_loading"), serversOf(plan));
    await restart({ plan, until, time: Math.max(0, (plan.actions?.at(-1)?.[0] ?? 0) - LEAD_S) });
  } catch (error) {
    await restart(FIRST_RUN); // the link may have been truncated
    notice = say("bad_address", { error: error.message });
  }
}

/** Show the servers at the start of a run until Python has simulated more of it. */
function showStart(sentence, servers = 5) {
  waiting = sentence;
  player.isPlaying = false;
  recording.clear();
  recording.showStart(servers);
  player.begin(0);
}

// -- display ----------------------------------------------------------------------------------------------------------

function frame(now) {
  const pause = simulation.isLive && tabs.open !== "own" ? PAUSE_MS : LONG_PAUSE_MS;
  setTimeout(() => requestAnimationFrame(frame), pause);
  player.pass(Math.min((now - lastFrame) / 1000, FRAME_S_MAX) * Number(find("speed").value));
  lastFrame = now;
  if (!find("cluster").hidden) show();
}

function show() {
  const { time } = player;
  const states = recording.serversAt(time);
  const broken = time >= player.end ? recording.violation : null;
  drawing.show(recording, time, selected);
  showLogs(find("logs"), states, selected);
  showServer(find("server"), selected, states.get(selected));
  showEvents(find("events"), recording, time, (at) => player.goTo(at));
  showViolation(find("violation"), recording.causeAt(time) ?? broken);
  showVerdict(find("verdict"), recording.verdictAt(time));
  const message = waiting || (asks() ? say("answer_first") : "");
  showActions(find("actions"), { selected, states, network: recording.networkAt(time), message }, broken ? null : act);
  const sentence = story(broken);
  setText("story", sentence);
  spoken.show(sentence, recording.eventsAt(time, NEWS));
  find("now").classList.toggle("broken", Boolean(broken));
  find("built-in").hidden = !simulation.ownRaft;
  find("everywhere").hidden = !simulation.ownRaft || simulation.ownRaft.everywhere;
  find("share").hidden = Boolean(simulation.ownRaft); // a link cannot carry the class
  setText("notice", notice || hint(broken));
  find("loading").hidden = simulation.isLive;
  find("loading").value = loaded();
  const [label, other] = player.isPlaying ? ["stop", "play"] : ["play", "stop"];
  if (changes(find("play"), label)) setLabel(find("play"), say(label), say(other));
  showTime();
}

/** Move the slider only when the clock's digits change. Moving it on every frame would repaint the whole window. */
function showTime() {
  const { time, end } = player;
  if (!changes(find("clock"), seconds(time), seconds(end))) return;
  setText("clock", seconds(time));
  find("time").max = String(end);
  find("time").value = String(time);
}

function story(broken) {
  if (waiting) return waiting;
  if (simulation.failure && broken) return say("class_failed", { what: translated(broken.what) });
  if (broken && recording.causeAt(player.time)) return translated(broken.what);
  if (broken) return say("violation", { what: translated(broken.what) });
  if (asks()) return say("predict");
  return inWords(recording.storyAt(player.time));
}

const inWords = (sentences) => sentences.map(([name, parts]) => say(name, parts)).join(" ");

/** What the visitor should know or try now. */
function hint(broken) {
  if (!simulation.isLive) return say("loading");
  if (simulation.ownRaft && own.editor && simulation.ownRaft.source !== own.editor.text()) return say("own_raft_outdated");
  if (broken) return say("after_violation");
  if (recording.causeAt(player.time)) return say("after_cause");
  if (recording.experimentEnd === player.time) return say("after_verdict");
  if (player.isInPast && !player.isPlaying) return say("earlier");
  if (tabs.open === "course") return player.isPlaying || asks() ? "" : say("press_play");
  if (simulation.ownRaft) return say(simulation.ownRaft.everywhere ? "own_raft_everywhere" : "own_raft");
  return runs.describe(simulation.plan) || inWords(recording.proposalAt(player.time));
}

function setText(id, text) {
  const element = find(id);
  if (element.textContent !== text) element.textContent = text;
}

// -- start ------------------------------------------------------------------------------------------------------------

find("play").addEventListener("click", () => (player.isPlaying = !player.isPlaying));
find("back").addEventListener("click", () => player.step(-1));
find("forward").addEventListener("click", () => player.step(1));
find("time").addEventListener("input", () => player.goTo(Number(find("time").value)));
find("built-in").addEventListener("click", () => runRaft(""));
find("everywhere").addEventListener("click", () => runRaft(simulation.ownRaft.source, true));
find("share").addEventListener("click", share);
find("save-experiment").addEventListener("click", async () => {
  save(await simulation.python.call("experiment"), "my-experiment.yaml", "application/yaml");
});
find("language").addEventListener("change", async () => {
  await useLanguage(find("language").value);
  translateAll();
});
document.addEventListener("keydown", (event) => {
  const isForControl = event.target.tabIndex >= 0 || event.defaultPrevented;
  if (isForControl || event.altKey || event.ctrlKey || event.metaKey || find("controls").hidden) return;
  const keys = {
    " ": () => (player.isPlaying = !player.isPlaying),
    ArrowLeft: () => player.step(-1),
    ArrowRight: () => player.step(1),
  };
  keys[event.key]?.();
});
document.addEventListener("click", ignoreSecondClick, { capture: true });
addEventListener("hashchange", followAddress);
addEventListener("pagehide", () => storeForThisTab(RUN, visitorsRun()));

/** A double click counts once. Its second half would undo the first, or press whatever has taken the button's place. */
function ignoreSecondClick(event) {
  if (event.detail < 2 || !event.target.closest("button:not(.repeats), [role=button], label")) return;
  event.preventDefault();
  event.stopPropagation();
}

function translateAll() {
  notice = "";
  translate(document);
  runs.translate();
  course.show();
  if (own.editor) own.show();
}

function notLoaded(error) {
  notice = say("not_loaded", { error: error.message });
}

await textsReady;
find("language").value = currentLanguage();
translate(document);
const choices = runs.load();
followAddress();
requestAnimationFrame(frame);
if (!hasRun() && !taskFromAddress()) resumeRun().catch(notLoaded);
await choices;
await simulation.python.ready.catch(notLoaded);
navigator.serviceWorker?.register("offline.js").catch(() => {}); // the browser may forbid it
