// URL handling for runs, course tasks and the editor, and file downloads.

const inAscii = (text) => text.replace(/[\u0080-\uffff]/g, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, "0")}`);
const encode = (text) => btoa(inAscii(text)).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
const decode = (text) => atob(text.replaceAll("-", "+").replaceAll("_", "/"));

const EDITOR = "#write";
const RUN = "#run=";

/** Encode a run in the URL. */
export function putIntoAddress(plan, until) {
  history.replaceState(null, "", `${RUN}${encode(JSON.stringify({ ...plan, until_s: until }))}`);
}

export const putTaskIntoAddress = (number) => history.replaceState(null, "", `#task=${number}`);

/** The task number in the URL, or 0. */
export const taskFromAddress = () => Number(location.hash.match(/^#task=(\d{1,3})$/)?.[1] ?? 0);

/** The tab that the URL selects. */
export const tabFromAddress = () => (taskFromAddress() ? "course" : location.hash === EDITOR ? "own" : "cluster");

/** Add a tab to the browser history. @param {number} task For the course */
export function addToHistory(tab, task) {
  const address = { cluster: location.pathname + location.search, course: `#task=${task}`, own: EDITOR }[tab];
  history.pushState(null, "", address);
}

export const hasRun = () => location.hash.startsWith(RUN);

/** Remove the run from the URL once the page no longer shows it. */
export function clearAddress() {
  if (hasRun()) history.replaceState(null, "", location.pathname + location.search);
}

/** The run in the URL. Throws if the URL is damaged. */
export function fromAddress() {
  const [run] = location.hash.slice(RUN.length).match(/^[\w-]*/); // ignore trailing punctuation
  const { until_s: until, ...plan } = JSON.parse(decode(run));
  return { plan, until };
}

export function save(text, name, type) {
  const address = URL.createObjectURL(new Blob([text], { type }));
  Object.assign(document.createElement("a"), { href: address, download: name }).click();
  URL.revokeObjectURL(address);
}
