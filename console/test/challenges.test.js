// The challenges in Chromium: solving them by clicks and in writing, and the progress that the browser remembers.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { after, afterEach, before, describe, test } from "node:test";
import { launch, open, quorate, screenshot } from "./browser.js";
import { folder, follow, idle, offScreen, PHONE, startPlayground } from "./playground.js";

const STALE_READ = "1 write x 1 @ 0..10\n2 read x = 0 @ 20..30";

let server, browser, page;

const click = (name, on = page) =>
  on
    .getByRole("button", { name, exact: true })
    .click()
    .then(() => idle(on));
const move = (command, on = page) =>
  on
    .getByLabel("Command")
    .fill(command)
    .then(() => click("Run", on));
const texts = (selector, on = page) => on.locator(selector).allTextContents();
const verdict = (on = page) => on.locator(".verdict").innerText();
const reload = () => page.reload().then(() => idle(page));
const listed = (selector, on = page) =>
  on.locator(`.cards ${selector} a`).evaluateAll((links) => links.map((link) => link.hash.replace("#challenge=", "")));
const selectNode = (name) => page.locator(`.node[aria-label^="Node ${name}:"] .body`).click({ force: true });

async function submit(answer, on = page) {
  await on.getByLabel("Your solution").fill(answer);
  await click("Check", on);
  return verdict(on);
}

describe("the challenges", () => {
  before(async () => {
    [server, browser] = await Promise.all([startPlayground(), launch()]);
    page = await open(browser, `${server.url}#challenge=chess`, { viewport: { width: 1280, height: 720 } });
    await idle(page);
  });
  afterEach(async () => {
    await page.evaluate(() => localStorage.clear());
    await follow(page, "challenges");
    assert.deepEqual(page.problems.splice(0), []);
  });
  after(async () => {
    await browser?.close();
    server?.stop();
  });

  test("a wrong link opens the list, which has every challenge that a tour offers", async () => {
    assert.match(await page.getByRole("alert").innerText(), /There is no challenge 'chess'/);
    const names = await listed("li");
    const offered = readFileSync(new URL("../src/play/tours.ts", import.meta.url), "utf8").match(
      /(?<=challenge: ").*(?=")/g,
    );
    assert.deepEqual(
      offered.filter((name) => !names.includes(name)),
      [],
    );
  });

  test("clicks solve a challenge, and a reload keeps the moves and the progress", async () => {
    await follow(page, "challenge=lossy-failover");
    await screenshot(page, "challenge");
    await click("Check my moves");
    assert.match(await verdict(), /^Not solved/);
    assert.deepEqual(await texts(".explanation, .solution"), []);
    await selectNode("S2");
    await click("Isolate");
    assert.deepEqual(await texts(".verdict"), []);
    await click("Undo");
    await selectNode("S1");
    await click("Isolate");
    await click("Write");
    await reload();
    assert.match((await texts(".moves li")).join(), /^cut 1 all,write 1 \w+$/);
    await page.getByLabel("Command").fill("run 0.03s");
    await click("Run");
    assert.deepEqual(await texts(".clock b"), ["0.0800 s"]);
    await selectNode("S2");
    await click("Promote");
    await click("Check my moves");
    assert.match(await verdict(), /^Solved/);
    assert.deepEqual([...new Set(await texts(".goals .badge"))], ["met"]);
    assert.match(await page.locator(".caption").innerText(), /^no-lost-write is violated/);
    await page.locator(".explanation").waitFor();
    await screenshot(page, "challenge-solved");
    await follow(page, "challenges");
    await reload();
    assert.deepEqual(await listed(".solved"), ["lossy-failover"]);
    await screenshot(page, "challenges");
  });

  test("a failed attempt jumps to the step that its verdict names", async () => {
    const assertJumped = async (explanation) => {
      assert.match(await verdict(), explanation);
      assert.deepEqual(await texts(".clock .muted"), [/step \d+/.exec(await verdict())[0]]);
    };
    const move = async (command) => {
      await page.getByLabel("Command").fill(command);
      await click("Run");
      await click("Check my moves");
    };
    await follow(page, "challenge=duel");
    await submit("write S5 y  # the rival\ndrop S1 S4,S5");
    await assertJumped(/x was chosen/);
    await screenshot(page, "challenge-missed");
    await click("Start again");
    await move("write S5 y");
    await assertJumped(/x was chosen/);
    assert.deepEqual(await texts(".moves li"), ["write S5 y"]);
    await follow(page, "challenge=late-try"); // Its ending has commands, which the learner's own run lacks.
    await move("write coordinator order");
    await assertJumped(/confirmed the order/);
  });

  test("a check keeps the learner's moves, so a right second try solves the challenge", async () => {
    await follow(page, "challenge=late-try");
    await move("write coordinator order");
    await click("Check my moves");
    assert.match(await verdict(), /^Not solved/);
    assert.match(await submit("run 1ms"), /^Not solved/);
    assert.deepEqual(await texts(".moves li"), ["write coordinator order"]);
    await click("Back to my moves");
    await move("run 1");
    assert.match(await page.locator(".actions").getByRole("alert").innerText(), /a duration that has a unit/);
    for (const command of [
      "run 200ms",
      "hold coordinator stock try",
      "write coordinator order",
      "run 500ms",
      "release",
    ])
      await move(command);
    await click("Check my moves");
    assert.match(await verdict(), /^Solved/);
    assert.equal((await texts(".moves li")).length, 4);
  });

  test("the time after the last move survives a visit to another page", async () => {
    await follow(page, "challenge=late-try");
    for (const command of ["hold coordinator stock try", "write coordinator order", "run 500ms"]) await move(command);
    await page.getByRole("link", { name: "Challenges", exact: true }).click();
    await page.locator(".on-challenges").waitFor();
    await page.goBack();
    await page.locator(".on-challenge").waitFor();
    await idle(page);
    await click("Check my moves");
    assert.match(await verdict(), /^Solved/);
  });

  test("on a phone, a failed check leaves the way to a second try on the screen", async () => {
    const phone = await open(browser, `${server.url}#challenge=late-try`, { viewport: PHONE });
    await idle(phone);
    await move("write coordinator order", phone);
    await click("Check my moves", phone);
    assert.match(await verdict(phone), /^Not solved/);
    assert.deepEqual(await offScreen(phone, ".verdict, .moves button"), []);
    await phone.close();
  });

  test("a double click is one move, and a verdict on moves cites no line", async () => {
    await follow(page, "challenge=choose-the-leader");
    await selectNode("S3");
    // In Firefox, Playwright's double click arrives as two single clicks.
    await page.getByRole("button", { name: "Restart" }).click({ clickCount: process.env.FIREFOX ? 1 : 2, delay: 150 });
    await idle(page);
    assert.deepEqual(await texts(".moves li"), ["start 3"]);
    await page.getByLabel("Command").fill("crash all");
    await click("Run");
    await click("Check my moves");
    assert.match(await verdict(), /^Not solved\. crash all counts as/);
  });

  test("the list points to the course, and messages have the paper's names and a legend", async () => {
    assert.equal(await page.getByRole("link", { name: "the course" }).count(), 1);
    await follow(page, "challenge=overwrite-an-entry");
    await click("Messages");
    assert.equal((await texts(".arrow .label")).at(-1), "AppendEntries term=1");
    await click("Legend");
    assert.match(
      await page.getByLabel("Types of messages").innerText(),
      /RequestVote vote.*\ncommit\s+An empty AppendEntries/s,
    );
    await screenshot(page, "legend");
  });

  // All of them take longer, so they are left to the static playground's run.
  test("a challenge accepts its written solution, and offers the next", async () => {
    const names = await listed("li");
    const tried = [...names.entries()].slice(folder ? 0 : -2);
    for (const [index, name] of tried) {
      await follow(page, `challenge=${name}`);
      const solution = spawnSync(quorate, ["lab", "challenge", name, "--solution"], {
        encoding: "utf8",
        timeout: 60_000,
      }).stdout;
      assert.match(await submit(solution), /^Solved/, name);
      assert.equal(
        await page.locator(".result a").getAttribute("href"),
        names[index + 1] ? `#challenge=${names[index + 1]}` : "#challenges",
      );
    }
    await follow(page, "challenges");
    await page.getByText(`You have solved ${tried.length} of ${names.length}`).waitFor();
  });

  test("a forbidden command and a move in the opening are refused, and an answer stays text", async () => {
    const refusal = async (command) => {
      await page.getByLabel("Command").fill(command);
      await click("Run");
      return page.getByRole("alert").innerText();
    };
    await follow(page, "challenge=choose-the-leader");
    assert.match(await refusal("faults random"), /does not allow the command 'faults'/);
    await click("Go to the start");
    assert.match(await refusal("crash 1"), /opening of a challenge cannot be changed/);
    await page.getByLabel("Your solution").pressSequentially("crash <b>");
    await click("Check");
    assert.match(await verdict(), /^Not solved.*crash <b>/);
    assert.match(await submit("crash 2\nrun 10ms"), /^Not solved/);
    assert.deepEqual(await texts(".node.down .name"), ["S2", "S3"]);
    await click("Start again");
    assert.deepEqual(await texts(".node.down .name"), ["S3"]);
  });

  test("a history is drawn as it is written, and hints come one by one and stay", async () => {
    await follow(page, "challenge=sequential-not-linearizable");
    for (const [history, overlaps] of [
      [STALE_READ, false],
      [STALE_READ.replace("0..10", "0..25"), true],
    ]) {
      assert.match(await submit(history), overlaps ? /^Not solved/ : /^Solved/);
      const [write, read] = history.split("\n").map((line) => page.getByRole("img", { name: line }));
      const { x, width } = await write.boundingBox();
      assert.equal((await read.boundingBox()).x < x + width, overlaps);
    }
    for (const count of [1, 2]) {
      await click(`Show hint ${count} of 3`);
      assert.equal((await texts(".hints li")).length, count);
    }
    await screenshot(page, "challenge-history");
    await page.getByLabel("Your solution").fill("1 jump");
    await reload();
    assert.match(await page.locator(".preview .warn").innerText(), /line 1/i);
    assert.equal((await texts(".hints li")).length, 2);
  });

  test("stored progress that makes no sense counts as none", async () => {
    for (const rubbish of ["{", "null", '{"isSolved":"no","hints":-7,"draft":[1]}']) {
      await follow(page, "challenge=duel");
      await click("Show hint 1 of 3");
      await page.evaluate(
        (value) => Object.keys(localStorage).forEach((key) => localStorage.setItem(key, value)),
        rubbish,
      );
      await reload();
      assert.deepEqual(
        [await texts(".hints li, .brief .good"), await page.getByLabel("Your solution").inputValue()],
        [[], ""],
      );
    }
  });

  test("on a phone that denies storage, progress lasts for the visit", async () => {
    const phone = await open(browser, `${server.url}#challenge=lose-a-write`, { viewport: PHONE });
    await phone.addInitScript(() =>
      Object.defineProperty(window, "localStorage", {
        get() {
          throw new DOMException("Access is denied", "SecurityError");
        },
      }),
    );
    await phone.reload().then(() => idle(phone));
    await click("Switch to the dark theme", phone);
    assert.equal(await phone.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
    await follow(phone, "challenge=sequential-not-linearizable");
    assert.match(await submit(STALE_READ, phone), /^Solved/);
    await screenshot(phone, "phone-challenge");
    await follow(phone, "challenges");
    assert.deepEqual([await listed(".solved", phone), phone.problems], [["sequential-not-linearizable"], []]);
    await phone.close();
  });
});
