// The playground (docs/playground.md). The page holds no protocol logic: it draws the traces that the binary computes.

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
import { playTourStep, Tour } from "./tour";
import { Transport } from "./transport";
import "./play.css";

function Playground(): JSX.Element {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const [player] = useState(() => new Player(() => redraw(undefined)));
  const [tourStep, setTourStep] = useState<number>();
  const goToTourStep = (index?: number): void => {
    setTourStep(index);
    if (index !== undefined) playTourStep(player, index);
  };
  const load = (run: Run): void => {
    setTourStep(undefined);
    void player.load(run);
  };
  const open = (file: File): void => {
    setTourStep(undefined);
    void player.open(file);
  };
  useEffect(() => {
    const follow = (): void => {
      setTourStep(undefined);
      void player.follow(location.hash, { protocol: "raft", scenario: "election" });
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
  return (
    <>
      <Header title="playground">{toolbar}</Header>
      <nav class="figures" aria-label="Figures">
        <button class="primary" onClick={() => goToTourStep(0)}>Tour of Raft</button>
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
              {tourStep === undefined ? <Caption player={player} /> : <Tour player={player} index={tourStep} go={goToTourStep} />}
              <Stage player={player} />
              <Details trace={trace} frame={player.cursor.frame} />
              <Transport player={player} />
            </section>
            <Actions player={player} />
            <Side player={player} />
          </>
        )}
      </main>
    </>
  );
}

render(<Playground />, document.body);
