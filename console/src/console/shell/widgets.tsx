// Small parts that all pages use.

import type { ComponentChildren, JSX } from "preact";
import type { ApiError } from "./api";
import { visibleMessage, visibleName } from "./visible";

export function ErrorNotice({ error }: { error?: ApiError }): JSX.Element | null {
  return error ? (
    <p class="notice bad" role="alert">
      {visibleMessage(error.message)}
    </p>
  ) : null;
}

/** A text field cannot show invisible characters, so this goes below one that takes a name or a path. */
export function InvisibleNotice({ name }: { name: string }): JSX.Element | null {
  return visibleName(name) === name ? null : (
    <p class="muted">
      With its spaces and invisible characters shown, this is <code>{visibleName(name)}</code>.
    </p>
  );
}

export function StaleNotice(): JSX.Element {
  return (
    <p class="notice warn">
      This server has no leader or is catching up. What it shows may be out of date, and changes are refused.
    </p>
  );
}

interface SegmentsProps {
  label: string;
  options: string[];
  enabled?: string[];
  value: string;
  onChange: (value: string) => void;
}

/** A row of buttons of which one is pressed. */
export function Segments({ label, options, enabled = options, value, onChange }: SegmentsProps): JSX.Element {
  return (
    <div class="segments" role="group" aria-label={label}>
      {options.map((each) => (
        <button
          type="button"
          aria-pressed={each === value}
          disabled={!enabled.includes(each)}
          onClick={() => onChange(each)}
        >
          {each}
        </button>
      ))}
    </div>
  );
}

export function Checkbox(props: {
  checked: boolean;
  onChange: (checked: boolean) => void;
  children: ComponentChildren;
}): JSX.Element {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={props.checked}
        onChange={(event) => props.onChange(event.currentTarget.checked)}
      />
      <span>{props.children}</span>
    </label>
  );
}
