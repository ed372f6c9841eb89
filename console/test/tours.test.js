// Every step of every tour, in Chromium at 1280x720. In a tour's scenario, the `expect` lines before a caption state what it
// claims. They are checked here against what the page shows, not against the simulation.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { after, afterEach, before, describe, test } from "node:test";
import { launch, open, screenshot } from "./browser.js";
import { startPlayground } from "./playground.js";

const CAPTION_LENGTH_MAX = 160;
const TEXT_PIXELS_MIN = 11;
const TOURS = ["raft", "paxos", "zab", "zookeeper", "gossip", "transactions"];
const viewport = { width: 1280, height: 720 };

/** The captions of each tour scenario with their claims, by protocol and name. */
function readChapters() {
  const lab = new URL("../../src/lab/", import.meta.url);
  const chapters = new Map();
  for (const protocol of readdirSync(lab, { withFileTypes: true }).filter((entry) => entry.isDirectory())) {
    if (!readdirSync(new URL(protocol.name, lab)).includes("testdata")) continue;
    for (const file of readdirSync(new URL(`${protocol.name}/testdata`, lab)).filter((name) => name.startsWith("tour-"))) {
      const text = readFileSync(new URL(`${protocol.name}/testdata/${file}`, lab), "utf8");
      const steps = [...text.matchAll(/^((?:expect .*\n)*)say (.*)$/gm)].map(([, claims, caption]) => ({ caption, claims: claims.match(/(?<=^expect ).*/gm) ?? [] }));
      chapters.set(`${/^protocol (.*)$/m.exec(text)[1]} ${file.replace(".txt", "")}`, steps);
    }
  }
  return chapters;
}

let server, browser, page;
const chapters = readChapters();
const visited = new Set();

const idle = (on = page) => on.locator('main[aria-busy="false"]').waitFor();
const click = (name, on = page) => on.getByRole("button", { name, exact: true }).click().then(() => idle(on));
const caption = (on = page) => on.locator(".tour p").first().innerText();

/** Runs in the page. Reads each node's state from the stage, the logs and the table of states, under the keys of a scenario. */
async function readPage() {
  const all = (selector, root = document) => [...root.querySelectorAll(selector)];
  const show = async (name) => {
    const tab = all(".tabs button").find((one) => one.textContent === name);
    tab?.click();
    await new Promise((resolve) => setTimeout(resolve));
    return !!tab;
  };
  const nodes = all(".stage .node").map((node) => {
    const [, name, role, term] = /^Node (\S+): ([\w-]+)(?:, term (\d+))?/.exec(node.getAttribute("aria-label"));
    const status = /^(down|paused)$/.test(role) ? role : "up";
    return { name, status, term, role: status === "paused" ? /([\w-]+), paused/.exec(node.querySelector(".label").textContent)?.[1] : role };
  });
  const roles = all(".role").map((box) => box.getAttribute("aria-label"));
  const znodes = all('[aria-label="Znodes"] code').map((path) => path.textContent);
  const requests = all(".client .request").map((request) => request.textContent);
  const wrong = all(".entry.wrong").length;
  const usual = document.querySelector('.tabs [aria-pressed="true"]').textContent;
  await show("State");
  all(".states tr").forEach((row, index) => {
    for (const field of all(".field", row)) nodes[index][field.firstChild.textContent] ??= field.textContent.slice(field.firstChild.textContent.length).trim();
  });
  if (await show("Logs")) {
    const column = (name) => all(`.logs tbody .${name}`).map((cell) => cell.textContent || "0").join();
    all(".logs tbody tr").forEach((row, index) => {
      const entries = all(".entry:has(b), .entry.hole", row);
      const snapshot = /up to index (\d+), (.*)/.exec(row.querySelector(".snapshot")?.title ?? "");
      Object.assign(nodes[index], {
        log: entries.map((entry) => entry.querySelector("b")?.textContent.split(".")[0] ?? "_").join(),
        values: entries.map((entry) => (entry.matches(".hole") ? "_" : (entry.querySelector("small")?.textContent ?? ""))).join(),
        commit: row.querySelector(".commit")?.textContent,
        log_start: String(Number(snapshot?.[1] ?? 0) + 1),
        snapshot: snapshot?.[2],
        snapshot_percent: row.querySelector(".arriving")?.textContent.replace(/\D/g, ""),
        next_index: column("next-index"),
        match_index: column("match-index"),
      });
    });
  }
  await show(usual);
  const story = all('.story li:not([data-kind="narration"])').map((line) => line.lastChild.textContent);
  return { nodes, roles, znodes, requests, wrong, story, violated: all(".invariants .bad summary :first-child").map((name) => name.textContent) };
}

function holds(node, comparison) {
  const [, key, relation, wanted] = /^([\w-]+)(=|!=|>)(.*)$/.exec(comparison);
  const found = node[key] ?? ""; // The page leaves out empty lists.
  return relation === ">" ? Number(found) > Number(wanted) : relation === "=" ? found === wanted : found !== wanted && found !== "";
}

function isShown(claim, { nodes, story, violated, wrong }) {
  const [subject, ...words] = claim.split(" ");
  if (subject === "story") return story.some((line) => line.includes(words.join(" ")));
  if (subject === "violation") return violated.includes(words[0]) && wrong > 0;
  const fits = (node) => words.every((comparison) => holds(node, comparison));
  if (subject === "some") return nodes.some(fits);
  const named = (part) => (/^\d+-\d+$/.test(part) ? nodes.slice(part.split("-")[0] - 1, part.split("-")[1]) : [nodes.find((node) => node.name === part)]);
  return (subject === "all" ? nodes : subject.split(",").flatMap(named)).every(fits);
}

/** The other drawings must agree with the nodes and the story. */
function assertConsistent({ nodes, roles, znodes, requests, story }) {
  for (const box of roles) {
    const role = box.split(":")[0];
    assert.equal(box, `${role}: ${nodes.filter((node) => node.role.replace("pre-", "") === role).map((node) => node.name)}`);
  }
  if (znodes.length > 0) assert.deepEqual(znodes.sort(), nodes[0].znodes.split(",").sort());
  const [, value] = story.map((line) => /^A client asks \S+ to (?:write (\S+)|read)\.$/.exec(line)).find(Boolean) ?? [];
  if (value && znodes.length === 0) {
    const answer = story.map((line) => new RegExp(`the write of ${value} (succeeds|fails)|^A client asks`).exec(line)).find(Boolean)[1];
    assert.match(requests.at(-1), new RegExp(`^write ${value.slice(0, 5)}.*: ${{ succeeds: "ok", fails: "failed" }[answer] ?? "(waiting|unknown)"}$`));
  }
}

/** Runs in the page. The texts that are too small, and the parts that do not fit. */
function findFlaws(pixelsMin) {
  const small = [...document.querySelectorAll(".theatre svg text")].filter((text) => Number.parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a < pixelsMin - 0.1);
  const cramped = [document.documentElement, ...document.querySelectorAll(".figures, .pane, .pane .scroll")].filter((box) => box.scrollHeight > box.clientHeight + 2 || box.scrollWidth > box.clientWidth + 2);
  return [...small.map((text) => `small: ${text.textContent}`), ...cramped.map((box) => `scrolls: ${box.className || box.tagName}`)];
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
  });

  for (const tour of TOURS) {
    test(`the tour "${tour}" runs to its end, and the page shows what each caption says`, async () => {
      await page.getByLabel("Tours").selectOption(tour).then(() => idle());
      const flaws = [];
      for (let number = 1; await page.locator(".tour").isVisible(); ) {
        const run = new URLSearchParams(new URL(page.url()).hash.slice(1));
        const name = `${run.get("protocol")} ${run.get("scenario")}`;
        visited.add(name);
        for (const step of chapters.get(name)) {
          assert.equal(await caption(), step.caption);
          assert.ok(step.caption.length <= CAPTION_LENGTH_MAX && step.claims.length > 0, `too long, or without a claim: ${step.caption}`);
          await screenshot(page, `tour-${tour}-${String(number++).padStart(2, "0")}`);
          flaws.push(...(await page.evaluate(findFlaws, TEXT_PIXELS_MIN)).map((flaw) => `${name}: ${flaw}`));
          const shown = await page.evaluate(readPage);
          for (const claim of step.claims) assert.ok(isShown(claim, shown), `${name}: the page does not show \`${claim}\`: ${JSON.stringify(shown.nodes)}`);
          assertConsistent(shown);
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

  test("a candidate's label counts only the votes that have reached it", async () => {
    await click("Tour of Raft");
    for (const name of ["Next", "Next"]) await click(name);
    assert.equal(await page.locator('.message[aria-label^="Message vote-reply"]').count(), 4);
    assert.equal(await page.locator('.node[aria-label^="Node 2:"] .label').textContent(), "candidate, 1 vote");
  });

  test("in the last step of Raft's tour, firing a timer starts an election", async () => {
    await click("Tour of Raft");
    while (await page.getByRole("button", { name: "Next" }).isVisible()) await click("Next");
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
});
