// The playground (docs/lab/playground.md). The page holds no protocol logic: it draws the traces that the lab computes.

import { type JSX, render } from "preact";
import { useLayoutEffect, useReducer, useState } from "preact/hooks";
import { Header } from "../common/header";
import { ChallengeList } from "./challenges/list";
import { ChallengePage } from "./challenges/page";
import { courseUrl } from "./course";
import { ErrorNotice } from "./error";
import { Player } from "./player";
import { type Page, Router } from "./router";
import { Sandbox, SandboxMenus } from "./sandbox";
import { Start } from "./start";
import { TourEnd, TourList, TourStep } from "./tour";
import "./play.css";
import "./stage.css";
import "./panes.css";
import "./controls.css";
import "./widths.css";
import "./pages.css";

const SECTIONS: { label: string; link: string; pages: Page["name"][] }[] = [
  { label: "Tours", link: "#tours", pages: ["tours", "tour", "tour-end"] },
  { label: "Challenges", link: "#challenges", pages: ["challenges", "challenge"] },
  { label: "Sandbox", link: "#sandbox", pages: ["sandbox"] },
];

function Sections({ page }: { page: Page }): JSX.Element {
  return (
    <nav class="sections" aria-label="Sections">
      <a href={courseUrl}>Course</a>
      {page.name !== "start" &&
        SECTIONS.map(({ label, link, pages }) => (
          <a key={link} href={link} aria-current={pages.includes(page.name)}>
            {label}
          </a>
        ))}
    </nav>
  );
}

function Content({ router }: { router: Router }): JSX.Element {
  const { page, player, challenges } = router;
  switch (page.name) {
    case "loading":
      return <p class="lead">{player.isBusy && "Loading the lab…"}</p>;
    case "start":
      return <Start player={player} />;
    case "tours":
      return <TourList player={player} />;
    case "tour":
      return <TourStep router={router} stop={page.stop} />;
    case "tour-end":
      return <TourEnd router={router} tour={page.tour} />;
    case "challenges":
      return <ChallengeList challenges={challenges} />;
    case "challenge":
      return (
        <ChallengePage
          key={page.challenge.name}
          player={player}
          challenge={page.challenge}
          next={challenges[challenges.indexOf(page.challenge) + 1]}
        />
      );
    case "sandbox":
      return <Sandbox router={router} />;
  }
}

function Playground(): JSX.Element {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const [router] = useState(() => new Router(new Player(() => redraw(undefined))));
  useLayoutEffect(() => {
    const [navigation] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
    router.follow(location.hash, navigation?.type === "reload");
    addEventListener("pagehide", () => router.noteMoment());
    // A run that was being computed may have rewritten the address since the link was followed.
    addEventListener("hashchange", (event) => router.follow(new URL(event.newURL).hash));
    addEventListener("dragover", (event) => event.preventDefault());
    addEventListener("drop", (event) => {
      const file = event.dataTransfer?.files[0];
      if (!file) return;
      event.preventDefault();
      router.open(file);
    });
  }, []);
  const { page, player } = router;
  const isOpening = page.name === "tour" && page.stop.chapter === 0 && page.stop.step === 0;
  return (
    <div class={`page on-${page.name} ${isOpening ? "opening" : ""}`}>
      <Header title="playground" assets="assets">
        <Sections page={page} />
      </Header>
      {page.name === "sandbox" && <SandboxMenus router={router} />}
      {player.error && !player.isActionRefused && <ErrorNotice player={player} />}
      <main aria-busy={player.isBusy}>
        <Content router={router} />
      </main>
    </div>
  );
}

render(<Playground />, document.body);
