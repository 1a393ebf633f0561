// Keeps the code in the editor equal to the stored code, which all tabs share.

import { store, stored } from "./storage.js";
import { keepBackup } from "./versions.js";

const STORED = "my_raft";

export class Draft {
  /** The stored code as this tab last saw it, or null. */
  seen = stored(STORED);
  /** Whether this tab has the only copy of its code, because storage is full or blocked. */
  isUnsaved = false;

  /** Store the editor's code. If another tab has changed the stored code unnoticed, that becomes a backup. */
  save(text) {
    if (text === this.seen && !this.isUnsaved) return; // it came from another tab, which may have newer code by now
    const current = stored(STORED);
    const mayOverwrite = [null, this.seen, text].includes(current) || keepBackup(current);
    this.isUnsaved = !(mayOverwrite && store(STORED, text));
    if (!this.isUnsaved) this.seen = text;
  }

  /** The code that the editor should show instead of this text, after another tab may have stored its own. */
  follow(text) {
    const current = stored(STORED);
    if (current === this.seen || this.isUnsaved) return text;
    this.seen = current;
    if (current === null) this.save(text); // the browser has deleted its data
    return current ?? text;
  }
}
