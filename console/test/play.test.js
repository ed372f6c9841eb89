// The playground in Chromium, against `quorate play` or the static folder. The pages prefer reduced motion, so a run rests until a test moves it.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, describe, test } from "node:test";
import { launch, open, quorate, screenshot } from "./browser.js";
import { folder, follow, startPlayground } from "./playground.js";

const directory = mkdtempSync(join(tmpdir(), "quorate-play-"));
const run = (...words) =>
  spawnSync(quorate, words, { encoding: "utf8", cwd: directory, maxBuffer: 1 << 26, timeout: 120_000 });
const labRun = (protocol, ...words) => JSON.parse(run("lab", "run", protocol, "--json", ...words).stdout);

let server, url, browser, page;

const idle = (on = page) => on.locator('main[aria-busy="false"]').waitFor();
const button = (name, on = page) => on.getByRole("button", { name, exact: true });
// Preact renders in a microtask, so the page is busy by the time that a click has returned.
const click = (name) =>
  button(name)
    .click()
    .then(() => idle());
const choose = (label, value) =>
  page
    .getByLabel(label, { exact: true })
    .selectOption(value)
    .then(() => idle());
const openFile = (name) =>
  page
    .locator("input[type=file]")
    .setInputFiles(join(directory, name))
    .then(() => idle());
const caption = () => page.locator(".caption p").last().innerText();
const story = () => page.locator(".story ol").innerText();
const clock = (on = page) => on.locator(".clock").textContent();
const nodes = (on = page) =>
  on.locator(".node").evaluateAll((all) => all.map((node) => node.getAttribute("aria-label")));
const selectNode = (name) => page.locator(`.node[aria-label^="Node ${name}:"] .body`).click({ force: true });
const logs = () =>
  page.locator(".logs tbody tr").evaluateAll((rows) =>
    rows.map((row) => ({
      log: [...row.querySelectorAll(".entry:has(b)")].map((entry) => Number(/term (\d+)/.exec(entry.title)[1])),
      commit: row.querySelectorAll(".committed").length,
    })),
  );

async function command(words) {
  await page.getByLabel("Command").fill(words);
  await click("Run");
}

async function freePlay() {
  await click("Election");
  await choose("Scenario", "");
  await click("Go to the end");
}

/** Compares the page with the final state that `quorate lab run --json` reports. */
async function assertShows(result) {
  const label = ({ name, state }) =>
    `Node ${name.replace(/^A?(?=\d+$)/, "S")}: ${state.status === "up" ? state.role : state.status}${"term" in state ? `, term ${state.term}` : ""}`;
  assert.deepEqual(await nodes(), result.nodes.map(label));
  if (result.protocol === "raft" || result.protocol === "zab") {
    assert.deepEqual(
      await logs(),
      result.nodes.map(({ state }) => ({ log: state.log, commit: state.commit })),
    );
  }
}

/** Checks that the page shows a run that has become shorter, at the violation that the binary finds in it. Returns its scenario. */
async function assertShrunk() {
  const [long, short] = (await page.locator(".shrunk").innerText())
    .replaceAll(",", "")
    .match(/\d+(?= steps)/g)
    .map(Number);
  assert.ok(short < long);
  assert.ok((await clock()).endsWith(`step ${short}`));
  const text = new URLSearchParams(new URL(page.url()).hash.slice(1)).get("text");
  writeFileSync(join(directory, "shrunk.txt"), text);
  assert.ok((await caption()).includes(labRun("raft", "--scenario", "shrunk.txt").violations[0].words));
  return text;
}

function post(path, headers, body) {
  return new Promise((resolve, reject) => {
    request(new URL(path, url), { method: "POST", headers, agent: false }, (response) =>
      resolve(response.resume().statusCode),
    )
      .on("error", reject)
      .end(body);
  });
}

describe("the playground", () => {
  before(async () => {
    [server, browser] = await Promise.all([startPlayground(), launch()]);
    url = server.url;
    page = await open(browser, `${url}#sandbox`);
    await idle();
  });
  afterEach(() => assert.deepEqual(page.problems.splice(0), []));
  after(async () => {
    await browser?.close();
    server?.stop();
    rmSync(directory, { recursive: true });
  });

  const figures = [
    ["Election", "raft", "election", /becomes leader of term 2/],
    ["Split vote", "raft", "split-vote", /term 1 has no leader/],
    ["Log replication", "raft", "log-replication", /the write of z succeeds/],
    ["Figure 7", "raft", "figure-7", /S7 deletes its entries from index 4 on/],
    ["Figure 8", "raft", "figure-8", /S5 becomes leader of term 5/],
    ["Stale leader", "raft", "stale-leader", /the write of lost fails/],
    ["Joint consensus", "raft", "joint-consensus", /the membership change is complete/],
    ["Paxos duel", "paxos", "short-duel", /the write of . succeeds/],
    ["Zab election", "zab", "election", /S5 joins the higher round 2/],
    ["Gossip", "gossip", "spreading", /S32 reads nothing/],
    ["Blocked 2PC", "2pc", "blocked", /none can know/],
  ];
  for (const [label, protocol, scenario, told] of figures) {
    test(`the figure "${label}" ends in the state that its scenario expects`, async () => {
      await click(label);
      await click("Go to the end");
      assert.match(await caption(), /^The run went as the scenario expects/);
      assert.match(await story(), told);
      await assertShows(labRun(protocol, "--scenario", scenario));
      await screenshot(page, `play-${protocol}-${scenario}`);
    });
  }

  test("every protocol plays in its view, with its invariants", async () => {
    for (const protocol of JSON.parse(run("lab", "list", "--json").stdout)) {
      await choose("Protocol", protocol.name);
      await click("Go to the end");
      assert.match(await caption(), /^The run went as the scenario expects/, protocol.name);
      assert.deepEqual(
        await page.locator(".invariants :is(.good, .unchecked) summary :first-child").allTextContents(),
        protocol.invariants,
      );
      assert.ok(
        (await page.locator(".pane :is(.entry.committed, .arrow, .beliefs rect.bad, .znodes progress)").count()) > 0,
        protocol.name,
      );
      await screenshot(page, `play-${protocol.name}`);
    }
  });

  test("liveness holds only after its check, and otherwise says why it is not checked", async () => {
    const unchecked = () => page.locator(".invariants .unchecked summary").allInnerTexts();
    await click("Blocked 2PC");
    await page.getByLabel("Timeline").fill("60");
    assert.ok((await nodes()).includes("Node A: blocked"));
    assert.match((await unchecked()).join(), /^termination\s+not checked\s+Because .* 1 of 4 nodes is down/);
    await freePlay();
    assert.match((await unchecked()).join(), /liveness\s+not checked\s+Because only the command check-liveness/);
    await command("check-liveness");
    assert.match(
      (await unchecked()).join(),
      /^linearizable-reads\s+not checked\s+Because no read has been answered[^,]*$/,
    );
    await command("crash 1-3");
    assert.match((await unchecked()).join(), /3 of 5 nodes are down/);
  });

  test("stepping back shows each earlier state again, and scrubbing goes back to the start", async () => {
    await click("Figure 7");
    const picture = () =>
      page
        .locator(":is(.stage, .pane, .story, .clock) *")
        .evaluateAll((all) =>
          all
            .map((part) =>
              [
                part.classList,
                part.getAttribute("transform"),
                part.getAttribute("stroke-dasharray"),
                part.textContent,
              ].join(),
            )
            .join("\n"),
        );
    const initial = await picture();
    await page.getByLabel("Timeline").fill("45");
    await button("Step forward").focus();
    const seen = [];
    for (let step = 0; step < 8; step++) {
      seen.push(await picture());
      await page.keyboard.press("ArrowRight");
    }
    assert.equal(new Set(seen).size, seen.length);
    await click("Step back");
    while (seen.length > 0) {
      assert.equal(await picture(), seen.pop());
      await page.keyboard.press("ArrowLeft");
    }
    await page.getByLabel("Timeline").fill("0");
    assert.equal(await picture(), initial);
  });

  test("playback stops at the scenario's end, goes on beyond it, and pauses", async () => {
    await click("Split vote");
    await choose("Speed", "64");
    await click("Play");
    await page.getByText("The run went as the scenario expects").waitFor();
    const end = Number.parseFloat(await clock());
    await click("Play");
    await page.waitForFunction(
      (time) => Number.parseFloat(document.querySelector(".clock").textContent) > time + 0.2,
      end,
    );
    await click("Pause");
    await button("Play").waitFor();
    await choose("Speed", "1");
  });

  test("clicks change the run, and its link and its saved scenario repeat it", async () => {
    await freePlay();
    const leader = /Node (S\d): leader/.exec((await nodes()).join())[1];
    const [one, other] = ["S1", "S2", "S3"].filter((name) => name !== leader);
    await click("Send a write");
    await page.locator(`.message[aria-label="Message append from ${leader} to ${one}"]`).press("Enter");
    await click("Drop");
    assert.match(await story(), new RegExp(`append message from ${leader} to ${one} is lost`));
    await selectNode(one);
    await click("Pause node");
    await click(`Cut the link to ${other}`);
    assert.equal(await page.locator(".link.cut").getAttribute("aria-label"), `Link between ${one} and ${other}, cut`);
    await click("Go to the end");
    assert.match(await story(), /the write of v1 succeeds/);
    assert.ok((await nodes()).includes(`Node ${one}: paused, term 1`));
    await click("Resume");
    await page.locator(".link.cut").dispatchEvent("click");
    await click("Repair");
    assert.equal(await page.locator(".link.cut").count(), 0);
    await selectNode(leader);
    await click("Crash");
    await click("Go to the end");
    assert.ok((await nodes()).includes(`Node ${leader}: down, term 1`));
    await click("Restart");
    await click("Go to the end");
    assert.equal((await nodes()).filter((node) => /follower/.test(node)).length, 4);

    const [download] = await Promise.all([page.waitForEvent("download"), click("Save")]);
    await download.saveAs(join(directory, "saved.txt"));
    const saved = labRun("raft", "--scenario", "saved.txt");
    assert.equal(saved.facts.commits, 1);
    await assertShows(saved);

    await click("Step back");
    await click("Share");
    const copy = await open(browser, await page.getByLabel("Link", { exact: true }).inputValue());
    await click("Close");
    await idle(copy);
    assert.deepEqual([await nodes(copy), await clock(copy)], [await nodes(), await clock()]);
    await copy.close();

    await openFile("saved.txt");
    await click("Go to the end");
    await assertShows(saved);
  });

  test("an action in the past replaces the later ones", async () => {
    await freePlay();
    await command("crash 1");
    await click("Go to the start");
    await command("crash 2");
    await click("Go to the end");
    assert.deepEqual(
      (await nodes()).filter((node) => /down/.test(node)),
      ["Node S2: down, term 0"],
    );
  });

  test("a changed run survives another scenario and a reload, with its moment", async () => {
    await freePlay();
    await command("crash 1");
    await command("run 70ms");
    const shown = async () => [await nodes(), await clock()];
    const before = await shown();
    await page.reload().then(() => idle());
    assert.deepEqual(await shown(), before);
    await click("Figure 7");
    await click("Figure 8");
    await click("Back to my run");
    assert.deepEqual(await shown(), before);
    await choose("Scenario", "election");
    await page.goBack();
    await page.locator(".node.down").waitFor();
    assert.deepEqual(await shown(), before);
  });

  test("a changed run survives the top bar, with its moment", async () => {
    await freePlay();
    await command("crash 1");
    await command("run 70ms");
    const shown = async () => [await nodes(), await clock()];
    const before = await shown();
    for (const way of [["sandbox"], ["tours", "sandbox"]]) {
      for (const fragment of way) await follow(page, fragment);
      await click("Back to my run");
      assert.deepEqual(await shown(), before);
      assert.equal(await page.getByRole("button", { name: "Back to my run" }).count(), 0);
    }
    await page.getByRole("link", { name: "Tours", exact: true }).click();
    await page.locator(".on-tours").waitFor();
    await page.goBack();
    await page.locator(".on-sandbox").waitFor();
    await idle();
    assert.deepEqual(await shown(), before);
  });

  test("an error covers no button", async () => {
    await freePlay();
    for (const fail of [() => command("jump"), () => follow(page, "protocol=chess")]) {
      await fail();
      const covered = await page.getByRole("alert").evaluate((alert) => {
        const { left, right, top, bottom } = alert.getBoundingClientRect();
        return [...document.querySelectorAll("button, select")].filter((one) => {
          const box = one.getBoundingClientRect();
          return !alert.contains(one) && box.left < right && box.right > left && box.top < bottom && box.bottom > top;
        }).length;
      });
      assert.equal(covered, 0);
    }
  });

  test("settings start the run again", async () => {
    await freePlay();
    await click("Settings");
    await page.locator("[name=seed]").fill("18446744073709551615");
    await page.locator("[name=servers]").fill("3");
    await page.locator("[name=pre-vote]").selectOption("off");
    await click("Start again");
    await click("Go to the end");
    writeFileSync(
      join(directory, "own.txt"),
      "protocol raft\nservers 3\nseed 18446744073709551615\nset pre-vote off\nrun 2s\n",
    );
    await assertShows(labRun("raft", "--scenario", "own.txt"));
  });

  test("a wrong variant's violation is shown at its step and its server", async () => {
    await freePlay();
    await choose("Variant", "commit-old-terms");
    await click("Find a run that violates an invariant");
    assert.match(await caption(), /^leader-completeness is violated .* S5 leads term 5 without/);
    assert.match(await page.locator(".invariants .bad summary").innerText(), /^leader-completeness\s+violated$/);
    assert.deepEqual(
      (await nodes()).filter((node) => /violation/.test(node)),
      ["Node S5: leader, term 5, violation"],
    );
    await screenshot(page, "play-violation");
    await click("Step back");
    assert.equal(await page.locator(".invariants .bad, .violated").count(), 0);

    await freePlay();
    await choose("Variant", "ack-before-sync"); // It has no scenario, so seeds are searched.
    await click("Find a run that violates an invariant");
    await assertShrunk();
  });

  test("the failing run on the screen shrinks, and the browser's Back returns to it", async () => {
    await follow(page, "protocol=raft&scenario=tour-stale-read");
    await command("write 3 needless");
    await click("Shrink this run");
    assert.doesNotMatch(await assertShrunk(), /needless/);
    await screenshot(page, "play-shrunk");
    await page.goBack();
    await button("Shrink this run").waitFor();
    assert.match(page.url(), /needless/);
  });

  test("a refusal says why, and ballots of different proposers look different", async () => {
    await click("Figure 7");
    await page.getByLabel("Timeline").fill(await page.getByLabel("Timeline").getAttribute("max"));
    await page.getByText("S7 refuses the append of S1: its entry at index 10 is of term 3, not 6.").click();
    assert.match(await page.getByLabel("Refusals").innerText(), /S7 refuses the append of S1: its entry at index 10/);
    assert.match(await page.locator(".reasons li").last().innerText(), /of term 3, not 6/);

    await choose("Protocol", "multi-paxos");
    const looks = new Map();
    for (const leader of [1, 3]) {
      await choose("Scenario", "");
      await command(`timeout ${leader} election`);
      await click("Go to the end");
      await command(`write ${leader} x`);
      await click("Go to the end");
      const entry = page.locator(".logs tbody .entry.committed").first();
      looks.set(
        await entry.locator("b").innerText(),
        await entry.evaluate((one) => getComputedStyle(one).backgroundColor),
      );
      await choose("Scenario", "failover");
    }
    assert.deepEqual([...looks.keys()], ["1.1", "1.3"]);
    assert.equal(new Set(looks.values()).size, 2);
  });

  test("traces of the lab and of the simulator open", async () => {
    const result = labRun("zab", "--scenario", "three-writes", "--trace", "lab.jsonl");
    await openFile("lab.jsonl");
    await click("Go to the end");
    await assertShows(result);
    assert.ok(await button("Save").isDisabled());

    assert.equal(run("sim", "--seed", "1", "--seconds", "5", "--trace", "sim.jsonl").status, 0);
    const text = readFileSync(join(directory, "sim.jsonl"), "utf8").slice(0, -10); // It ends within a line.
    writeFileSync(join(directory, "sim.jsonl"), text);
    const lines = text
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line));
    const states = lines[0].nodes.map(
      ({ id }) => lines.findLast((line) => line.event === "state" && line.server === id)?.state,
    );
    await openFile("sim.jsonl");
    await click("Go to the end");
    assert.deepEqual(
      (await logs()).map((row) => row.log),
      states.map((state) => state?.log ?? []),
    );
    assert.ok(states.some((state) => state?.log?.length > 0));
    await screenshot(page, "play-sim");
  });

  test("bad files, links and commands get an error, and values stay text", async () => {
    await freePlay();
    const error = () => page.getByRole("alert").innerText();
    const plan = '{"us":0,"step":0,"event":"plan","version":1,"nodes":[{"id":1}]}\n';
    for (const [content, reason] of [
      ['{"us":0}\n', /begins with the event `plan`/],
      [plan.replace('"version":1', '"version":2'), /version 2/],
      [`${plan}nonsense\n${plan}`, /Line 2 of bad.txt cannot be read: it is not JSON/],
      ["protocol raft\njump\n", /Line 2: `jump`: there is no command/],
    ]) {
      writeFileSync(join(directory, "bad.txt"), content);
      await openFile("bad.txt");
      assert.match(await error(), reason);
    }
    await command("crash 9");
    assert.match(await error(), /there is no node '9'/);
    await page.goto(`${url}#protocol=chess`);
    await page.getByText("There is no protocol 'chess'").waitFor();
    await command("write leader <img/src=x/onerror=alert(1)>");
    assert.match(await story(), /<img\/src=x\/onerror=alert\(1\)>/);
    assert.equal(await page.locator("main img").count(), 0);
  });

  test("it fits a phone, and works by keyboard", async () => {
    const phone = await open(browser, `${url}#protocol=raft&scenario=figure-7`, {
      viewport: { width: 375, height: 740 },
      colorScheme: "dark",
    });
    await idle(phone);
    await phone.keyboard.press("End");
    await phone.getByText("The run went as the scenario expects").waitFor();
    await phone.locator(".node").first().press("Enter");
    await phone.locator(".selected button:focus").waitFor();
    await phone.keyboard.press("Enter");
    await phone.locator('.node[aria-label^="Node S1: down"]').waitFor();
    assert.equal(await phone.evaluate(() => document.documentElement.scrollWidth), 375);
    assert.deepEqual(phone.problems, []);
    await screenshot(phone, "play-phone");
    await phone.close();
  });

  test(
    "the server refuses other hosts and origins, reports a taken port, and stops on SIGINT",
    { skip: !!folder },
    async () => {
      const json = { "Content-Type": "application/json" };
      const body = '{"protocol":"2pc"}';
      assert.equal(await post("/api/trace", json, body), 200);
      assert.equal(await post("/api/trace", { ...json, Host: "example.test" }, body), 403);
      assert.equal(await post("/api/trace", { ...json, Origin: "http://example.test" }, body), 403);
      assert.equal(await post("/api/trace", { "Content-Type": "text/plain" }, body), 403);
      assert.equal(await post("/api/trace", json, "{"), 400);
      const second = run("play", "--port", new URL(url).port);
      assert.deepEqual([second.status, /--port/.test(second.stderr)], [20, true]);
      const { child } = await startPlayground();
      child.kill("SIGINT");
      assert.deepEqual(await once(child, "exit"), [0, null]);
    },
  );
});
