// A tour's caption, its menu of chapters and its buttons. Each step plays a chapter's scenario from one caption to the next,
// and stops there. The page's address names the step, so that a reload or a bookmark returns to it.

import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { outcomeOf } from "./caption";
import type { Player } from "./player";
import { type Action, fromLink } from "./run";
import { type Chapter, type Tour, TOURS } from "./tours";

/** Both count from 0. A `step` beyond the chapter's last means the last. */
export interface Position { tour: Tour; chapter: number; step: number }
/** A step that has been loaded, and plays from frame `from` to frame `to`. Its caption stays if the user changes the run. */
export interface Stop extends Position, Chapter { steps: number; words: string; from: number; to: number }
/** `actions` are what the user did at this step. A link that has them, or names a step, opens without playing. */
export interface Visit extends Position { actions?: Action[]; isResumed?: boolean }

/** Reads a fragment such as `#tour=raft&chapter=2&step=3`, which counts from 1. Throws an Error if there is no such place. */
export function fromTourLink(fragment: string): Visit {
  const query = new URLSearchParams(fragment.slice(1));
  const tour = TOURS.find((one) => one.id === query.get("tour"));
  if (!tour) throw new Error(`There is no tour '${query.get("tour")}'. The tours are: ${TOURS.map((one) => one.id).join(", ")}.`);
  const [chapter = 0, step = 0] = ["chapter", "step"].map((key) => {
    const number = query.get(key) ?? "1";
    if (!/^[1-9]\d{0,8}$/.test(number)) throw new Error(`The link is damaged: its ${key} is not a number from 1 up.`);
    return Number(number) - 1;
  });
  if (chapter >= tour.chapters.length) throw new Error(`The tour "${tour.title}" has no chapter ${chapter + 1}. Its last is ${tour.chapters.length}.`);
  return { tour, chapter, step, actions: fromLink(fragment).run.actions, isResumed: query.has("step") };
}

export function playStep(player: Player, { actions = [], isResumed, ...position }: Visit, onLoaded: (stop: Stop) => void): Promise<void> {
  const chapter = position.tour.chapters[position.chapter] as Chapter;
  return player.load({ protocol: chapter.protocol, scenario: chapter.scenario, actions }, (trace) => {
    const steps = trace.narration.length;
    const step = Math.min(position.step, steps - 1);
    const caption = trace.narration[step];
    const [from, to] = [trace.narration[step - 1]?.frame ?? 0, caption?.frame ?? 0];
    player.setPlace(`tour=${position.tour.id}&chapter=${position.chapter + 1}&step=${step + 1}`);
    onLoaded({ ...position, ...chapter, step, steps, words: caption?.words ?? "", from, to });
    const action = actions.at(-1);
    if (action) return { from: trace.find(action.step + 1, action.us) };
    return isResumed ? { from: trace.at(to) } : { from: trace.at(from), to: trace.at(to), passesViolations: true };
  });
}

interface Props { player: Player; stop: Stop; go: (position?: Position) => void }

function titleOf(player: Player, { protocol, scenario }: Chapter): string {
  const title = player.protocols.find((one) => one.name === protocol)?.scenarios.find((one) => one.name === scenario)?.summary ?? scenario;
  return title.replace(/^Tour: (.)(.*)\.$/, (_, first: string, rest: string) => first.toUpperCase() + rest);
}

function Chapters({ player, stop: { tour, chapter }, go }: Props): JSX.Element {
  // Rendering a select again would close its open list in some browsers.
  return useMemo(() => (
    <select aria-label="Chapter" value={chapter} onChange={({ currentTarget }) => go({ tour, chapter: Number(currentTarget.value), step: 0 })}>
      {tour.chapters.map((one, index) => <option key={index} value={index}>{index + 1} of {tour.chapters.length}: {titleOf(player, one)}</option>)}
    </select>
  ), [tour, chapter]);
}

export function TourCaption({ player, stop, go }: Props): JSX.Element {
  const { tour, chapter, step, steps } = stop;
  const outcome = outcomeOf(player);
  const isChapterOver = step === steps - 1;
  const isLast = isChapterOver && chapter === tour.chapters.length - 1;
  const previous = step > 0 ? { tour, chapter, step: step - 1 } : { tour, chapter: chapter - 1, step: Infinity };
  const next = isChapterOver ? { tour, chapter: chapter + 1, step: 0 } : { tour, chapter, step: step + 1 };
  const isChanged = !!player.run?.actions?.length;
  const isElsewhere = !stop.isFree && (isChanged || player.cursor.frame < stop.from || player.cursor.frame > stop.to);
  return (
    <div class="caption tour" role="region" aria-label="Tour">
      <div class="row">
        <h1>
          <Chapters player={player} stop={stop} go={go} />
          <span class="dots" role="img" aria-label={`Step ${step + 1} of ${steps}`}>{Array.from({ length: steps }, (_, index) => <i key={index} class={index <= step ? "done" : ""} />)}</span>
        </h1>
        <button class="quiet" onClick={() => go()}>Leave</button>
        <button disabled={chapter + step === 0} onClick={() => go(previous)}>Back</button>
        <button onClick={() => go({ tour, chapter, step })}>Replay</button>
        <button class="primary" onClick={() => go(isLast ? undefined : next)}><span key={isLast}>{isLast ? "Finish" : "Next"}</span></button>
      </div>
      {/* A browser's translation replaces the text node, so each step needs an element of its own. */}
      <p aria-live="polite"><span key={stop.words}>{stop.words}</span></p>
      {isElsewhere && <p role="status" class="outcome warn">The picture has left this step. Replay returns to it.</p>}
      {outcome?.tone === "bad" && isChanged && <p key={outcome.words} role="status" class="outcome bad">{outcome.words}</p>}
    </div>
  );
}
