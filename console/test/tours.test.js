// Every step of every tour, and every caption of the other scenarios, in Chromium at 1280x720.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, describe, test } from "node:test";
import { launch, open, quorate, screenshot } from "./browser.js";
import { assertAgrees, flawsOf, readCaptions } from "./captions.js";
import { folder, startPlayground } from "./playground.js";

const TOURS = ["raft", "membership", "reads", "paxos", "zab", "zookeeper", "redlock", "gossip", "transactions"];
const viewport = { width: 1280, height: 720 };

let server, browser, page;
const directory = mkdtempSync(join(tmpdir(), "quorate-tours-"));
const scenarios = readCaptions();
const chapters = new Map([...scenarios].filter(([name]) => name.includes(" tour-")));
const visited = new Set();

const idle = (on = page) => on.locator('main[aria-busy="false"]').waitFor();
const click = (name, on = page) => on.getByRole("button", { name, exact: true }).click().then(() => idle(on));
const choose = (label, value) => page.getByLabel(label, { exact: true }).selectOption(value).then(() => idle());
const caption = (on = page) => on.locator(".tour p").first().innerText();
const chosenScenario = () => page.locator(".top select").evaluateAll(([protocol, scenario]) => `${protocol.value} ${scenario.value}`);
const picture = () => page.locator(":is(.tour, .clock, .story), .node").allTextContents();

/** Follows a link within the page, and waits until the page has taken it up. */
async function follow(fragment) {
  await page.evaluate((hash) => new Promise((resolve) => {
    addEventListener("hashchange", () => setTimeout(resolve), { once: true });
    location.hash = hash;
  }), fragment);
  await idle();
}

/** The positions on the timeline at which a scenario's captions appear. */
function captionFrames(protocol, scenario) {
  const file = join(directory, `${protocol}-${scenario}.jsonl`);
  spawnSync(quorate, ["lab", "run", protocol, "--scenario", scenario, "--trace", file], { timeout: 120_000 });
  const moments = new Set();
  return readFileSync(file, "utf8").trimEnd().split("\n").map((line) => JSON.parse(line)).flatMap(({ step, us, kind }) => {
    moments.add(`${step} ${us}`);
    return kind === "narration" ? [moments.size - 1] : [];
  });
}

describe("the tours", () => {
  before(async () => {
    [server, browser] = await Promise.all([startPlayground(), launch()]);
    page = await open(browser, server.url, { viewport });
    await idle();
  });
  afterEach(() => assert.deepEqual(page.problems.splice(0), []));
  after(async () => {
    await browser?.close();
    server?.stop();
    rmSync(directory, { recursive: true });
  });

  for (const tour of TOURS) {
    test(`the tour "${tour}" runs to its end, and the page shows what each caption says`, async () => {
      await page.getByLabel("Tours").selectOption(tour).then(() => idle());
      const flaws = [];
      for (let number = 1; await page.locator(".tour").isVisible(); ) {
        const name = await chosenScenario();
        let shown;
        visited.add(name);
        for (const step of chapters.get(name)) {
          assert.equal(await caption(), step.caption);
          await screenshot(page, `tour-${tour}-${String(number++).padStart(2, "0")}`);
          flaws.push(...(await flawsOf(page)).map((flaw) => `${name}: ${flaw}`));
          shown = await assertAgrees(page, name, step, shown);
          await page.locator(".tour .primary").click().then(() => idle());
        }
      }
      assert.deepEqual(flaws, []);
    });
  }

  test("the menu has no other tour, and every tour scenario is in one", async () => {
    assert.deepEqual(await page.getByLabel("Tours").locator("option:enabled").evaluateAll((options) => options.map((option) => option.value)), TOURS);
    assert.deepEqual([...visited].sort(), [...chapters.keys()].sort());
  });

  // The standard figures are always checked. All of the scenarios take longer, so they are left to the static playground's run.
  test("the page shows what each caption of the other scenarios says, when it appears", async () => {
    assert.deepEqual([...scenarios.values()].flat().filter((step) => step.claims.length === 0), []);
    const source = readFileSync(new URL("../src/play/figures.ts", import.meta.url), "utf8");
    const figures = [...source.matchAll(/protocol: "(.*)", scenario: "(.*)"/g)].map((match) => match.slice(1).join(" "));
    assert.ok(figures.includes("raft figure-8"));
    for (const [name, steps] of [...scenarios].filter(([one]) => (folder ? !chapters.has(one) : figures.includes(one)))) {
      const [protocol, scenario] = name.split(" ");
      await follow(`protocol=${protocol}&scenario=${scenario}`);
      const frames = captionFrames(protocol, scenario);
      assert.equal(frames.length, steps.length, name);
      let shown;
      for (const [index, step] of steps.entries()) {
        const comment = await page.evaluate(async (frame) => {
          Object.assign(document.querySelector(".timeline input"), { value: frame }).dispatchEvent(new Event("input"));
          await new Promise((resolve) => setTimeout(resolve));
          return document.querySelector(".comment.present")?.lastChild.textContent;
        }, frames[index]);
        assert.equal(comment, step.caption, name);
        await screenshot(page, `caption-${protocol}-${scenario}-${index + 1}`);
        shown = await assertAgrees(page, name, step, shown);
      }
    }
  });

  test("Raft's tour opens with why consensus is needed, and shows an invariant only once it is violated", async () => {
    const invariants = () => page.locator(".invariants summary :first-child").allTextContents();
    await click("Tour of Raft");
    assert.match(await page.getByLabel("Chapter").locator("option:checked").innerText(), /^1 of 11: Why consensus is needed$/);
    assert.equal(await page.locator("aside .card").count(), 1);
    for (const name of ["Next", "Next"]) await click(name);
    assert.deepEqual(await invariants(), ["no-lost-write"]);
    await choose("Chapter", { label: "2 of 11: Electing a leader" });
    assert.deepEqual(await invariants(), []);
    await choose("Chapter", { label: "11 of 11: Your turn" });
    assert.equal((await invariants()).length, 9);
  });

  test("a reload keeps the step and the user's actions, until the user leaves the tour", async () => {
    const assertKept = async () => {
      const shown = await picture();
      await page.reload().then(() => idle());
      assert.deepEqual(await picture(), shown);
    };
    await choose("Tours", "reads");
    await choose("Chapter", { label: "3 of 4: Leases" });
    await click("Back");
    assert.equal(await page.getByLabel("Tours").inputValue(), "reads");
    assert.equal(new URL(page.url()).hash, `#tour=reads&chapter=2&step=${chapters.get("raft tour-read-index").length}`);
    await assertKept();
    await page.locator('.node[aria-label^="Node 3:"]').press("Enter");
    await click("Crash");
    await page.getByText("The picture has left this step").waitFor();
    await assertKept();
    await click("Replay");
    assert.equal(await page.locator(".node.down, .tour .outcome").count(), 0);
    await click("Go to the start");
    await page.getByText("The picture has left this step").waitFor();
    await click("Leave");
    await page.reload().then(() => idle());
    assert.deepEqual([await chosenScenario(), await page.locator(".tour").count()], ["raft tour-read-index", 0]);
  });

  test("a link to a place that does not exist says so, and one beyond a chapter's end opens its last step", async () => {
    for (const [fragment, reason] of [["chapter=3", /has no chapter 3. Its last is 2/], ["chapter=0", /its chapter is not a number/], ["step=<b>", /its step is not a number/], ["do=1_0_jump", /no command/]]) {
      await follow(`tour=membership&${fragment}`);
      assert.match(await page.getByRole("alert").innerText(), reason);
    }
    await follow("tour=membership&chapter=2&step=99");
    assert.equal(await caption(), chapters.get("raft tour-joint").at(-1).caption);
  });

  test("configuration entries say which stage they are, and refusals go once they are no longer true", async () => {
    await click("Joint consensus");
    await click("Go to the end");
    assert.deepEqual(await page.locator(".logs tr.leading small").allTextContents(), ["x", "learn", "joint", "y", "new", "z"]);
    assert.deepEqual(await page.locator(".configurations span").allTextContents(), [
      "Index 3, learn: voters 1,2,3, learners 4,5",
      "Index 4, joint: voters 1,2,3 and 1,4,5",
      "Index 6, new: voters 1,4,5",
    ]);
    assert.match(await page.locator(".story ol").innerText(), /3 refuses the append/);
    assert.equal(await page.getByLabel("Refusals").count(), 0);
  });

  test("arrows show the values of Paxos, and the heartbeats that confirm a read", async () => {
    const arrows = async () => [...new Set(await page.locator(".arrow .label").allTextContents())];
    await follow("tour=paxos&chapter=2&step=4");
    assert.deepEqual((await arrows()).slice(-5), ["prepare 1.3", "promise 1.3 (1.1:x)", "accept 1.3:x", "accepted 1.3:x", "chosen x"]);
    await follow("tour=reads&chapter=2&step=2");
    assert.deepEqual((await arrows()).slice(-2), ["heartbeat term=1", "heartbeat-reply term=1"]);
    assert.equal(await page.locator(".arrow", { hasText: "heartbeat" }).count(), 4);
  });

  test("a candidate's label counts only the votes that have reached it", async () => {
    await follow("tour=raft&chapter=2&step=3");
    assert.equal(await page.locator('.message[aria-label^="Message vote-reply"]').count(), 4);
    assert.equal(await page.locator('.node[aria-label^="Node 2:"] .label').textContent(), "candidate, 1 vote");
  });

  test("in the last step of Raft's tour, firing a timer starts an election", async () => {
    await click("Tour of Raft");
    await choose("Chapter", { label: "11 of 11: Your turn" });
    await page.locator('.node[aria-label^="Node 3:"]').press("Enter");
    await click("Fire election timer");
    await page.locator('.node[aria-label="Node 3: candidate, term 2"]').waitFor();
    await click("Go to the end");
    await page.locator('.node[aria-label="Node 3: leader, term 2"]').waitFor();
    await click("Back");
    assert.equal(await caption(), chapters.get("raft tour-pre-vote").at(-1).caption);
  });

  test("a link opens a tour, and with motion each step plays up to its caption and stops", async () => {
    const moving = await open(browser, `${server.url}#tour=paxos`, { viewport, reducedMotion: "no-preference" });
    const clock = (on) => on.locator(".clock").innerText();
    await page.getByLabel("Tours").selectOption("paxos").then(() => idle());
    await moving.locator(".tour").waitFor();
    await moving.getByLabel("Speed").selectOption("4");
    for (const step of chapters.get("paxos tour-one-value").slice(0, 3)) {
      // The page without motion jumps to the step at which the caption stands.
      const stop = /step \d+/.exec(await clock(page))[0];
      await moving.locator(".clock", { hasText: new RegExp(`${stop}$`) }).waitFor();
      await moving.getByRole("button", { name: "Play", exact: true }).waitFor();
      assert.ok((await clock(moving)).endsWith(stop));
      assert.equal(await caption(moving), step.caption);
      await Promise.all([click("Next"), click("Next", moving)]);
    }
    await moving.goto(`${server.url}#tour=chess`);
    await moving.getByText("There is no tour 'chess'").waitFor();
    assert.deepEqual(moving.problems, []);
    await moving.close();
  });

  test("on a phone the caption and Next stay in view, and a translated caption does not freeze", async () => {
    const phone = await open(browser, `${server.url}#tour=paxos`, { viewport: { width: 390, height: 660 } });
    await phone.locator(".tour").waitFor();
    await idle(phone);
    await phone.locator(".details").scrollIntoViewIfNeeded();
    const box = await phone.locator(".tour").boundingBox();
    assert.ok(await phone.evaluate(() => scrollY > 100));
    assert.ok(box.y >= 0 && box.y + box.height < 330, JSON.stringify(box));
    await phone.locator(".tour p").first().evaluate((paragraph) => {
      const text = document.createTreeWalker(paragraph, NodeFilter.SHOW_TEXT).nextNode();
      text.replaceWith(Object.assign(document.createElement("font"), { textContent: "translated" }));
    });
    await click("Next", phone);
    assert.equal(await caption(phone), chapters.get("paxos tour-one-value")[1].caption);
    await phone.close();
  });
});
