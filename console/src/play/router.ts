// Which page is shown, and the links that lead to each (docs/lab/playground.md).

import { type Challenge, fetchChallenges, openChallenge } from "./challenges/challenge";
import { momentOf, noteMoment } from "./moments";
import type { Bookmark, Player } from "./player";
import { fromLink, type Run, toLink } from "./run";
import { fromTourLink, neighbourOf, openStep, type Position, type Stop } from "./steps";
import type { Tour } from "./tours";

const FIRST_RUN = { protocol: "raft", scenario: "election" };
/** The first page plays an election and one write: this scenario, up to the caption at which the client has its answer. */
const COVER = { run: { protocol: "raft", scenario: "tour-replication" }, caption: 3 };

export type Page =
  | { name: "loading" | "start" | "tours" | "sandbox" }
  | { name: "tour"; stop: Stop }
  | { name: "tour-end"; tour: Tour }
  | { name: "challenges" }
  | { name: "challenge"; challenge: Challenge };

/** Changes the page. Every change waits in the player's queue, so a page that loads slowly cannot replace one that was chosen later. */
export class Router {
  page: Page = { name: location.hash ? "loading" : "start" };
  challenges: Challenge[] = [];
  /** The latest run with the user's own actions that was left in the sandbox. */
  replaced?: Bookmark;

  constructor(readonly player: Player) {}

  /** A wrong link gets an error. The present page stays, and if there is none, the list that the link belongs to opens. */
  follow(fragment: string, isReload = false): void {
    const query = new URLSearchParams(fragment.slice(1));
    this.change(async () => {
      try {
        const page = await this.pageOf(fragment);
        const { run } = this.player;
        const at = (isReload || query.has("do")) && !query.has("at") && momentOf(fragment);
        if (run && at) await this.player.showAt({ run, at });
        scrollTo(0, 0);
        return page;
      } catch (error) {
        if (this.page.name === "loading")
          this.page = await this.pageOf(
            query.has("tour") ? "#tours" : query.has("challenge") ? "#challenges" : "#sandbox",
          );
        throw error;
      }
    });
  }

  go(position: Position): void {
    this.change(() => this.stepPage(position));
  }

  /** Moves through a tour. It counts from the step that is shown when its turn comes, so no quick key press is lost. */
  turn(by: 1 | -1): void {
    this.change(async () => {
      const { page } = this;
      if (page.name === "tour-end" && by < 0)
        return this.stepPage({ tour: page.tour, chapter: page.tour.chapters.length - 1, step: Infinity });
      if (page.name !== "tour") return page;
      const position = neighbourOf(page.stop, by);
      if (position) return this.stepPage(position);
      return by > 0 ? this.pageOf(`#tour=${page.stop.tour.id}&end`) : page;
    });
  }

  /** Takes the run on the screen to the sandbox. */
  leave(): void {
    this.change(async () => this.sandbox());
  }

  load(run: Run): void {
    this.replaceRun(() => this.player.show(run));
  }

  open(file: File): void {
    this.replaceRun(() => this.player.showFile(file));
  }

  reopen(bookmark: Bookmark): void {
    this.replaceRun(() => this.player.showAt(bookmark));
  }

  /** Call it before the page is left. */
  noteMoment(): void {
    const { page, player } = this;
    if (player.run && (page.name === "sandbox" || page.name === "challenge"))
      noteMoment(player.address, (player.moves ?? player.bookmark).at);
  }

  /** A run that the user has changed stays in the browser's history. */
  private replaceRun(show: () => Promise<void>): void {
    this.change(async () => {
      const own = this.ownRun();
      await show();
      if (own) {
        history.replaceState(null, "", toLink(own.run, own.at));
        history.pushState(null, "");
      }
      return this.sandbox();
    });
  }

  /** The run in the sandbox, if the user has changed it. */
  private ownRun(): Bookmark | undefined {
    return this.page.name === "sandbox" && this.player.run?.actions?.length ? this.player.bookmark : undefined;
  }

  /** Every change of the page goes through here, so that none loses the user's run or its moment. */
  private change(next: () => Promise<Page>): void {
    void this.player.attempt(async () => {
      this.noteMoment();
      const left = this.ownRun() ?? this.replaced;
      this.page = await next();
      this.replaced = left && toLink(left.run) === toLink(this.player.run ?? {}) ? undefined : left;
    });
  }

  private sandbox(): Page {
    this.player.setPlace(undefined);
    return { name: "sandbox" };
  }

  private async stepPage(position: Position): Promise<Page> {
    return { name: "tour", stop: await openStep(this.player, position) };
  }

  private async pageOf(fragment: string): Promise<Page> {
    const { player } = this;
    const query = new URLSearchParams(fragment.slice(1));
    await player.connect();
    if (fragment.length <= 1) {
      await player.show(COVER.run, (trace) => ({
        from: trace.at(0),
        to: trace.at(trace.narration[COVER.caption]?.frame ?? 0),
      }));
      player.setPlace("");
      return { name: "start" };
    }
    if (query.has("tours")) {
      player.close("tours");
      return { name: "tours" };
    }
    if (query.has("tour")) {
      const visit = fromTourLink(fragment);
      if (!query.has("end")) return this.stepPage(visit);
      player.close(`tour=${visit.tour.id}&end`);
      return { name: "tour-end", tour: visit.tour };
    }
    if (query.has("challenges") || query.has("challenge")) return this.challengePage(query.get("challenge"), fragment);
    await (query.has("sandbox") ? player.show(FIRST_RUN) : player.showAt(fromLink(fragment)));
    return this.sandbox();
  }

  private async challengePage(name: string | null, fragment: string): Promise<Page> {
    if (this.challenges.length === 0) this.challenges = await fetchChallenges();
    if (name === null) {
      this.player.close("challenges");
      return { name: "challenges" };
    }
    const challenge = this.challenges.find((one) => one.name === name);
    if (!challenge) throw new Error(`There is no challenge '${name}'.`);
    await openChallenge(this.player, challenge, fragment);
    return { name: "challenge", challenge };
  }
}
