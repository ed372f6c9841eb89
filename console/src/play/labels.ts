// What a message is called on the stage and in the sequence diagram. Its tooltip has all of its fields.

import { shownValue } from "./names";
import { type Line, shortened, text } from "./words";

const VALUE_LENGTH_MAX = 12;

/** `label` is the paper's name for this type of message. It is empty if pictures show the type. */
export interface LegendEntry {
  type: string;
  label: string;
  summary: string;
}

/** The fields that follow a message's type, where it has them. */
const TELLING = new Map([
  ["raft", ["term", "index"]],
  ["zab", ["leader", "zxid", "value"]],
  ["zookeeper", ["path", "token", "counter"]],
  ["redlock", ["token", "counter"]],
  ["tcc", ["order"]],
  ["reliable-message", ["number"]],
  ["primary-backup", ["epoch"]],
]);
const USUAL = ["ballot", "transaction", "term", "event", "value"];

/** In the notation of the nodes' own labels: "accept 1.1:x" asks to accept the value x in ballot 1.1. */
function paxosLabel(type: string, fields: Line): string {
  const proposal = [text(fields.ballot), shortened(text(fields.value), VALUE_LENGTH_MAX)].filter(Boolean).join(":");
  const instance = Number(fields.instance) > 1 ? `#${text(fields.instance)}` : "";
  const reported = shortened(text(fields.accepted ?? fields.votes), 2 * VALUE_LENGTH_MAX);
  const remark =
    type === "promise" ? `(${reported || "none"})` : type === "refusal" ? `< ${text(fields.promised)}` : "";
  return [type, instance, proposal, remark].filter(Boolean).join(" ");
}

/** The stage has less room, so it shows only the type, except for Paxos, whose ballots and values are the whole story. */
export function shortLabelOf(
  protocol: string,
  { type, label, isRefusal }: { type: string; label: string; isRefusal: boolean },
): string {
  if (isRefusal && type.endsWith("-reply")) return "refused";
  return /paxos/.test(protocol) ? label.replace(/ \(none\)$| <.*/, "") : type;
}

/** Replaces the type with which a label begins by the paper's name for it. */
export function withPaperName(label: string, legend: LegendEntry[] = []): string {
  return label.replace(/^\S+/, (type) => legend.find((entry) => entry.type === type)?.label || type);
}

export function labelOf(protocol: string, type: string, fields: Line): string {
  if (/paxos/.test(protocol)) return paxosLabel(type, fields);
  // RedLock has no tokens, and sends 0 in their place.
  const keys = (TELLING.get(protocol) ?? USUAL).filter(
    (key) => text(fields[key]) && !(key === "token" && fields.token === 0),
  );
  return [
    type,
    ...keys.slice(0, 2).map((key) => `${key}=${shortened(shownValue(key, text(fields[key])), VALUE_LENGTH_MAX)}`),
  ].join(" ");
}
