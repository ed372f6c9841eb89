// A run as the server replays it (src/programs/cli/play/run_request.hpp), as a link, and the calls that compute it.

import { ask } from "./backend";
import type { LegendEntry } from "./labels";
import { LINES_MAX, linesOf, Trace } from "./trace";

export const RUN_US_MAX = 600_000_000;
export const SCENARIO_BYTES_MAX = 1 << 20;
export const LINK_LENGTH_MAX = 500_000;
const FILE_CHARACTERS_MAX = 400_000_000;

export interface Moment {
  step: number;
  us: number;
}
export interface Action extends Moment {
  command: string;
}
export interface Run {
  protocol?: string;
  scenario?: string;
  text?: string;
  seed?: string;
  servers?: string;
  variant?: string;
  set?: Record<string, string>;
  actions?: Action[];
  until?: number;
}
export interface Summary {
  title: string;
  seed: string;
  servers: number;
  us: number;
  stopped: string;
  expectations_met: number;
  expectations_failed: string[];
  end?: Moment;
}
/** `commands` counts faults, repairs and requests. */
export interface Extent {
  steps: number;
  commands: number;
  servers: number;
}
/** A failing run, reduced to the scenario `text`, which violates the same invariant. */
export interface Shrunk {
  text: string;
  invariant: string;
  before: Extent;
  after: Extent;
}
export interface Named {
  name: string;
  summary: string;
}
export interface Protocol extends Named {
  legend: LegendEntry[];
  promises: string[];
  limits: string[];
  servers_min: number;
  servers_max: number;
  invariants: Named[];
  liveness: string;
  variants: Named[];
  parameters: (Named & { values: string })[];
  commands: (Named & { arguments: string })[];
  scenarios: (Named & { variant: string; violates: boolean })[];
}

/** Makes a sentence of one of the binary's error messages. */
function sentence(message: string): string {
  return message
    .trim()
    .replace(/^(the|there|a|an|line|servers)\b/, (word) => word.charAt(0).toUpperCase() + word.slice(1))
    .replace(/\.?$/, ".");
}

export async function call(name: string, request?: object): Promise<string> {
  const { status, text } = await ask({ name, body: request ? JSON.stringify(request) : "" });
  if (status !== "ok") throw new Error(sentence(text));
  return text;
}

export async function fetchProtocols(): Promise<Protocol[]> {
  return (JSON.parse(await call("protocols")) as { protocols: Protocol[] }).protocols;
}

export async function fetchTrace(run: Run): Promise<{ trace: Trace; summary: Summary }> {
  const [head = "", ...lines] = (await call("trace", run)).trimEnd().split("\n");
  const trace = new Trace();
  for (const line of lines) trace.add(line);
  return { trace, summary: JSON.parse(head) as Summary };
}

/** Tries seeds, and shrinks the first run that violates an invariant. */
export async function searchViolation(run: Run): Promise<{ seeds: number; shrunk?: Shrunk }> {
  return JSON.parse(await call("search", { ...run, shrink: "found" })) as { seeds: number; shrunk?: Shrunk };
}

export async function fetchShrunk(run: Run): Promise<Shrunk> {
  return (JSON.parse(await call("search", { ...run, shrink: "this" })) as { shrunk: Shrunk }).shrunk;
}

/** Reads a trace file. Of one that is too long or ends within a line, it reads the beginning, and says so in `stopped`. */
export async function readTrace(file: File): Promise<{ trace: Trace; summary: Summary }> {
  const trace = new Trace();
  let [count, characters, stopped, problem] = [0, 0, "", ""];
  for await (const lines of linesOf(file.stream())) {
    for (const line of lines) {
      if (problem) throw new Error(problem);
      count += 1;
      characters += line.length;
      try {
        trace.add(line);
      } catch (error) {
        const isSyntax = error instanceof SyntaxError;
        problem = `Line ${count} of ${file.name} cannot be read: ${isSyntax ? "it is not JSON" : (error as Error).message}.`;
        if (!isSyntax || count === 1) throw new Error(problem, { cause: error });
        stopped = "The file ends in the middle of a line."; // Unless another line follows.
      }
    }
    if (count >= LINES_MAX || characters >= FILE_CHARACTERS_MAX) {
      stopped = `Only the first ${count.toLocaleString("en")} lines of the file are shown.`;
      break;
    }
  }
  const us = trace.frames.at(-1)?.us ?? 0;
  const summary = {
    title: file.name,
    seed: trace.seed,
    servers: trace.nodes.size,
    us,
    stopped,
    expectations_met: 0,
    expectations_failed: [],
  };
  return { trace, summary };
}

const TEXT_KEYS = ["protocol", "scenario", "text", "seed", "servers", "variant"] as const;

/** The fragment of a link, such as `#protocol=raft&do=12_40000_crash+2&at=30_52000`. */
export function toLink(run: Run, at?: Moment): string {
  const query = new URLSearchParams();
  for (const key of TEXT_KEYS) if (run[key]) query.set(key, run[key]);
  for (const [name, value] of Object.entries(run.set ?? {})) query.set(`set.${name}`, value);
  for (const action of run.actions ?? []) query.append("do", `${action.step}_${action.us}_${action.command}`);
  if (at) query.set("at", `${at.step}_${at.us}`);
  return `#${query}`;
}

export function fromLink(fragment: string): { run: Run; at?: Moment } {
  const query = new URLSearchParams(fragment.slice(1));
  const parse = (value: string): Action => {
    const match = /^(\d{1,9})_(\d{1,9})(?:_(.*))?$/.exec(value);
    if (!match) throw new Error("The link is damaged: it has a step or a time that is not a number.");
    return { step: Number(match[1]), us: Number(match[2]), command: match[3] ?? "" };
  };
  const run: Run = { actions: query.getAll("do").map(parse) };
  for (const key of TEXT_KEYS) run[key] = query.get(key) ?? undefined;
  run.set = Object.fromEntries(
    [...query].filter(([key]) => key.startsWith("set.")).map(([key, value]) => [key.slice(4), value]),
  );
  const at = query.get("at");
  return { run, at: at === null ? undefined : parse(at) };
}
