// Requests to /api/v1/ of the server that served the page, with the token of this tab's login.

import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import type { components, paths } from "./openapi";

export type Parameters = Record<string, string | number | boolean | undefined>;

/** An object in the API's answers, by its name in the OpenAPI document. */
export type Schema<Name extends keyof components["schemas"]> = components["schemas"][Name];

type Method = "get" | "post";
type Json<T> = { content: { "application/json": T } };
/** The operations of a method, by their route without the prefix. */
type Operations<M extends Method> = {
  [
    Path in keyof paths as Path extends `/api/v1/${infer Route}`
      ? paths[Path][M] extends object
        ? Route
        : never
      : never
  ]: paths[Path][M];
};
type OrEmpty<T> = [T] extends [never] ? Record<string, never> : T;
type AnswerOf<Operation> = Operation extends { responses: { 200: Json<infer T> } } ? T : never;

type ReadRoute = keyof Operations<"get">;
type ChangeRoute = keyof Operations<"post">;
export type Query<R extends ReadRoute> = Parameters &
  (Operations<"get">[R] extends { parameters: { query?: infer T } } ? OrEmpty<NonNullable<T>> : never);
export type Body<R extends ChangeRoute> = Operations<"post">[R] extends { requestBody: Json<infer T> } ? T : never;
type Answer<R extends ReadRoute> = AnswerOf<Operations<"get">[R]>;

/** A refusal by the server. `code` is "Unreachable", with status 0, if there was no answer. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

/** The failure of a change that may have been made all the same, wholly or in part. */
export class UnknownOutcome extends ApiError {}

const UNKNOWN_OUTCOME_STATUS = 424;
const MAY_HAVE_HAPPENED = "The request may or may not have taken effect.";
/** After this long without an answer, a page that follows the server says that it no longer does. */
const LATE_MS = 2500;
/** A route that is polled less often than this may be slow by its nature. */
const FOLLOWING_MS_MAX = 8000;

export const asApiError = (error: unknown): ApiError =>
  error instanceof ApiError ? error : new ApiError(0, "Error", error instanceof Error ? error.message : String(error));

/** Is dispatched on `window` when the token changes. */
export const LOGIN_CHANGED = "loginchange";
/** Is dispatched on `window` when the server refuses a request for lack of a login. */
export const LOGIN_REQUIRED = "loginrequired";

// Not a cookie, which the browser would send to every other port of the same host.
export function setToken(token: string | undefined): void {
  if (token === undefined) sessionStorage.removeItem("token");
  else sessionStorage.setItem("token", token);
  dispatchEvent(new Event(LOGIN_CHANGED));
}

async function request(target: string, timeoutMs: number, body?: string): Promise<string> {
  const token = sessionStorage.getItem("token");
  const headers = new Headers(body === undefined ? {} : { "Content-Type": "application/json" });
  if (token !== null) headers.set("Authorization", `Bearer ${token}`);
  let response: Response;
  let text: string;
  try {
    const method = body === undefined ? "GET" : "POST";
    // The Referer shows the server that this is a browser, whatever its User-Agent, so that it causes no password dialog.
    response = await fetch(`/api/v1/${target}`, {
      method,
      headers,
      body,
      referrerPolicy: "same-origin",
      signal: AbortSignal.timeout(timeoutMs),
    });
    text = await response.text();
  } catch {
    const message = `The server at ${location.host} does not answer.`;
    if (body === undefined) throw new ApiError(0, "Unreachable", message);
    throw new UnknownOutcome(0, "Unreachable", `${message} ${MAY_HAVE_HAPPENED}`);
  }
  if (!response.headers.get("Content-Type")?.startsWith("application/json")) {
    const isPlain = response.headers.get("Content-Type")?.startsWith("text/plain");
    const message = (isPlain && text.trim().slice(0, 300)) || `The answer has the HTTP status ${response.status}.`;
    // A proxy that gives up on the server cannot know what the server has done.
    if (body !== undefined && response.status >= 500)
      throw new UnknownOutcome(response.status, "Unavailable", `${message} ${MAY_HAVE_HAPPENED}`);
    throw new ApiError(response.status, "Unavailable", message);
  }
  if (response.ok) return text;
  const answer: Schema<"Error"> = JSON.parse(text);
  if (answer.error === "LoginExpired" && token === sessionStorage.getItem("token")) setToken(undefined);
  if (answer.error === "LoginRequired") dispatchEvent(new Event(LOGIN_REQUIRED));
  const Failure = response.status === UNKNOWN_OUTCOME_STATUS ? UnknownOutcome : ApiError;
  throw new Failure(response.status, answer.error, answer.message);
}

export function queryString(parameters: Parameters): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined);
  const encode = (value: unknown): string => encodeURIComponent(String(value)).replaceAll("%2F", "/");
  return given.map(([name, value], position) => `${position === 0 ? "?" : "&"}${name}=${encode(value)}`).join("");
}

type LeveledRoute = {
  [R in ReadRoute]: Operations<"get">[R] extends { parameters: { query?: infer T } }
    ? "read_level" extends keyof NonNullable<T>
      ? [NonNullable<T>] extends [never]
        ? never
        : R
      : never
    : never;
}[ReadRoute];

// The pages show the state of their own server, which needs no quorum. That server has applied every change that it has
// confirmed to this tab. The type makes sure that no route is forgotten.
const LEVELED: Record<LeveledRoute, true> = {
  access: true,
  "access/check": true,
  acl: true,
  changes: true,
  children: true,
  history: true,
  locks: true,
  search: true,
  session: true,
  sessions: true,
  "subtree/export": true,
  "undo/plan": true,
  znode: true,
};

const readTarget = (route: string, parameters: Parameters): string =>
  route + queryString(route in LEVELED ? { read_level: "session", ...parameters } : parameters);

/** All three reject with an ApiError. */
export const get = <R extends ReadRoute>(route: R, parameters: Query<R>): Promise<Answer<R>> =>
  request(readTarget(route, parameters), 15_000).then(JSON.parse);
export const getText = <R extends ReadRoute>(route: R, parameters: Query<R>): Promise<string> =>
  request(readTarget(route, parameters), 60_000);
export const post = <R extends ChangeRoute>(route: R, body: Body<R>): Promise<AnswerOf<Operations<"post">[R]>> =>
  request(route, 60_000, JSON.stringify(body)).then(JSON.parse);

export interface Polled<T> {
  /** The newest answer. It stays while the server is unavailable, and goes when the server refuses the request. */
  data?: T;
  error?: ApiError;
  reload: () => void;
}

/**
 * Reads a route now, after each change of login, and `intervalMs` after each answer while the tab is visible. If it
 * follows the server closely, an answer that is late counts as an error until it comes.
 */
export function usePoll<R extends ReadRoute>(
  route: R,
  parameters: Query<R>,
  intervalMs: number | ((data: Answer<R>) => number),
): Polled<Answer<R>> {
  const target = route + queryString(parameters);
  const [state, setState] = useState<{ target: string; data?: Answer<R>; error?: ApiError }>({ target });
  const [round, setRound] = useState(0);
  const reload = useCallback(() => setRound((count) => count + 1), []);
  const isFollowing = useRef(false);
  const interval = useRef(intervalMs);
  interval.current = intervalMs;
  useEffect(() => {
    let isCurrent = true;
    let timer = 0;
    const noteSilence = (): void => {
      const message = `The server at ${location.host} does not answer. What this page shows may be out of date.`;
      const error = new ApiError(0, "Unreachable", message);
      setState((old) => (old.target === target && old.data && !old.error ? { ...old, error } : old));
    };
    const poll = async (): Promise<void> => {
      let pauseMs = typeof interval.current === "number" ? interval.current : 2000;
      if (isFollowing.current) timer = setTimeout(noteSilence, LATE_MS);
      try {
        const data = await get(route, parameters);
        if (typeof interval.current !== "number") pauseMs = interval.current(data);
        isFollowing.current = pauseMs <= FOLLOWING_MS_MAX;
        if (isCurrent) setState({ target, data });
      } catch (thrown) {
        const error = asApiError(thrown);
        const passes = error.status === 0 || error.status === 429 || error.status >= 500;
        if (isCurrent)
          setState((old) => ({ target, error, data: passes && old.target === target ? old.data : undefined }));
      }
      clearTimeout(timer);
      if (isCurrent && pauseMs !== Infinity) timer = setTimeout(() => document.hidden || poll(), pauseMs);
    };
    const resume = (): void => void (document.hidden || reload());
    void poll();
    addEventListener(LOGIN_CHANGED, reload);
    document.addEventListener("visibilitychange", resume);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
      removeEventListener(LOGIN_CHANGED, reload);
      document.removeEventListener("visibilitychange", resume);
    };
  }, [target, round]);
  return state.target === target ? { data: state.data, error: state.error, reload } : { reload };
}
