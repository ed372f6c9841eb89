// The state of the page: the run, its trace, the moment that is shown, and the playback. Whatever needs the server or a
// file waits its turn in one queue, and playback rests meanwhile, so an action always applies to the moment on the screen.

import { advance } from "./pacing";
import * as api from "./run";
import type { Moment, Protocol, Run, Summary } from "./run";
import { type Cursor, isBefore, Trace } from "./trace";
import { plural } from "./words";

const AHEAD_US = 2_000_000;

export type Selection = { node: number } | { link: [number, number] } | { message: number };
/** Where a run opens: `from` is shown first, and playback stops at `to`, and before that at a violation unless `passesViolations`. */
export type Opening = (trace: Trace, end: Cursor) => { from: Cursor; to?: Cursor; passesViolations?: boolean };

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
  private stopAt?: Cursor;
  private passesViolations = false;
  private dwell = 0;
  private pending = 0;
  private queue = Promise.resolve();
  private animation = 0;
  private place = "";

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
  get isAtLast(): boolean {
    return !isBefore(this.cursor, this.last);
  }
  /** Nothing follows the present moment. */
  get isOver(): boolean {
    return this.isAtLast && (!this.run || !!this.summary?.stopped);
  }

  update(change: Partial<Pick<Player, "selection" | "speed" | "error">>): void {
    Object.assign(this, change);
    this.onChange();
  }

  /** A tour's place, which stands in the page's address for the run that it names. It is empty outside a tour. */
  setPlace(place: string): void {
    if (place === this.place) return;
    this.place = place;
    this.writeAddress();
  }

  /** Runs a task after the earlier ones, and shows its error. */
  attempt(task: () => Promise<void>): Promise<void> {
    this.pending += 1;
    this.update({ error: "" });
    this.queue = this.queue
      .then(task)
      .catch((error: unknown) => {
        this.error = error instanceof Error ? error.message : String(error);
        this.isPlaying = false;
      })
      .then(() => {
        this.pending -= 1;
        this.onChange();
      });
    return this.queue;
  }

  /** Shows the run that a link's fragment describes, or `otherwise` if it is empty or wrong. */
  follow(fragment: string, otherwise: Run): Promise<void> {
    return this.attempt(async () => {
      if (fragment.length <= 1) return this.show(otherwise);
      try {
        const { run, at } = api.fromLink(fragment);
        await this.show({ ...run, until: at?.us }, at && ((trace) => ({ from: trace.find(at.step, at.us) })));
      } catch (error) {
        if (!this.summary) await this.show(otherwise);
        throw error;
      }
    });
  }

  load(run: Run, opening?: Opening): Promise<void> {
    return this.attempt(() => this.show(run, opening));
  }

  /** Opens a trace or a scenario, which differ in their first character. */
  open(file: File): Promise<void> {
    return this.attempt(async () => {
      if ((await file.slice(0, 64).text()).trimStart().startsWith("{")) {
        Object.assign(this, await api.readTrace(file), { run: undefined });
        history.replaceState(null, "", location.pathname);
        this.begin();
      } else if (file.size > api.SCENARIO_BYTES_MAX) {
        throw new Error(`${file.name} is not a trace, and a scenario file has at most 1 MiB.`);
      } else {
        await this.show({ text: await file.text() });
      }
    });
  }

  /** Runs a scenario command now. What the user did at later moments is forgotten. */
  act(command: string): Promise<void> {
    return this.attempt(async () => {
      if (!this.run) return;
      const [moment, frame] = [this.moment, this.cursor.frame];
      const actions = [...(this.run.actions ?? []).filter((action) => action.step < moment.step), { ...moment, command }];
      await this.compute({ ...this.run, actions, until: Math.min(api.RUN_US_MAX, moment.us + AHEAD_US) });
      this.cursor = this.trace.at(frame + 1);
      this.stopAt = undefined;
      this.dwell = 0;
    });
  }

  /** Loads a run in which the wrong variant violates an invariant: its scenario, or else a seed of the random faults. */
  showViolation(): Promise<void> {
    return this.attempt(async () => {
      const { protocol, variant } = this.trace;
      const scenario = this.protocol?.scenarios.find((one) => one.variant === variant && one.violates);
      let run: Run = { protocol, scenario: scenario?.name };
      if (!scenario) {
        run = { protocol, scenario: "random", variant };
        const { seed, seeds } = await api.searchViolation(run);
        if (!seed) throw new Error(`Random faults violated no invariant in ${plural(seeds, "run")}.`);
        run.seed = seed;
      }
      await this.show(run, (trace) => ({ from: trace.at(trace.violations[0]?.frame ?? 0) }));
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
    Object.assign(this, await api.fetchTrace(run), { run });
    this.writeAddress();
  }

  private writeAddress(): void {
    if (!this.run) return;
    const actions = api.toLink({ actions: this.run.actions }).slice(1);
    const link = this.place ? `#${this.place}${actions && `&${actions}`}` : api.toLink(this.run);
    history.replaceState(null, "", link.length > api.LINK_LENGTH_MAX ? location.pathname : link);
  }

  private async show(run: Run, opening?: Opening): Promise<void> {
    if (this.protocols.length === 0) this.protocols = await api.fetchProtocols();
    const action = run.actions?.at(-1);
    const until = Math.min(api.RUN_US_MAX, action ? Math.max(run.until ?? 0, action.us) + AHEAD_US : (run.until ?? 0));
    await this.compute({ ...run, until: until || (run.scenario || run.text ? 0 : AHEAD_US) });
    this.begin(opening);
  }

  private begin(opening?: Opening): void {
    const { from, to, passesViolations = false } = opening?.(this.trace, this.end ?? this.last) ?? ({ from: this.trace.at(0) } as ReturnType<Opening>);
    this.selection = undefined;
    this.stopAt = to;
    this.passesViolations = passesViolations;
    this.seek(to && prefersStillness() ? to : from);
    if ((to ? isBefore(from, to) : !opening) && !prefersStillness()) this.play();
  }
}
