// The page's strings in each language. english.js defines them by key, and the build generates es.json from es.po.

import { ENGLISH } from "./english.js";
import { store, stored } from "./storage.js";

const LANGUAGES = ["en", "es"];
const STORED = "language";

let language = "en";
let translations = new Map(); // by the English text

export const currentLanguage = () => language;

async function load(name) {
  translations = new Map(name === "en" ? [] : Object.entries(await (await fetch(`${name}.json`)).json()));
  language = name;
}

/** Resolves when the strings are ready. Falls back to English if the translations cannot be loaded. */
export const textsReady = load(
  LANGUAGES.find((name) => name === stored(STORED)) ?? (navigator.language.startsWith("es") ? "es" : "en"),
).catch(() => {});

export async function useLanguage(name) {
  await load(name);
  store(STORED, name);
}

/** Translate a message from Python. @param {string | {text: string, parts: Object}} text */
export function translated(text) {
  if (typeof text === "string") return find(text) ?? text;
  const template = find(text.text) ?? text.text;
  const parts = Object.entries(text.parts).map(([name, part]) => [name, translated(part)]);
  return parts.length ? fill(template, Object.fromEntries(parts)) : template;
}

/** Look up a translation. A sentence may also start in lowercase when it is embedded in another. */
function find(english) {
  const sentence = translations.get(english.slice(0, 1).toUpperCase() + english.slice(1));
  return translations.get(english) ?? (sentence && sentence[0].toLowerCase() + sentence.slice(1));
}

/** Translate a string, given by key or in English, and fill in its placeholders. Lists become "n1, n2 and n3". */
export function say(name, parts = {}) {
  const english = ENGLISH[name] ?? name;
  return fill(translations.get(english) ?? english, parts);
}

const fill = (template, parts) => template.replace(/\{(\w+)\}/g, (_, name) => inWords(parts[name]));

function inWords(value) {
  if (!Array.isArray(value)) return String(value ?? "?");
  return new Intl.ListFormat(currentLanguage(), { type: "conjunction" }).format(value.map(String)) || "–";
}

/** Fill in the texts of all elements with `data-text`, and the labels of those with `data-label`. */
export function translate(root) {
  document.documentElement.lang = currentLanguage();
  for (const element of root.querySelectorAll("[data-text]")) element.textContent = say(element.dataset.text);
  for (const element of root.querySelectorAll("[data-label]")) {
    element.setAttribute("aria-label", say(element.dataset.label));
    element.title = say(element.dataset.label);
  }
}
