// Keyboard shortcuts of the whole page.

import { useLayoutEffect, useRef } from "preact/hooks";

/** The elements that need this key themselves. A menu keeps Up and Down, so Left and Right still work after a chapter is chosen. */
function ownersOf(key: string): string {
  if (key === " ") return "input:not([type=range]), textarea, select, dialog, button, summary";
  return key.startsWith("Arrow") ? "input, textarea, dialog" : "input, textarea, select, dialog";
}

/** Binds keys, such as "End" or "Shift+ArrowLeft", while the component is on the page. */
export function useKeys(actions: Record<string, () => void>): void {
  const latest = useRef(actions);
  latest.current = actions;
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const action = latest.current[event.shiftKey ? `Shift+${event.key}` : event.key];
      if (!action || event.defaultPrevented || event.altKey || event.ctrlKey || event.metaKey) return;
      if ((event.target as Element).closest(ownersOf(event.key))) return;
      event.preventDefault();
      action();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
}
