// A text field with line numbers, highlighting, search and undo: CodeMirror.

import { defaultKeymap, history, historyKeymap, isolateHistory } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { xml } from "@codemirror/lang-xml";
import { yaml } from "@codemirror/lang-yaml";
import { bracketMatching, foldGutter, HighlightStyle, indentOnInput, syntaxHighlighting } from "@codemirror/language";
import { setDiagnostics } from "@codemirror/lint";
import { search, searchKeymap } from "@codemirror/search";
import { Compartment, type Extension } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { escapeOf, INVISIBLE } from "../shell/visible";
import type { Problem } from "./syntax";

// Closing tags by itself would change what the user pastes or types.
const LANGUAGES: Record<string, () => Extension> = { JSON: json, YAML: yaml, XML: () => xml({ autoCloseTags: false }) };
const language = new Compartment();

// The colors are variables, so both themes need no more than this.
const LOOK = [
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: [tags.propertyName, tags.tagName], color: "var(--accent)" },
      { tag: [tags.string, tags.attributeValue], color: "var(--good)" },
      { tag: [tags.number, tags.bool, tags.null, tags.attributeName, tags.labelName], color: "var(--warn)" },
      { tag: [tags.comment, tags.meta, tags.processingInstruction], color: "var(--muted)" },
    ]),
  ),
  EditorView.theme({
    "&": { height: "100%", color: "var(--text)", background: "var(--page)" },
    "&.cm-focused": { outline: "none" },
    ".cm-scroller": { font: "12.5px/1.5 var(--mono)" },
    ".cm-content": { caretColor: "var(--text) !important" },
    ".cm-gutters, .cm-panels, .cm-tooltip, .cm-foldPlaceholder": {
      color: "var(--muted)",
      background: "var(--raised)",
      borderColor: "var(--line)",
    },
    ".cm-button, .cm-textfield": { color: "var(--text)", background: "var(--surface)", borderColor: "var(--line)" },
    // The usual underline is an image in a data URL, which the page's policy forbids.
    ".cm-lintRange-error": {
      background: "color-mix(in srgb, var(--bad) 25%, transparent)",
      textDecoration: "underline wavy var(--bad)",
    },
    ".cm-searchMatch": { background: "color-mix(in srgb, var(--warn) 30%, transparent)" },
  }),
];

const INVISIBLE_CHARACTERS = highlightSpecialChars({
  specialChars: new RegExp(INVISIBLE),
  render: (code) =>
    Object.assign(document.createElement("span"), {
      className: "cm-specialChar",
      textContent: escapeOf(String.fromCodePoint(code)),
    }),
});

// When typing replaces highlighted text, Chromium carries the color over in an inline style, and the page's policy objects.
const TYPING_OVER_A_SELECTION = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    if (inputType !== "insertText" || data === null || view.state.selection.main.empty) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: "input.type", scrollIntoView: true });
    return true;
  },
});

interface CodeProps {
  label: string;
  text: string;
  syntax: string;
  rows: number;
  problem?: Problem;
  /** Each new object replaces the text, as one step that the user can undo. */
  replacement?: { text: string };
  onChange: (text: string) => void;
}

export function CodeField({ label, text, syntax, rows, problem, replacement, onChange }: CodeProps): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(undefined);
  const report = useRef(onChange);
  report.current = onChange;
  useLayoutEffect(() => {
    // In a shadow root, CodeMirror adopts its style sheets. Elsewhere it writes a style element, which the page's policy forbids.
    const root = host.current!.attachShadow({ mode: "open", delegatesFocus: true });
    view.current = new EditorView({
      root,
      parent: root,
      doc: text,
      extensions: [
        [
          lineNumbers(),
          foldGutter(),
          INVISIBLE_CHARACTERS,
          history(),
          indentOnInput(),
          bracketMatching(),
          search(),
          LOOK,
        ],
        keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
        language.of([]),
        TYPING_OVER_A_SELECTION,
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ "aria-label": label }),
        EditorView.updateListener.of((update) => update.docChanged && report.current(update.state.doc.toString())),
      ],
    });
    return () => view.current?.destroy();
  }, []);
  useLayoutEffect(
    () => view.current?.dispatch({ effects: language.reconfigure(LANGUAGES[syntax]?.() ?? []) }),
    [syntax],
  );
  useLayoutEffect(() => {
    const { state } = view.current!;
    const from = Math.min(problem?.at ?? 0, state.doc.length);
    view.current?.dispatch(
      setDiagnostics(
        state,
        problem
          ? [{ from, to: Math.min(from + 1, state.doc.length), severity: "error", message: problem.message }]
          : [],
      ),
    );
  }, [problem]);
  const applied = useRef(replacement);
  useLayoutEffect(() => {
    if (!replacement || replacement === applied.current) return;
    applied.current = replacement;
    view.current?.dispatch({
      changes: { from: 0, to: view.current.state.doc.length, insert: replacement.text },
      annotations: isolateHistory.of("full"),
    });
    view.current?.focus();
  }, [replacement]);
  // `text` is read only once.
  return <div ref={host} class="code" style={{ height: `min(${rows * 19 + 10}px, 46vh)` }} />;
}
