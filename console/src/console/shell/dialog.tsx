// The modal form through which every change is confirmed.

import { type ComponentChildren, createContext, type JSX } from "preact";
import { useContext, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError, UnknownOutcome } from "./api";
import { LEAVING, leaveAfterAll } from "./route";
import { ErrorNotice } from "./widgets";

/** After a refusal, a confirmation is not taken for this long, because it was meant for what the dialog showed before. */
const READING_MS = 1000;

/** Gets +1 when a dialog begins to hold a draft or a running change, and -1 when that ends. */
export const HoldCounter = createContext<(step: number) => void>(() => undefined);

function DiscardQuestion({ onKeep, onDiscard }: { onKeep: () => void; onDiscard: () => void }): JSX.Element {
  const keep = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    const before = document.activeElement;
    keep.current?.focus();
    return () => void (before instanceof HTMLElement && before.focus());
  }, []);
  return (
    <div class="notice warn row" role="alertdialog" aria-label="Discard your changes?">
      <strong class="spacer">Discard your changes?</strong>
      <button type="button" ref={keep} onClick={onKeep}>
        Keep editing
      </button>
      <button type="button" class="danger" onClick={onDiscard}>
        Discard
      </button>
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
  /** It holds input that would be lost, so Escape, Cancel and going to another address ask first. */
  hasDraft?: boolean;
  /** What the user reviews before submitting. Each new one needs a new decision, and not just a repeated key or click. */
  reviewed?: unknown;
  /**
   * What Cancel does while onSubmit runs. By default it is disabled, because a change that was sent cannot be called
   * back. Otherwise it aborts onSubmit's signal, and closes the dialog at once or when onSubmit has stopped.
   */
  cancel?: "closes" | "stops";
  /** If it rejects, the dialog shows the error. It does not close the dialog by itself. */
  onSubmit: (signal: AbortSignal) => Promise<void> | void;
  onClose: () => void;
  /** Further buttons, at the left. */
  extra?: ComponentChildren;
  children?: ComponentChildren;
}

/** While `isHeld`, the page stays, and `onRefused` hears of an attempt to leave it. Otherwise, `onLeft` does. */
function useHold(isHeld: boolean, onRefused: () => void, onLeft: () => void): void {
  const countHold = useContext(HoldCounter);
  useLayoutEffect(() => {
    const leave = (event: Event): void => (isHeld ? (event.preventDefault(), onRefused()) : onLeft());
    addEventListener(LEAVING, leave);
    return () => removeEventListener(LEAVING, leave);
  });
  useLayoutEffect(() => {
    if (!isHeld) return;
    const hold = (event: Event): void => event.preventDefault();
    addEventListener("beforeunload", hold);
    countHold(1);
    return () => {
      removeEventListener("beforeunload", hold);
      countHold(-1);
    };
  }, [isHeld]);
}

/** A modal form that is open while it is rendered. Escape closes it, and the focus returns to where it was. */
export function Dialog(props: DialogProps): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const footer = useRef<HTMLDivElement>(null);
  const running = useRef<AbortController>(undefined);
  const titleId = useId();
  const [phase, setPhase] = useState<"idle" | "busy" | "stopping" | "reading">("idle");
  const [error, setError] = useState<ApiError>();
  const [question, setQuestion] = useState<"close" | "leave">();
  const isChanging = (phase === "busy" || phase === "stopping") && props.cancel !== "closes";
  useLayoutEffect(() => {
    const [dialog, opener] = [element.current, document.activeElement];
    dialog?.showModal();
    return () => {
      running.current?.abort();
      dialog?.close();
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, []);
  // Enter does nothing in the footer itself, and Tab leads from there to the buttons.
  const disarm = (): void => footer.current?.focus({ preventScroll: true });
  const [reviewedFirst] = useState(props.reviewed);
  useLayoutEffect(() => void (props.reviewed && props.reviewed !== reviewedFirst && disarm()), [props.reviewed]);
  useLayoutEffect(() => void (error && footer.current?.scrollIntoView({ block: "nearest" })), [error]);
  useHold(isChanging || Boolean(props.hasDraft), () => isChanging || setQuestion("leave"), props.onClose);
  const cancel = (event: Event): void => {
    event.preventDefault();
    if (isChanging && props.cancel === "stops") {
      running.current?.abort();
      setPhase("stopping");
    } else if (!isChanging && props.hasDraft) setQuestion(question ? undefined : "close");
    else if (!isChanging) props.onClose();
  };
  const discard = (): void => {
    props.onClose();
    if (question === "leave") leaveAfterAll();
  };
  // A browser lets a page refuse only the first of two cancel events in a row, so the key is taken before it becomes one.
  const escape = (event: KeyboardEvent): void =>
    void (event.key === "Escape" && !event.defaultPrevented && cancel(event));
  // A phone's Back gesture is no key, so the second one in a row closes the element.
  const reopen = (): void =>
    void (element.current?.isConnected && !element.current.open && element.current.showModal());
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (running.current || phase !== "idle" || props.disabled) return;
    running.current = new AbortController();
    setPhase("busy");
    setError(undefined);
    setQuestion(undefined);
    try {
      await props.onSubmit(running.current.signal);
      setPhase("idle");
    } catch (thrown) {
      const mustRead = Boolean(props.reviewed) || thrown instanceof UnknownOutcome;
      setError(asApiError(thrown));
      setPhase(mustRead ? "reading" : "idle");
      if (mustRead) {
        disarm();
        setTimeout(() => setPhase("idle"), READING_MS);
      }
    }
    running.current = undefined;
  };
  return (
    <dialog
      ref={element}
      class={props.wide ? "wide" : ""}
      aria-labelledby={titleId}
      onCancel={(event) => event.target === element.current && cancel(event)}
      onClose={reopen}
      onKeyDown={escape}
    >
      <form class="stack" onSubmit={submit}>
        <h2 id={titleId}>{props.title}</h2>
        {props.children}
        <div class="stack footer" ref={footer} tabIndex={-1}>
          <ErrorNotice error={error} />
          {error instanceof UnknownOutcome && (
            <p class="notice warn">Look at the result before you try again, or the change may be made twice.</p>
          )}
          {question && <DiscardQuestion onKeep={() => setQuestion(undefined)} onDiscard={discard} />}
          <div class="row">
            {!isChanging && props.extra}
            <span class="spacer muted" aria-live="polite">
              {isChanging && !props.cancel && "This is running, and can no longer be cancelled."}
              {phase === "stopping" && "Stopping…"}
            </span>
            <button type="button" disabled={isChanging && !props.cancel} onClick={cancel}>
              {isChanging && props.cancel ? "Stop" : "Cancel"}
            </button>
            <button
              class={props.danger ? "primary destructive" : "primary"}
              disabled={props.disabled || phase === "reading"}
              aria-busy={phase === "busy" || phase === "stopping"}
              onClick={(event) => event.detail > 1 && event.preventDefault()}
            >
              {props.action}
            </button>
          </div>
        </div>
      </form>
    </dialog>
  );
}
