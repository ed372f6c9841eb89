// A field for a value, as text or as hex.

import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { bytes } from "../shell/format";
import { Segments } from "../shell/widgets";
import { fromHex, fromText, hexLines, isJson, toText } from "./encoding";

export interface Draft {
  form: string; // "Text" or "Hex".
  text: string;
  /** A text field turns every line end into LF, so those of a value with CRLF are put back. */
  lineEnd: string;
}

/** As text, if a text field can hold the value without changing it. */
export function draftOf(value: Uint8Array, form = "Text"): Draft {
  const text = form === "Text" ? toText(value) : undefined;
  const lineEnd = text?.includes("\r\n") ? "\r\n" : "\n";
  const inField = text?.replace(/\r\n?/g, "\n");
  if (inField !== undefined && inField.replaceAll("\n", lineEnd) === text) return { form, text: inField, lineEnd };
  return { form: "Hex", text: hexLines(value), lineEnd };
}

/** Undefined for malformed hex. */
export const valueOf = ({ form, text, lineEnd }: Draft): Uint8Array | undefined =>
  form === "Hex" ? fromHex(text) : fromText(text.replaceAll("\n", lineEnd));

export function Editor(props: { draft: Draft; rows: number; wasJson?: boolean; onChange: (draft: Draft) => void }): JSX.Element {
  const { draft, onChange } = props;
  const value = useMemo(() => valueOf(draft), [draft]);
  const enabled = !value ? ["Hex"] : draft.form === "Text" || draftOf(value).form === "Text" ? ["Text", "Hex"] : ["Hex"];
  const breaksJson = props.wasJson && draft.form === "Text" && !isJson(draft.text);
  return (
    <div class="stack editor">
      <label class="field">
        Value
        <textarea rows={props.rows} spellcheck={false} value={draft.text} onInput={(event) => onChange({ ...draft, text: event.currentTarget.value })} />
      </label>
      <div class="row">
        <Segments label="Edit as" options={["Text", "Hex"]} enabled={enabled} value={draft.form} onChange={(form) => value && onChange(draftOf(value, form))} />
        {value ? <span class="muted">{bytes(value.length)}</span> : <span class="badge bad">Write pairs of hexadecimal digits</span>}
        {breaksJson && <span class="badge warn">No longer valid JSON</span>}
      </div>
    </div>
  );
}
