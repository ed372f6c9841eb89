// Every step of every tour, and every caption of the other scenarios, in Chromium at 1280x720 and on a phone.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, describe, test } from "node:test";
import { launch, open, quorate, screenshot } from "./browser.js";
import { assertAgrees, flawsOf, overlapsOf, readCaptions, unclaimed } from "./captions.js";
import { folder, follow, offScreen, PHONE, startPlayground } from "./playground.js";

const TOURS = [
  "raft",
  "crash",
  "membership",
  "reads",
  "paxos",
  "zab",
  "zookeeper",
  "redlock",
  "gossip",
  "consistency",
  "transactions",
];
const viewport = { width: 1280, height: 720 };

let server, browser, animated, page;
const directory = mkdtempSync(join(tmpdir(), "quorate-tours-"));
const scenarios = readCaptions();
const chapters = new Map([...scenarios].filter(([name]) => name.includes(" tour-")));
const visited = new Set();

const idle = (on = page) => on.locator('main[aria-busy="false"]').waitFor();
const click = (name, on = page) =>
  on
    .getByRole("button", { name, exact: true })
    .click()
    .then(() => idle(on));
const choose = (label, value) =>
  page
    .getByLabel(label, { exact: true })
    .selectOption(value)
    .then(() => idle());
const caption = (on = page) => on.locator(".tour p").first().innerText();
const chosenScenario = () =>
  page.locator(".theatre").evaluate(({ dataset }) => `${dataset.protocol} ${dataset.scenario}`);
const press = (key, on = page) => on.keyboard.press(key).then(() => idle(on));
const picture = () => page.locator(":is(.tour, .clock, .story), .node").allTextContents();

/** The positions on the timeline at which a scenario's captions appear. */
function captionFrames(protocol, scenario) {
  const file = join(directory, `${protocol}-${scenario}.jsonl`);
  spawnSync(quorate, ["lab", "run", protocol, "--scenario", scenario, "--trace", file], { timeout: 120_000 });
  const moments = new Set();
  return readFileSync(file, "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line))
    .flatMap(({ step, us, kind }) => {
      moments.add(`${step} ${us}`);
      return kind === "narration" ? [moments.size - 1] : [];
    });
}

describe("the tours", () => {
  before(async () => {
    [server, browser, animated] = await Promise.all([startPlayground(), launch(), launch([], { hasMotion: true })]);
    page = await open(browser, server.url, { viewport });
    await idle();
  });
  afterEach(() => assert.deepEqual(page.problems.splice(0), []));
  after(async () => {
    await Promise.all([browser?.close(), animated?.close()]);
    server?.stop();
    rmSync(directory, { recursive: true });
  });

  test("the first page has one picture and one button, from which the other pages can be reached", async () => {
    assert.deepEqual(
      await page.locator(":is(a, button, select, input, [tabindex]):not([inert] *):visible").allInnerTexts(),
      ["Course", "Start the tour", "the course"],
    );
    assert.equal(await page.locator(".cover .node.leading").count(), 1);
    assert.equal(await page.locator(".cover .request").textContent(), "write x: ok");
    assert.equal(page.url(), server.url);
    await screenshot(page, "start");
    await click("Start the tour");
    await page.getByText(chapters.get("primary-backup tour-why")[0].caption).waitFor();
    await page.getByRole("link", { name: "Sandbox" }).click();
    await page.getByLabel("Protocol").waitFor();
    await page.goBack();
    await page.locator(".tour").waitFor();
    await page.goBack();
    await page.locator(".cover").waitFor();
  });

  for (const tour of TOURS.filter((name) => name !== "consistency")) {
    test(`the tour "${tour}" runs to its end, and the page shows what each caption says`, async () => {
      await follow(page, `tour=${tour}`);
      const flaws = [];
      for (let number = 1; await page.locator(".tour").isVisible();) {
        const name = await chosenScenario();
        let shown;
        visited.add(name);
        for (const step of chapters.get(name)) {
          assert.equal(await caption(), step.caption);
          await screenshot(page, `tour-${tour}-${String(number++).padStart(2, "0")}`);
          flaws.push(...[...(await flawsOf(page)), ...(await overlapsOf(page))].map((flaw) => `${name}: ${flaw}`));
          shown = await assertAgrees(page, name, step, shown);
          flaws.push(...unclaimed(step, shown).map((what) => `${name}: no claim about ${what}: ${step.caption}`));
          await press("ArrowRight");
        }
      }
      assert.deepEqual(flaws, []);
      const next = TOURS[TOURS.indexOf(tour) + 1];
      assert.equal(
        await page.locator(".tour-end a:focus").getAttribute("href"),
        next ? `#tour=${next}` : "#challenges",
      );
    });
  }

  test("in the tour of the consistency models, a question hides the lab's verdicts, and every other caption agrees with them", async () => {
    await follow(page, "tour=consistency");
    let number = 0;
    while (await page.locator(".tour").isVisible()) {
      const [words, verdicts] = [await caption(), await page.locator(".models li").allTextContents()];
      const stated = [...words.matchAll(/\bis (not )?(linearizable|sequential|causal)\b/g)].map(
        ([, not, model]) => `${model} ${not ? "no" : "yes"}`,
      );
      const claims = words.endsWith("?") ? verdicts.map((verdict) => verdict.replace(/\S+$/, "?")) : stated;
      assert.deepEqual(await overlapsOf(page), []);
      assert.ok(claims.length > 0 && claims.every((claim) => verdicts.includes(claim)), `${verdicts}: ${words}`);
      await screenshot(page, `tour-consistency-${String(++number).padStart(2, "0")}`);
      await press("ArrowRight");
    }
    await page.getByRole("link", { name: "Next tour: Transactions" }).waitFor();
  });

  test("every chapter asks for a prediction, and has a caption after it for the answer", () => {
    const silent = [...chapters].filter(([, steps]) => !steps.slice(0, -1).some((step) => step.caption.endsWith("?")));
    assert.deepEqual(
      silent.map(([name]) => name),
      ["raft tour-your-turn"],
    );
  });

  test("arrow keys move between captions, chapters and tours, and with Shift by one step", async () => {
    const place = () => new URL(page.url()).hash;
    await follow(page, "tour=membership");
    await press("ArrowLeft");
    await page.getByLabel("Chapter").focus();
    await Promise.all([1, 2, 3].map(() => press("ArrowRight")));
    assert.equal(place(), "#tour=membership&chapter=2&step=1");
    await press("ArrowLeft");
    const clock = await page.locator(".clock").innerText();
    await press("Shift+ArrowLeft");
    assert.notEqual(await page.locator(".clock").innerText(), clock);
    assert.equal(place(), "#tour=membership&chapter=1&step=3");
    await follow(page, "tour=membership&end");
    await press("ArrowLeft");
    await click("Finish");
    await screenshot(page, "tour-end");
    await press("ArrowRight");
    await page.waitForURL(/#tour=reads&chapter=1&step=1$/);
  });

  test("an incoming snapshot is drawn over the entries that it covers, and the caption names its last one", async () => {
    await follow(page, "tour=raft&chapter=9&step=4");
    const [, index, term] = /index (\d+), term (\d+)/.exec(await page.locator(".arriving").innerText());
    assert.match(await caption(), new RegExp(`last included index, ${index}, whose term is ${term}`));
    const { x, width } = await page.locator(".arriving").boundingBox();
    const entries = await page
      .locator(".incoming + tr .entry")
      .evaluateAll((all) => all.map((entry) => entry.getBoundingClientRect().toJSON()));
    assert.deepEqual(
      entries.map(({ left, right }) => left < x + width && right > x),
      [true, true, true, true, false, false],
    );
  });

  test("the list has no other tour, and every tour scenario is in one", async () => {
    await follow(page, "tours");
    assert.deepEqual(
      await page.locator(".cards h2 a").evaluateAll((links) => links.map((link) => link.hash.replace("#tour=", ""))),
      TOURS,
    );
    await screenshot(page, "tours");
    assert.deepEqual([...visited].sort(), [...chapters.keys()].sort());
  });

  // The standard figures are always checked. All of the scenarios take longer, so they are left to the static playground's run.
  test("the page shows what each caption of the other scenarios says, when it appears", async () => {
    assert.deepEqual(
      [...scenarios.values()].flat().filter((step) => step.claims.length === 0),
      [],
    );
    const source = readFileSync(new URL("../src/play/figures.ts", import.meta.url), "utf8");
    const figures = [...source.matchAll(/protocol: "(.*)", scenario: "(.*)"/g)].map((match) =>
      match.slice(1).join(" "),
    );
    assert.ok(figures.includes("raft figure-8"));
    for (const [name, steps] of [...scenarios].filter(([one]) =>
      folder ? !chapters.has(one) : figures.includes(one),
    )) {
      const [protocol, scenario] = name.split(" ");
      await follow(page, `protocol=${protocol}&scenario=${scenario}`);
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
    await follow(page, "tour=raft");
    assert.match(
      await page.getByLabel("Chapter").locator("option:checked").innerText(),
      /^1 of 11: Why consensus is needed$/,
    );
    assert.equal(await page.locator("aside .card").count(), 1);
    for (const name of ["Next", "Next"]) await click(name);
    assert.deepEqual(await invariants(), ["no-lost-write"]);
    await choose("Chapter", { label: "2 of 11: Electing a leader" });
    assert.deepEqual(await invariants(), []);
    await choose("Chapter", { label: "11 of 11: Your turn" });
    assert.equal((await invariants()).length, 9);
  });

  test("a tour opens with the caption and the cluster alone, and adds a detail when a caption has named it", async () => {
    const shown = (selector) => page.locator(`:is(${selector}):visible`).count();
    for (const tour of TOURS.filter((name) => name !== "consistency")) {
      await follow(page, `tour=${tour}`);
      const words = await caption();
      assert.equal(await shown(".details, aside, .timer, .node .term"), 0, tour);
      for (const fact of await page.locator(".node .fact").allTextContents())
        assert.ok(words.includes(fact.split(" ")[0].slice(0, 5)), `${tour}: ${fact}`);
    }
    await follow(page, "tour=consistency");
    assert.deepEqual(await page.locator(".models li").allTextContents(), ["linearizable yes"]);
    await follow(page, "tour=raft&chapter=1&step=2");
    assert.equal(await shown(".details, aside"), 2);
    assert.doesNotMatch(await page.locator(".details").innerText(), /epoch/);
    assert.equal(await shown(".node .term, .entry b"), 0);
    await click("Next");
    assert.match(await caption(), /the epoch, which counts takeovers/);
    assert.equal(await shown(".node .term"), 3);
    assert.match(await page.locator(".details").innerText(), /epoch/);
  });

  test("wherever the leader crashes, the client knows the same, and the logs show what became of its write", async () => {
    const copies = [];
    for (let chapter = 1; chapter <= 6; chapter++) {
      await follow(page, `tour=crash&chapter=${chapter}&step=99`);
      assert.equal(await page.locator(".request").first().textContent(), "write x: unknown");
      copies.push(await page.locator(".logs tbody .committed small", { hasText: "x" }).count());
    }
    assert.deepEqual(copies, [0, 0, 0, 5, 5, 10]); // In the last chapter, the client has sent x twice.
  });

  test("the check of the captions notices a fact without a claim, and a claim that the picture contradicts", async () => {
    await follow(page, "tour=crash&chapter=1&step=2");
    const step = { caption: "The timer of S2 runs out, and no copy has left the machine.", claims: ["1 commit=1"] };
    assert.deepEqual(unclaimed(step, await assertAgrees(page, "a trial", step)), ["timer", "sending", "S2"]);
    for (const claim of ["2 timer<5", "1 sending=", "1 in_memory=", "1 cut=2", "1 client=ok"])
      await assert.rejects(assertAgrees(page, "a trial", { ...step, claims: [claim] }), /does not show/, claim);
  });

  test("the check of the labels notices one that covers another", async () => {
    await follow(page, "tour=raft&chapter=2&step=1");
    await page
      .locator(".node .label")
      .first()
      .evaluate((label) => label.setAttribute("y", "0"));
    assert.ok((await overlapsOf(page)).includes('"S1" covers "follower"'));
  });

  test("the course is a link, all its own links and figures exist, and a lesson leads back to a tour", async () => {
    const reader = await open(browser, `${server.url}#tours`, { viewport: PHONE });
    await reader.getByRole("link", { name: "the course" }).click();
    await reader.getByRole("heading", { level: 1, name: /course/i }).waitFor();
    const broken = await reader.evaluate(async () => {
      const pages = new Map();
      const missing = [];
      const wanted = [new URL(location.href)];
      for (const { origin, pathname, hash } of wanted) {
        if (origin !== location.origin || !pathname.includes("/assets/")) continue;
        if (!pages.has(pathname)) {
          const response = await fetch(pathname);
          const text = pathname.endsWith(".html") ? await response.text() : "";
          pages.set(pathname, response.ok && new DOMParser().parseFromString(text, "text/html"));
          for (const [, address] of text.matchAll(/<(?:a href|img src)="([^"]*)"/g))
            wanted.push(new URL(address, origin + pathname));
        }
        const target = pages.get(pathname);
        if (!target || (hash && !target.getElementById(decodeURIComponent(hash.slice(1)))))
          missing.push(pathname + hash);
      }
      return pages.size > 30 ? missing : ["too few pages"];
    });
    assert.deepEqual(broken, []);
    await reader.locator('main a[href="replication.html"]').first().click();
    await reader.getByRole("link", { name: "Playground", exact: true }).waitFor();
    assert.equal(await reader.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
    await screenshot(reader, "course-phone");
    await reader.locator('main a[href*="#tour="]').first().click();
    await reader.locator(".tour").waitFor();
    assert.deepEqual(reader.problems, []);
    await reader.close();
  });

  test("a reload keeps the step and the user's actions, until the user leaves the tour", async () => {
    const assertKept = async () => {
      const shown = await picture();
      await page.reload().then(() => idle());
      assert.deepEqual(await picture(), shown);
    };
    await follow(page, "tour=reads");
    await choose("Chapter", { label: "3 of 4: Leases" });
    await click("Back");
    assert.equal(new URL(page.url()).hash, `#tour=reads&chapter=2&step=${chapters.get("raft tour-read-index").length}`);
    await assertKept();
    await page.locator('.node[aria-label^="Node S3:"]').press("Enter");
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
    for (const [fragment, reason] of [
      ["chapter=3", /has no chapter 3. Its last is 2/],
      ["chapter=0", /its chapter is not a number/],
      ["step=<b>", /its step is not a number/],
      ["do=1_0_jump", /no command/],
    ]) {
      await follow(page, `tour=membership&${fragment}`);
      assert.match(await page.getByRole("alert").innerText(), reason);
    }
    await follow(page, "tour=membership&chapter=2&step=99");
    assert.equal(await caption(), chapters.get("raft tour-joint").at(-1).caption);
  });

  test("configuration entries say which stage they are, and refusals go once they are no longer true", async () => {
    await follow(page, "protocol=raft&scenario=joint-consensus");
    await click("Go to the end");
    assert.deepEqual(await page.locator(".logs tr.leading small").allTextContents(), [
      "x",
      "learn",
      "joint",
      "y",
      "new",
      "z",
    ]);
    assert.deepEqual(await page.locator(".configurations span").allTextContents(), [
      "Index 3, learn: voters S1,S2,S3, learners S4,S5",
      "Index 4, joint: voters S1,S2,S3 and S1,S4,S5",
      "Index 6, new: voters S1,S4,S5",
    ]);
    assert.match(await page.locator(".story ol").innerText(), /S3 refuses the append/);
    assert.equal(await page.getByLabel("Refusals").count(), 0);
  });

  test("the grid of gossip names its rows and columns", async () => {
    await follow(page, "tour=gossip&chapter=2&step=4");
    const dead = await page.locator(".matrix rect.bad").first().boundingBox();
    const [column, row] = await Promise.all(
      [".columns :text-is('S6')", ".rows :text-is('S1')"].map((name) => page.locator(name).boundingBox()),
    );
    assert.ok(Math.abs(column.x + column.width / 2 - dead.x - dead.width / 2) < 2);
    assert.ok(Math.abs(row.y + row.height / 2 - dead.y - dead.height / 2) < 2);
  });

  test("arrows show the values of Paxos, and the heartbeats that confirm a read", async () => {
    const arrows = async () => [...new Set(await page.locator(".arrow .label").allTextContents())];
    await follow(page, "tour=paxos&chapter=2&step=4");
    assert.deepEqual((await arrows()).slice(-5), [
      "prepare 1.3",
      "promise 1.3 (1.1:x)",
      "accept 1.3:x",
      "accepted 1.3:x",
      "chosen x",
    ]);
    await follow(page, "tour=reads&chapter=2&step=2");
    assert.deepEqual((await arrows()).slice(-2), ["heartbeat term=1", "heartbeat-reply term=1"]);
    assert.equal(await page.locator(".arrow", { hasText: "heartbeat" }).count(), 4);
  });

  test("a candidate's label counts only the votes that have reached it", async () => {
    await follow(page, "tour=raft&chapter=2&step=3");
    assert.equal(await page.locator('.message[aria-label^="Message vote-reply"]').count(), 4);
    assert.equal(await page.locator('.node[aria-label^="Node S2:"] .label').textContent(), "candidate, 1 vote");
  });

  test("in the last step of Raft's tour, firing a timer starts an election", async () => {
    await follow(page, "tour=raft");
    await choose("Chapter", { label: "11 of 11: Your turn" });
    await page.locator('.node[aria-label^="Node S3:"]').press("Enter");
    await click("Fire election timer");
    await page.locator('.node[aria-label="Node S3: candidate, term 2"]').waitFor();
    await click("Go to the end");
    await page.locator('.node[aria-label="Node S3: leader, term 2"]').waitFor();
    await click("Back");
    assert.equal(await caption(), chapters.get("raft tour-pre-vote").at(-1).caption);
  });

  test("with motion, a tour whose first caption assumes a leader does not open on the election", async () => {
    for (const tour of ["crash", "membership", "reads"]) {
      const moving = await open(animated, "about:blank", { viewport, reducedMotion: "no-preference" });
      await moving.addInitScript(() =>
        new MutationObserver(() => {
          for (const stage of document.querySelectorAll(".theatre svg"))
            window.sawCandidate ||= stage.textContent.includes("candidate");
        }).observe(document, { subtree: true, childList: true, characterData: true }),
      );
      await moving.goto(`${server.url}#tour=${tour}`);
      await moving.locator(".node.leading").first().waitFor();
      assert.equal(await moving.evaluate("window.sawCandidate"), false, tour);
      await moving.close();
    }
  });

  test("a link opens a tour, and with motion each step plays up to its caption and stops", async () => {
    const moving = await open(animated, `${server.url}#tour=paxos`, { viewport, reducedMotion: "no-preference" });
    const clock = (on) => on.locator(".clock").innerText();
    await follow(page, "tour=paxos");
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

  test("on a phone, every step of every tour fits one screen, and no labels overlap", async () => {
    const phone = await open(browser, server.url, { viewport: PHONE });
    await idle(phone);
    const flaws = await offScreen(phone, ".cover, .primary");
    await screenshot(phone, "phone-start");
    for (const tour of TOURS) {
      await follow(phone, `tour=${tour}`);
      for (let number = 1; await phone.locator(".tour").isVisible(); number++) {
        const outside = await offScreen(
          phone,
          ".tour, .tour button, .stage, .details, .pane table, .legend, .operation, .models",
        );
        if ((await phone.locator(".logs:visible").count()) > (await phone.locator(".legend:visible").count()))
          outside.push("the logs have no key");
        if (await phone.locator(".legend:visible > span:not(:visible)").count()) outside.push("a part of the key");
        for (const name of (await caption(phone)).match(/\b(Play|Send a write)\b/g) ?? [])
          if (!(await phone.locator(".tour").getByRole("button", { name, exact: true }).isVisible()))
            outside.push(name);
        flaws.push(...[...outside, ...(await overlapsOf(phone))].map((part) => `${tour} ${number}: ${part}`));
        await screenshot(phone, `phone-${tour}-${String(number).padStart(2, "0")}`);
        await press("ArrowRight", phone);
      }
    }
    assert.deepEqual([...flaws, ...phone.problems], []);
    await phone.close();
  });

  test("a translated caption does not freeze", async () => {
    await follow(page, "tour=paxos");
    await page
      .locator(".tour p")
      .first()
      .evaluate((paragraph) => {
        const text = document.createTreeWalker(paragraph, NodeFilter.SHOW_TEXT).nextNode();
        text.replaceWith(Object.assign(document.createElement("font"), { textContent: "translated" }));
      });
    await click("Next");
    assert.equal(await caption(), chapters.get("paxos tour-one-value")[1].caption);
  });
});
