// The address after the #, such as #/data?path=/app, so that every view can be bookmarked.

import { useEffect, useState } from "preact/hooks";
import { type Parameters, queryString } from "./api";

export const link = (page: string, parameters: Parameters = {}): string => `#/${page}${queryString(parameters)}`;

export function navigate(page: string, parameters: Parameters = {}): void {
  location.hash = link(page, parameters);
}

export function useRoute(): { page: string; parameters: URLSearchParams } {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const follow = (): void => setHash(location.hash);
    follow();
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  const [, page = "", query = ""] = /^#\/([^?]*)\??(.*)$/.exec(hash) ?? [];
  return { page, parameters: new URLSearchParams(query) };
}
