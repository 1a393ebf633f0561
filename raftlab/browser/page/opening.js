// Reads the file that a visitor opens or drops.

import { say } from "./texts.js";

const KILOBYTES_MAX = 200; // a Raft with all lessons has less than 20, and the browser stores about 5,000 in all

/** The text of the only file, without a byte-order mark and with \n as line ending. Throws a message for the visitor. */
export async function readCode(files) {
  if (files.length > 1) throw new Error(say("several_files"));
  const [file] = files;
  const { name } = file;
  if (file.size > KILOBYTES_MAX * 1000) throw new Error(say("file_too_large", { name, limit: KILOBYTES_MAX }));
  const bytes = await file.arrayBuffer().catch(() => Promise.reject(new Error(say("file_unreadable", { name }))));
  const text = decoded(bytes);
  if (text === null || text.includes("\0")) throw new Error(say("file_not_text", { name })); // NUL is valid UTF-8
  return text.replace(/\r\n?/g, "\n");
}

function decoded(bytes) {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/** Take the files that are dropped on an element, before the editor inserts them or the browser opens them. */
export function onDroppedFiles(element, take) {
  element.addEventListener("dragover", (event) => event.dataTransfer.types.includes("Files") && event.preventDefault());
  const drop = (event) => {
    if (!event.dataTransfer.files.length) return; // dragged text
    event.preventDefault();
    event.stopPropagation();
    take([...event.dataTransfer.files]);
  };
  element.addEventListener("drop", drop, { capture: true });
}
