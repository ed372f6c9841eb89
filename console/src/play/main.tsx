// The playground (docs/playground.md). The page holds no protocol logic: it draws the traces that the lab computes.

import { type JSX, render } from "preact";
import { useEffect, useMemo, useReducer, useState } from "preact/hooks";
import { Header } from "../common/header";
import { Actions } from "./actions";
import { Caption } from "./caption";
import { Details } from "./details";
import { FIGURES } from "./figures";
import { Player } from "./player";
import type { Run } from "./run";
import { Side } from "./side";
import { Stage } from "./stage";
import { Toolbar } from "./toolbar";
import { fromTourLink, playStep, type Position, type Stop, TourCaption } from "./tour";
import { TOURS } from "./tours";
import { Transport } from "./transport";
import "./play.css";

const FIRST_RUN = { protocol: "raft", scenario: "election" };

function Playground(): JSX.Element {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const [player] = useState(() => new Player(() => redraw(undefined)));
  const [stop, setStop] = useState<Stop>();
  // In the player's queue, so that a step which is still loading cannot bring the tour back.
  const leave = (): void => void player.attempt(async () => {
    setStop(undefined);
    player.setPlace("");
  });
  const go = (position?: Position): void => (position ? void playStep(player, position, setStop) : leave());
  const startTour = (id: string): void => go(fromTourLink(`#tour=${id}`));
  const load = (run: Run): void => {
    leave();
    void player.load(run);
  };
  const open = (file: File): void => {
    leave();
    void player.open(file);
  };
  const followTour = async (fragment: string): Promise<void> => {
    let problem: string;
    try {
      await playStep(player, fromTourLink(fragment), setStop);
      problem = player.error;
    } catch (error) {
      problem = (error as Error).message;
    }
    if (!player.summary) await player.load(FIRST_RUN);
    player.update({ error: problem });
  };
  useEffect(() => {
    const follow = (): void => {
      const fragment = location.hash;
      if (new URLSearchParams(fragment.slice(1)).has("tour")) return void followTour(fragment);
      leave();
      void player.follow(fragment, FIRST_RUN);
    };
    follow();
    addEventListener("hashchange", follow);
    addEventListener("dragover", (event) => event.preventDefault());
    addEventListener("drop", (event) => {
      const file = event.dataTransfer?.files[0];
      if (!file) return;
      event.preventDefault();
      open(file);
    });
  }, []);
  const { trace, run, summary, error } = player;
  // Rendering a select again would close its open list in some browsers.
  const toolbar = useMemo(() => <Toolbar player={player} load={load} open={open} />, [trace, error]);
  const tours = useMemo(() => (
    <select aria-label="Tours" value={stop?.tour.id ?? ""} onChange={({ currentTarget }) => startTour(currentTarget.value)}>
      <option value="" disabled>More tours</option>
      {TOURS.map(({ id, title }) => <option key={id} value={id}>{title}</option>)}
    </select>
  ), [stop?.tour]);
  return (
    <>
      <Header title="playground" assets="assets">{toolbar}</Header>
      <nav class="figures" aria-label="Figures">
        <button class={stop ? undefined : "primary"} onClick={() => startTour("raft")}>Tour of Raft</button>
        {tours}
        {FIGURES.map(({ label, ...figure }) => (
          <button key={label} aria-pressed={run?.protocol === figure.protocol && run.scenario === figure.scenario} onClick={() => load(figure)}>{label}</button>
        ))}
      </nav>
      {error && (
        <div class="notice bad error" role="alert">
          <span>{error}</span>
          <button class="quiet" onClick={() => player.update({ error: "" })}>Dismiss</button>
        </div>
      )}
      <main aria-busy={player.isBusy || !summary}>
        {summary && (
          <>
            <section class="card theatre" aria-label="The run">
              {stop ? <TourCaption player={player} stop={stop} go={go} /> : <Caption player={player} />}
              <Stage player={player} />
              <Details trace={trace} frame={player.cursor.frame} wanted={stop} />
              <Transport player={player} />
            </section>
            {(!stop || stop.isFree || player.selection) && <Actions player={player} />}
            <Side player={player} isTour={!!stop} isGuided={!!stop && !stop.isFree} />
          </>
        )}
      </main>
    </>
  );
}

render(<Playground />, document.body);
