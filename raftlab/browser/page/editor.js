// A text editor for Python, from CodeMirror.

import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { python } from "@codemirror/lang-python";
import { bracketMatching, HighlightStyle, indentOnInput, indentUnit, syntaxHighlighting } from "@codemirror/language";
import { EditorState, StateEffect, StateField, Transaction } from "@codemirror/state";
import { Decoration, drawSelection, EditorView, highlightActiveLine, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { say } from "./texts.js";

// The colors from palette.css, which also cover dark mode.
const COLORS = HighlightStyle.define([
  { tag: [tags.keyword, tags.bool, tags.null], color: "var(--keyword)" },
  { tag: [tags.string, tags.comment], color: "var(--soft)" },
  { tag: [tags.definition(tags.variableName), tags.className], fontWeight: "700" },
]);

const markLine = StateEffect.define();
const marked = StateField.define({
  create: () => Decoration.none,
  update(lines, transaction) {
    for (const effect of transaction.effects) {
      if (!effect.is(markLine)) continue;
      if (!effect.value) return Decoration.none;
      const { from } = transaction.state.doc.line(Math.min(effect.value, transaction.state.doc.lines));
      return Decoration.set([Decoration.line({ class: "mistake" }).range(from)]);
    }
    return lines.map(transaction.changes);
  },
  provide: (field) => EditorView.decorations.from(field),
});

/** The minimal change between two strings, so that the cursor and scroll position are preserved. */
function difference(before, after) {
  const shorter = Math.min(before.length, after.length);
  let from = 0;
  while (from < shorter && before[from] === after[from]) from += 1;
  let end = 0;
  while (end < shorter - from && before.at(-1 - end) === after.at(-1 - end)) end += 1;
  return { from, to: before.length - end, insert: after.slice(from, after.length - end) };
}

/** Create the editor in an element. `onChange` receives the text after each edit. */
export function createEditor(parent, text, onChange) {
  const view = new EditorView({
    parent,
    state: EditorState.create({
      doc: text,
      extensions: [
        lineNumbers(),
        EditorView.lineWrapping,
        history(),
        drawSelection(),
        indentOnInput(),
        indentUnit.of("    "),
        bracketMatching(),
        highlightActiveLine(),
        syntaxHighlighting(COLORS),
        python(),
        marked,
        keymap.of([...defaultKeymap, ...historyKeymap, indentWithTab]),
        EditorView.updateListener.of((update) => update.docChanged && onChange(update.state.doc.toString())),
        EditorView.contentAttributes.of({ "aria-label": say("editor") }),
      ],
    }),
  });
  const replace = (value, annotations) => view.dispatch({ changes: difference(view.state.doc.toString(), value), annotations });
  return {
    text: () => view.state.doc.toString(),
    setText: (value) => replace(value),
    /** Show text that was typed elsewhere. Undoing here must not take it back. */
    follow: (value) => replace(value, Transaction.addToHistory.of(false)),
    /** Highlight a line with an error; 0 clears the highlight. */
    mark: (line) => view.dispatch({ effects: markLine.of(line) }),
    scrollToMark() {
      const { value, from } = view.state.field(marked).iter();
      if (value) view.dispatch({ effects: EditorView.scrollIntoView(from, { y: "center" }) });
    },
  };
}
