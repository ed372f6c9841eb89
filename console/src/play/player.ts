// The state of the page: the run, its trace, the moment that is shown, and the playback. Whatever needs the server or a
// file waits its turn in one queue, and playback rests meanwhile, so an action always applies to the moment on the screen.

import { advance } from "./pacing";
import * as api from "./run";
import type { Moment, Protocol, Run, Shrunk, Summary } from "./run";
import { type Cursor, isBefore, Trace } from "./trace";
import { plural } from "./words";

const AHEAD_US = 2_000_000;

export type Selection = { node: number } | { link: [number, number] } | { message: number };
/** Where a run opens: `from` is shown first, and playback stops at `to`, and before that at a violation unless `passesViolations`. */
export type Opening = (trace: Trace, end: Cursor) => { from: Cursor; to?: Cursor; passesViolations?: boolean };
/** What a challenge lets the user do: the commands with these usages, such as "crash NODES", once its opening has ended. */
export interface Rules {
  firstStep: number;
  usages: string[];
}

/** A run at one of its moments. */
export interface Bookmark {
  run: Run;
  at: Moment;
}

const atViolation: Opening = (trace) => ({ from: trace.at(trace.violations[0]?.frame ?? 0) });
const verbOf = (command: string): string => command.split(/\s/)[0] ?? "";

/** The microseconds of a command such as `run 50ms`, which changes nothing in a run and only moves through it. */
function waitOf(command: string): number | undefined {
  const [, amount, unit] = /^run\s+(\d+(?:\.\d+)?)(us|ms|s)$/.exec(command) ?? [];
  if (!unit && /^(run|step|settle)$/.test(verbOf(command)))
    throw new Error(
      "Here, time passes with Play, or with run and a duration that has a unit, such as run 50ms or run 1s.",
    );
  return unit ? Math.round(Number(amount) * (unit === "s" ? 1_000_000 : unit === "ms" ? 1000 : 1)) : undefined;
}

export const prefersStillness = (): boolean => matchMedia("(prefers-reduced-motion: reduce)").matches;

export class Player {
  protocols: Protocol[] = [];
  /** Absent while a trace file is shown, which cannot be changed. */
  run?: Run;
  trace = new Trace();
  summary?: Summary;
  cursor: Cursor = { frame: 0, us: 0 };
  selection?: Selection;
  isPlaying = false;
  speed = 1;
  error = "";
  /** The error is about an action, and belongs next to the actions. */
  isActionRefused = false;
  rules?: Rules;
  /** The learner's own run, while the picture shows the one that the lab has graded. */
  moves?: Bookmark;
  /** Present while the run is the unchanged result of shrinking. */
  shrunk?: Shrunk;
  /** The link to the run. The browser's address has already changed by the time that the page hears of another link. */
  address = "";
  private stopAt?: Cursor;
  private passesViolations = false;
  private dwell = 0;
  private pending = 0;
  private queue = Promise.resolve();
  private animation = 0;
  private place?: string;

  constructor(private readonly onChange: () => void) {}

  get protocol(): Protocol | undefined {
    return this.protocols.find((one) => one.name === this.trace.protocol);
  }
  get isBusy(): boolean {
    return this.pending > 0;
  }
  /** The last moment that has been computed. */
  get last(): Cursor {
    return { frame: this.trace.frames.length - 1, us: this.summary?.us ?? 0 };
  }
  /** Where the scenario ends, if there is one and the user has not interfered. */
  get end(): Cursor | undefined {
    const end = this.summary?.end;
    return end && end.step + end.us > 0 && !this.run?.actions?.length ? this.trace.find(end.step, end.us) : undefined;
  }
  get moment(): Moment {
    return { step: this.trace.frames[this.cursor.frame]?.step ?? 0, us: Math.floor(this.cursor.us) };
  }
  get bookmark(): Bookmark {
    return { run: this.run ?? {}, at: this.moment };
  }
  get isAtLast(): boolean {
    return !isBefore(this.cursor, this.last);
  }
  /** Nothing follows the present moment. */
  get isOver(): boolean {
    return this.isAtLast && (!this.run || !!this.summary?.stopped);
  }
  get isInOpening(): boolean {
    return this.moment.step < (this.rules?.firstStep ?? 0);
  }

  /** It spares the user a move that cannot count. The lab enforces a challenge's rules when it grades. */
  allows(command: string): boolean {
    return !!this.run && !this.moves && (this.rules?.usages.some((usage) => verbOf(usage) === verbOf(command)) ?? true);
  }

  update(change: Partial<Pick<Player, "selection" | "speed" | "error">>): void {
    Object.assign(this, change);
    this.onChange();
  }

  /** A place, such as a tour's step, stands in the page's address for the run that it names. The sandbox has none. */
  setPlace(place: string | undefined, rules?: Rules): void {
    this.place = place;
    this.rules = rules;
    this.writeAddress();
  }

  /** Goes to a place that shows no run. */
  close(place: string): void {
    this.run = undefined;
    this.isPlaying = false;
    this.setPlace(place);
  }

  /** Runs a task after the earlier ones, and shows its error. The methods that are declared `async` belong in such a task. */
  attempt(task: () => Promise<void>, isAction = false): Promise<void> {
    this.pending += 1;
    this.update({ error: "" });
    this.queue = this.queue
      .then(task)
      .catch((error: unknown) => {
        this.error = error instanceof Error ? error.message : String(error);
        this.isActionRefused = isAction;
        this.isPlaying = false;
      })
      .then(() => {
        this.pending -= 1;
        this.onChange();
      });
    return this.queue;
  }

  async connect(): Promise<void> {
    if (this.protocols.length === 0) this.protocols = await api.fetchProtocols();
  }

  async show(run: Run, opening?: Opening): Promise<void> {
    const action = run.actions?.at(-1);
    const until = Math.min(api.RUN_US_MAX, action ? Math.max(run.until ?? 0, action.us) + AHEAD_US : (run.until ?? 0));
    await this.compute({ ...run, until: until || (run.scenario || run.text ? 0 : AHEAD_US) });
    this.moves = undefined;
    this.begin(opening);
  }

  async showAt({ run, at }: { run: Run; at?: Moment }): Promise<void> {
    await this.show({ ...run, until: at?.us }, at && ((trace) => ({ from: trace.find(at.step, at.us) })));
  }

  /** Opens a trace or a scenario, which differ in their first character. */
  async showFile(file: File): Promise<void> {
    if ((await file.slice(0, 64).text()).trimStart().startsWith("{")) {
      Object.assign(this, await api.readTrace(file), { run: undefined, shrunk: undefined, moves: undefined });
      this.begin();
    } else if (file.size > api.SCENARIO_BYTES_MAX) {
      throw new Error(`${file.name} is not a trace, and a scenario file has at most 1 MiB.`);
    } else {
      await this.show({ text: await file.text() });
    }
  }

  /** The run up to the present moment, as the text of a scenario file. */
  async toScenario(): Promise<string> {
    // A scenario file needs at least one command, so some time must have passed.
    return api.call("save", { ...this.run, until: Math.max(1, this.moment.us) });
  }

  /** Shows the run at this time, or at its end if it stops earlier. */
  async skipTo(us: number): Promise<void> {
    if (us > this.last.us) await this.compute({ ...this.run, until: Math.min(api.RUN_US_MAX, us) });
    this.seek(this.trace.find(Infinity, us));
  }

  /** Runs a scenario command now. What the user did at later moments is forgotten. */
  act(command: string): Promise<void> {
    return this.attempt(async () => {
      if (!this.run) return;
      const waited = waitOf(command);
      if (waited !== undefined) return this.skipTo(this.moment.us + waited);
      if (this.isInOpening) throw new Error("The opening of a challenge cannot be changed. Play it to its end first.");
      if (!this.allows(command)) throw new Error(`This challenge does not allow the command '${verbOf(command)}'.`);
      const [moment, frame] = [this.moment, this.cursor.frame];
      const actions = [
        ...(this.run.actions ?? []).filter((action) => action.step < moment.step),
        { ...moment, command },
      ];
      await this.compute({ ...this.run, actions, until: Math.min(api.RUN_US_MAX, moment.us + AHEAD_US) });
      this.writeAddress();
      this.cursor = this.trace.at(frame + 1);
      this.stopAt = undefined;
      this.dwell = 0;
    }, true);
  }

  /** Loads a run in which the wrong variant violates an invariant: its scenario, or else a shrunk run of the random faults. */
  showViolation(): Promise<void> {
    return this.attempt(async () => {
      const { protocol, variant } = this.trace;
      const scenario = this.protocol?.scenarios.find((one) => one.variant === variant && one.violates);
      if (scenario) return this.showFailure({ protocol, scenario: scenario.name });
      const { seeds, shrunk } = await api.searchViolation({ protocol, scenario: "random", variant });
      if (!shrunk) throw new Error(`Random faults violated no invariant in ${plural(seeds, "run")}.`);
      await this.showFailure({ text: shrunk.text }, shrunk);
    });
  }

  /** Replaces a failing run with a short one that violates the same invariant. */
  shrink(): Promise<void> {
    return this.attempt(async () => {
      const shrunk = await api.fetchShrunk({ ...this.run });
      await this.showFailure({ text: shrunk.text }, shrunk);
    });
  }

  seek(cursor: Cursor): void {
    this.cursor = isBefore(cursor, this.last) ? cursor : this.last;
    this.dwell = 0;
    this.pause();
  }

  step(by: 1 | -1): void {
    const move = (): void => {
      const here = this.trace.at(this.cursor.frame);
      const frame = by < 0 && here.us < this.cursor.us ? here.frame : here.frame + by;
      this.seek(frame > this.last.frame ? this.last : this.trace.at(frame));
    };
    if (by > 0 && this.cursor.frame === this.last.frame && this.run && !this.summary?.stopped) {
      void this.attempt(() => this.extend().then(move));
    } else {
      move();
    }
  }

  toEnd(): void {
    this.seek(this.end && isBefore(this.cursor, this.end) ? this.end : this.last);
  }

  pause(): void {
    this.isPlaying = false;
    this.onChange();
  }

  play(): void {
    if (this.isOver) this.cursor = this.trace.at(0);
    this.isPlaying = true;
    cancelAnimationFrame(this.animation);
    let before: number | undefined;
    const tick = (now: number): void => {
      if (!this.isPlaying) return;
      // A hidden tab gets no ticks, and must not make up for them.
      if (!this.isBusy) this.playFor(Math.min(0.25, (now - (before ?? now)) / 1000));
      before = now;
      this.animation = requestAnimationFrame(tick);
    };
    this.animation = requestAnimationFrame(tick);
    this.onChange();
  }

  private playFor(seconds: number): void {
    const violations = this.passesViolations && this.stopAt ? [] : this.trace.violations;
    const stops = [this.stopAt, this.end, ...violations.map((violation) => this.trace.at(violation.frame))];
    const ahead = stops.filter((stop): stop is Cursor => !!stop && isBefore(this.cursor, stop));
    const limit = ahead.reduce((first, stop) => (isBefore(stop, first) ? stop : first), this.last);
    Object.assign(this, advance(this.trace, this.cursor, this.dwell, seconds * this.speed, limit));
    if (!isBefore(this.cursor, limit)) {
      if (ahead.length > 0 || this.isOver) this.isPlaying = false;
      else void this.attempt(() => this.extend());
    }
    this.onChange();
  }

  private extend(): Promise<void> {
    const { us } = this.last;
    return this.compute({ ...this.run, until: Math.min(api.RUN_US_MAX, us + Math.max(AHEAD_US, us >> 1)) });
  }

  private async compute(run: Run): Promise<void> {
    Object.assign(this, await api.fetchTrace(run), { run, shrunk: undefined });
  }

  private async showFailure(run: Run, shrunk?: Shrunk): Promise<void> {
    await this.show(run, atViolation);
    this.shrunk = shrunk;
    this.writeAddress("pushState"); // The browser's Back returns to the run before it.
  }

  private writeAddress(method: "replaceState" | "pushState" = "replaceState"): void {
    const actions = api.toLink({ actions: this.run?.actions }).slice(1);
    const link = this.place === undefined ? api.toLink(this.run ?? {}) : `#${this.place}${actions && `&${actions}`}`;
    this.address = link;
    history[method](null, "", link === "#" || link.length > api.LINK_LENGTH_MAX ? location.pathname : link);
  }

  private begin(opening?: Opening): void {
    const {
      from,
      to,
      passesViolations = false,
    } = opening?.(this.trace, this.end ?? this.last) ?? ({ from: this.trace.at(0) } as ReturnType<Opening>);
    this.selection = undefined;
    this.stopAt = to;
    this.passesViolations = passesViolations;
    this.seek(to && prefersStillness() ? to : from);
    if ((to ? isBefore(from, to) : !opening) && !prefersStillness()) this.play();
  }
}
