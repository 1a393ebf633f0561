// Browser storage that persists between visits. If the browser blocks it, state lasts only until the page is closed.
//
// Keys include the page's path, so that two courses on one host do not share code. Earlier versions used one key for
// all.

const PREFIX = `raftlab ${new URL(".", location.href).pathname} `;

/** @returns {string | null} */
export function stored(name) {
  try {
    return localStorage.getItem(PREFIX + name) ?? localStorage.getItem(`raftlab.${name}`);
  } catch {
    return null;
  }
}

/** A value that was stored as JSON, or null. */
export function storedJson(name) {
  try {
    return JSON.parse(stored(name));
  } catch {
    return null;
  }
}

/** @returns {boolean} Whether the value was stored */
export function store(name, text) {
  try {
    localStorage.setItem(PREFIX + name, text);
    return true;
  } catch {
    return false;
  }
}

/** Call a function when another tab may have stored something. A tab in the background can miss the event. */
export function onOtherTab(call) {
  addEventListener("storage", call);
  addEventListener("focus", call);
  document.addEventListener("visibilitychange", call);
}

/** Per-tab storage, which survives a reload. */
export function ofThisTab(name) {
  try {
    return JSON.parse(sessionStorage.getItem(PREFIX + name));
  } catch {
    return null;
  }
}

export function storeForThisTab(name, value) {
  try {
    sessionStorage.setItem(PREFIX + name, JSON.stringify(value));
  } catch {
    // see above
  }
}
