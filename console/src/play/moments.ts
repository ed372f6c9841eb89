// The moment at which the user left each of the latest runs. The time that has passed after the last move can decide a
// challenge, but the page's address cannot follow it, because browsers limit how often that may change.

import { recall, remember } from "../common/storage";
import { fromLink, type Moment, toLink } from "./run";

const STORAGE_KEY = "quorate.moments";
const RUNS_MAX = 50;
const TAIL_LENGTH = 400;

/** An address can hold a whole scenario file. Its end has the latest actions, which tell runs apart. */
const keyOf = (address: string): string => `${address.length}${address.slice(-TAIL_LENGTH)}`;
const stored = (): URLSearchParams => new URLSearchParams(recall(STORAGE_KEY));

export function noteMoment(address: string, at: Moment): void {
  const others = [...stored()].filter(([key]) => key !== keyOf(address)).slice(1 - RUNS_MAX);
  remember(STORAGE_KEY, new URLSearchParams([...others, [keyOf(address), toLink({}, at)]]).toString());
}

export const momentOf = (address: string): Moment | undefined => fromLink(stored().get(keyOf(address)) ?? "").at;
