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
import { playStep, type Position, type Stop, TourCaption } from "./tour";
import { TOURS } from "./tours";
import { Transport } from "./transport";
import "./play.css";

function Playground(): JSX.Element {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const [player] = useState(() => new Player(() => redraw(undefined)));
  const [stop, setStop] = useState<Stop>();
  const go = (position?: Position): void => (position ? playStep(player, position, setStop) : setStop(undefined));
  const startTour = (id: string): void => {
    const tour = TOURS.find((one) => one.id === id);
    if (tour) go({ tour, chapter: 0, step: 0 });
    else player.update({ error: `There is no tour '${id}'. The tours are: ${TOURS.map((one) => one.id).join(", ")}.` });
  };
  const load = (run: Run): void => {
    setStop(undefined);
    void player.load(run);
  };
  const open = (file: File): void => {
    setStop(undefined);
    void player.open(file);
  };
  useEffect(() => {
    const follow = (): void => {
      const tour = new URLSearchParams(location.hash.slice(1)).get("tour");
      setStop(undefined);
      void player.follow(tour === null ? location.hash : "", { protocol: "raft", scenario: "election" }).then(() => tour !== null && startTour(tour));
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
    <select aria-label="Tours" value="" onChange={({ currentTarget }) => { startTour(currentTarget.value); currentTarget.value = ""; }}>
      <option value="" disabled>More tours</option>
      {TOURS.map(({ id, title }) => <option key={id} value={id}>Tour of {title}</option>)}
    </select>
  ), []);
  return (
    <>
      <Header title="playground" assets="assets">{toolbar}</Header>
      <nav class="figures" aria-label="Figures">
        <button class="primary" onClick={() => startTour("raft")}>Tour of Raft</button>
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
            <Side player={player} isTour={!!stop} />
          </>
        )}
      </main>
    </>
  );
}

render(<Playground />, document.body);
