// The address after the #, such as #/data?path=/app, so that every view can be bookmarked.

import { useLayoutEffect, useState } from "preact/hooks";
import { type Parameters, queryString } from "./api";

export const link = (page: string, parameters: Parameters = {}): string => `#/${page}${queryString(parameters)}`;

/** Is dispatched on `window` when the user goes to another address. If a listener prevents it, the view stays. */
export const LEAVING = "routeleaving";
const ROUTE_CHANGED = "routechange";

let shown = location.hash;

function show(): void {
  shown = location.hash;
  dispatchEvent(new Event(ROUTE_CHANGED));
}

// A page learns of Back only after it has happened. So it returns with a new entry, and the refused address is the
// previous one.
addEventListener("hashchange", () => {
  if (location.hash === shown) return;
  if (dispatchEvent(new Event(LEAVING, { cancelable: true }))) show();
  else history.pushState(null, "", shown || "#");
});

/** Goes to the address that a listener of LEAVING has just refused. */
export function leaveAfterAll(): void {
  addEventListener("popstate", show, { once: true });
  history.back();
}

/** For the console's own steps, which no dialog holds up. */
export function navigate(page: string, parameters: Parameters = {}): void {
  location.hash = link(page, parameters);
  show();
}

export function useRoute(): { page: string; parameters: URLSearchParams } {
  const [hash, setHash] = useState(shown);
  useLayoutEffect(() => {
    const follow = (): void => setHash(shown);
    follow();
    addEventListener(ROUTE_CHANGED, follow);
    return () => removeEventListener(ROUTE_CHANGED, follow);
  }, []);
  const [, page = "", query = ""] = /^#\/([^?]*)\??(.*)$/.exec(hash) ?? [];
  return { page, parameters: new URLSearchParams(query) };
}
