// A tour's caption and its buttons. Each step plays a chapter's scenario from one caption to the next, and stops there.

import type { JSX } from "preact";
import { outcomeOf } from "./caption";
import type { Player } from "./player";
import type { Chapter, Tour } from "./tours";

/** A `step` of -1 is the chapter's last. */
export interface Position { tour: Tour; chapter: number; step: number }
/** A step that has been loaded. Its caption stays if the user changes the run. */
export interface Stop extends Position, Chapter { steps: number; words: string }

export function playStep(player: Player, position: Position, onLoaded: (stop: Stop) => void): void {
  const chapter = position.tour.chapters[position.chapter] as Chapter;
  void player.load({ protocol: chapter.protocol, scenario: chapter.scenario }, (trace) => {
    const steps = trace.narration.length;
    const step = position.step < 0 ? steps - 1 : position.step;
    const caption = trace.narration[step];
    onLoaded({ ...position, ...chapter, step, steps, words: caption?.words ?? "" });
    return { from: trace.at(trace.narration[step - 1]?.frame ?? 0), to: trace.at(caption?.frame ?? 0), passesViolations: true };
  });
}

export function TourCaption({ player, stop, go }: { player: Player; stop: Stop; go: (position?: Position) => void }): JSX.Element {
  const { tour, chapter, step, steps } = stop;
  const outcome = outcomeOf(player);
  const isChapterOver = step === steps - 1;
  const isLast = isChapterOver && chapter === tour.chapters.length - 1;
  const previous = step > 0 ? { tour, chapter, step: step - 1 } : { tour, chapter: chapter - 1, step: -1 };
  const next = isChapterOver ? { tour, chapter: chapter + 1, step: 0 } : { tour, chapter, step: step + 1 };
  return (
    <div class="caption tour" role="region" aria-label="Tour">
      <div class="row">
        <h1>
          <span class="muted">{chapter + 1} of {tour.chapters.length}</span> {player.summary?.title.replace(/^Tour: (.)(.*)\.$/, (_, first: string, rest: string) => first.toUpperCase() + rest)}
          <span class="dots" role="img" aria-label={`Step ${step + 1} of ${steps}`}>{Array.from({ length: steps }, (_, index) => <i key={index} class={index <= step ? "done" : ""} />)}</span>
        </h1>
        <button class="quiet" onClick={() => go()}>Leave</button>
        <button disabled={chapter + step === 0} onClick={() => go(previous)}>Back</button>
        <button onClick={() => go({ tour, chapter, step })}>Replay</button>
        <button class="primary" onClick={() => go(isLast ? undefined : next)}>{isLast ? "Finish" : "Next"}</button>
      </div>
      <p aria-live="polite">{stop.words}</p>
      {outcome?.tone === "bad" && !!player.run?.actions?.length && <p role="status" class="outcome bad">{outcome.words}</p>}
    </div>
  );
}
