// Turns the sections and figures of the Raft paper in a text into links to their pages.

const PAPER = "https://raft.github.io/raft.pdf#page=";
const PAGES = { "5.1": 5, "5.2": 6, "5.3": 6, "5.4": 8, "5.4.1": 8, "5.4.2": 8, "5.4.3": 9, "5.5": 10, "5.6": 10, 6: 10, 7: 11, 8: 13 };
const SECTION = /(§\d+(?:\.\d+)*)/;

/** Show a text in an element. */
export function showLinked(element, text) {
  const parts = text.split(SECTION).map((part) => {
    const page = SECTION.test(part) && PAGES[part.slice(1)];
    if (!page) return part;
    return Object.assign(document.createElement("a"), { textContent: part, href: PAPER + page, target: "_blank", rel: "noopener" });
  });
  element.replaceChildren(...parts);
  return element;
}
