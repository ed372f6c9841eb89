// Small parts that all pages use.

import type { ComponentChildren, JSX } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError } from "./api";

export function ErrorNotice({ error }: { error?: ApiError }): JSX.Element | null {
  return error ? (
    <p class="notice bad" role="alert">
      {error.message}
    </p>
  ) : null;
}

export function StaleNotice(): JSX.Element {
  return <p class="notice warn">This server has no leader or is catching up. What it shows may be out of date, and changes are refused.</p>;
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
        <button type="button" aria-pressed={each === value} disabled={!enabled.includes(each)} onClick={() => onChange(each)}>
          {each}
        </button>
      ))}
    </div>
  );
}

interface DialogProps {
  title: string;
  /** The label of the submit button. */
  action: string;
  danger?: boolean;
  disabled?: boolean;
  wide?: boolean;
  /** If it rejects, the dialog shows the error. It does not close the dialog by itself. */
  onSubmit: () => Promise<void> | void;
  onClose: () => void;
  /** Further buttons, at the left. */
  extra?: ComponentChildren;
  children?: ComponentChildren;
}

/** A modal form that is open while it is rendered. Escape closes it, and the focus returns to where it was. */
export function Dialog(props: DialogProps): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<ApiError>();
  useLayoutEffect(() => {
    const [dialog, opener] = [element.current, document.activeElement];
    dialog?.showModal();
    return () => {
      dialog?.close();
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, []);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (isBusy || props.disabled) return;
    setBusy(true);
    setError(undefined);
    try {
      await props.onSubmit();
    } catch (thrown) {
      setError(asApiError(thrown));
    }
    setBusy(false);
  };
  return (
    <dialog ref={element} class={props.wide ? "wide" : ""} aria-labelledby={titleId} onCancel={props.onClose}>
      <form class="stack" onSubmit={submit}>
        <h2 id={titleId}>{props.title}</h2>
        {props.children}
        <ErrorNotice error={error} />
        <div class="row">
          {props.extra}
          <span class="spacer" />
          <button type="button" onClick={props.onClose}>
            Cancel
          </button>
          <button class={props.danger ? "primary destructive" : "primary"} disabled={props.disabled} aria-busy={isBusy}>
            {props.action}
          </button>
        </div>
      </form>
    </dialog>
  );
}
