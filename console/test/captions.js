// Compares a caption with its picture. In a built-in scenario, the `expect` lines before a `say` state what the caption claims.
// They are checked here against what the page shows, not against the simulation.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";

const CAPTION_LENGTH_MAX = 200;
const TEXT_PIXELS_MIN = 11;

/** The captions of each built-in scenario that has any, with their claims, by protocol and name. */
export function readCaptions() {
  const lab = new URL("../../src/simulation/lab/", import.meta.url);
  const scenarios = new Map();
  for (const protocol of readdirSync(lab, { withFileTypes: true }).filter((entry) => entry.isDirectory())) {
    if (!readdirSync(new URL(protocol.name, lab)).includes("testdata")) continue;
    for (const file of readdirSync(new URL(`${protocol.name}/testdata`, lab))) {
      const text = readFileSync(new URL(`${protocol.name}/testdata/${file}`, lab), "utf8");
      // The page does not show the run's counters, so claims about them are left to the scenario.
      const claimsOf = (lines) => lines.match(/(?<=^expect )[^=<>\s]+ .*/gm) ?? [];
      const steps = [...text.matchAll(/^((?:expect .*\n)*)say (.*)$/gm)].map(([, claims, caption]) => ({
        caption,
        claims: claimsOf(claims),
      }));
      if (steps.length > 0) scenarios.set(`${/^protocol (.*)$/m.exec(text)[1]} ${file.replace(".txt", "")}`, steps);
    }
  }
  return scenarios;
}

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
    return {
      name,
      status,
      term,
      role: status === "paused" ? /([\w-]+), paused/.exec(node.querySelector(".label").textContent)?.[1] : role,
    };
  });
  const ends = (selector, pattern) => all(selector).map((one) => pattern.exec(one.getAttribute("aria-label")).slice(1));
  const [flying, cuts] = [
    ends(".message[aria-label]", /^Message (\S+) from (\S+)/),
    ends(".link.cut", /^Link between (\S+) and (\S+),/),
  ];
  all(".stage .node").forEach((mark, index) => {
    const { name } = nodes[index];
    const arc = mark.querySelector(".timer .left")?.getAttribute("stroke-dasharray");
    Object.assign(nodes[index], {
      timer: arc && String(Math.floor(100 * Number.parseFloat(arc))),
      sending: [...new Set(flying.filter(([, from]) => from === name).map(([type]) => type))].sort().join(),
      cut: nodes
        .map((other) => other.name)
        .filter((other) => other !== name && cuts.some((link) => link.includes(name) && link.includes(other)))
        .join(),
      client: all(`.request[data-server="${name}"]`)
        .map(({ classList }) => ({ good: "ok", bad: "failed", warn: "waiting", routine: "unknown" })[classList[1]])
        .at(-1),
    });
  });
  const roles = all(".role").map((box) => box.getAttribute("aria-label"));
  const znodes = all('[aria-label="Znodes"] code').map((path) => path.textContent);
  const requests = all(".client .request").map((request) => request.textContent);
  const wrong = all(".entry.wrong").length;
  const arrows = all(".arrow .label").map((label) => label.textContent);
  const refusals = all(".reasons li").map((line) => line.textContent);
  const clipped = all(".entry small")
    .filter((value) => value.scrollWidth > value.clientWidth)
    .map((value) => value.textContent);
  const usual = document.querySelector('.tabs [aria-pressed="true"]').textContent;
  await show("State");
  all(".states tr").forEach((row, index) => {
    if (!nodes[index]) return; // The tour has not introduced this node yet.
    for (const field of all(".field", row))
      nodes[index][field.firstChild.textContent] ??= field.textContent
        .slice(field.firstChild.textContent.length)
        .trim();
  });
  if (await show("Logs")) {
    const column = (name) =>
      all(`.logs tbody .${name}`)
        .map((cell) => cell.textContent || "0")
        .join();
    all(".logs tbody tr:not(.incoming)").forEach((row, index) => {
      const entries = all(".entry:has(b), .entry.hole", row);
      const snapshot = /up to index (\d+), (.*)/.exec(row.querySelector(".snapshot")?.title ?? "");
      Object.assign(nodes[index], {
        log: entries.map((entry) => entry.querySelector("b")?.textContent.split(".")[0] ?? "_").join(),
        values: entries
          .map((entry) =>
            entry.matches(".hole")
              ? "_"
              : entry.matches(".configuration")
                ? "config"
                : (entry.querySelector("small")?.textContent ?? ""),
          )
          .join(),
        in_memory: all(".in-memory", row)
          .map((entry) => /^Index (\d+)/.exec(entry.title)[1])
          .join(),
        commit: row.querySelector(".commit")?.textContent,
        log_start: /^Index (\d+)/.exec(entries[0]?.title)?.[1] ?? String(Number(snapshot?.[1] ?? 0) + 1),
        snapshot: snapshot?.[2],
        snapshot_percent: row.previousElementSibling?.querySelector(".arriving b")?.textContent.replace(/\D/g, ""),
        next_index: column("next-index"),
        match_index: column("match-index"),
      });
    });
  }
  await show(usual);
  const story = all('.story li:not([data-kind="narration"])').map((line) => line.lastChild.textContent);
  return {
    nodes,
    roles,
    znodes,
    requests,
    wrong,
    arrows,
    refusals,
    clipped,
    story,
    violated: all(".invariants .bad summary :first-child").map((name) => name.textContent),
  };
}

const named = (servers) => servers.replace(/\b\d+\b/g, "S$&");

function holds(node, comparison) {
  const [, key, relation, number] = /^([\w-]+)(=|!=|[<>](?!=))(.*)$/.exec(comparison);
  // A scenario gives servers by their numbers, and the page must show their names.
  const wanted = /^(vote|voters|suspect|dead|left|cut)$/.test(key) ? (number === "0" ? "none" : named(number)) : number;
  const found = node[key] ?? ""; // The page leaves out empty lists.
  if (relation === "=") return found === wanted;
  if (found === "") return false;
  return { ">": Number(found) > Number(wanted), "<": Number(found) < Number(wanted), "!=": found !== wanted }[relation];
}

function subjectsOf(claim, nodes) {
  const [subject] = claim.split(" ");
  const listed = (part) =>
    /^\d+-\d+$/.test(part)
      ? nodes.slice(part.split("-")[0] - 1, part.split("-")[1])
      : [nodes.find((node) => node.name === named(part))];
  if (/^(story|violation|some|leader)$/.test(subject)) return [];
  return subject === "all" ? nodes : subject.split(",").flatMap(listed);
}

// What a caption may speak of, the key that states it, and whether the picture draws such a thing at all.
const hasLogs = ({ nodes }) => nodes.some((node) => node.commit !== undefined);
const SUBJECTS = [
  [/\btimers?\b/, "timer"],
  [/\b(disks?|memory)\b/, "in_memory", hasLogs],
  [/\bon (its|their|the) way\b|\b(left the machine|in flight|sends|travels)\b/, "sending"],
  [/\b(cuts?|splits|partition|heals|reconnected)\b/, "cut"],
  [/\bclient\b/, "client", ({ requests }) => requests.length > 0],
  [/\b(crash(es)?|(is|are|three) down|paused|frozen|resumes)\b|\b(S\d|leader|servers) returns?[.,]/, "status"],
  [/\b(leads|elect(s|ed)?|S\d wins|candidate|follows|steps down|is the leader)\b/, "role"],
  [/\bcommit/, "commit", hasLogs],
  [/\b(for|in|to|wins|leads) (term|epoch) \d/, "term"],
];

/** The things and servers that a caption's statements speak of, but none of its claims. Its question states nothing. */
export function unclaimed({ caption, claims }, shown) {
  const statement = caption.replace(/(?<=\. )[^.]*\?$/, "");
  const subjects = claims.flatMap((claim) => subjectsOf(claim, shown.nodes)).map(({ name }) => name);
  const isClaimed = (key) => claims.some((claim) => new RegExp(` ${key}[=!<>]`).test(claim));
  return [
    ...SUBJECTS.filter(
      ([words, key, isDrawn]) => words.test(statement) && (isDrawn?.(shown) ?? true) && !isClaimed(key),
    ).map(([, key]) => key),
    ...new Set(statement.match(/\bS\d+\b/g)?.filter((name) => !subjects.includes(name))),
  ];
}

function isShown(claim, { nodes, story, violated, wrong }) {
  const [subject, ...words] = claim.split(" ");
  if (subject === "story") return story.some((line) => line.includes(words.join(" ")));
  if (subject === "violation")
    return violated.includes(words[0]) && (wrong > 0 || !/^(leader-completeness|state-machine-safety)$/.test(words[0]));
  const fits = (node) => words.every((comparison) => holds(node, comparison));
  if (subject === "some") return nodes.some(fits);
  if (subject === "leader") return nodes.some((node) => node.role === "leader" && fits(node));
  return subjectsOf(claim, nodes).every(fits);
}

/** The other drawings must agree with the nodes and the story. */
function assertConsistent({ nodes, roles, znodes, requests, arrows, refusals, story }) {
  for (const box of roles) {
    const role = box.split(":")[0];
    assert.equal(
      box,
      `${role}: ${nodes.filter((node) => node.role.replace("pre-", "") === role).map((node) => node.name)}`,
    );
  }
  for (const label of arrows.filter((one) => /^(accept|accepted|promise) /.test(one)))
    assert.match(label, /\d\.\d:\S|\(none\)/, "an arrow of Paxos has no value");
  for (const [refusal, name, index] of refusals
    .map((one) => /^S(\d) refuses .* no entry at index (\d+)/.exec(one))
    .filter(Boolean)) {
    const { log, log_start: start } = nodes[name - 1];
    assert.ok(
      Number(start) + log.split(",").filter(Boolean).length <= Number(index),
      `the log has that entry by now: ${refusal}`,
    );
  }
  for (const [refusal, name, ballot] of refusals
    .map((one) => /^Acceptor (\S+) .* promised (\S+)\.$/.exec(one))
    .filter(Boolean)) {
    assert.equal(nodes.find((node) => node.name === name).promised, ballot, refusal);
  }
  if (znodes.length > 0) assert.deepEqual(znodes.sort(), nodes[0].znodes.split(",").sort());
  const [, value] = story.map((line) => /^A client asks \S+ to (?:write (\S+)|read)\.$/.exec(line)).find(Boolean) ?? [];
  if (value && requests.length > 0) {
    const answer = story
      .map((line) => new RegExp(`the write of ${value} (succeeds|fails)|^A client asks`).exec(line))
      .find(Boolean)[1];
    assert.match(
      requests.at(-1),
      new RegExp(
        `^write ${value.slice(0, 5)}.*: ${{ succeeds: "ok", fails: "failed" }[answer] ?? "(waiting|unknown)"}$`,
      ),
    );
  }
}

/** Runs in the page. The texts that are too small, and the parts that do not fit. */
function findFlaws(pixelsMin) {
  const small = [...document.querySelectorAll(".theatre svg text")].filter(
    (text) => Number.parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a < pixelsMin - 0.1,
  );
  const cramped = [document.documentElement, ...document.querySelectorAll(".figures, .pane, .pane .scroll")].filter(
    (box) => box.scrollHeight > box.clientHeight + 2 || box.scrollWidth > box.clientWidth + 2,
  );
  return [
    ...small.map((text) => `small: ${text.textContent}`),
    ...cramped.map((box) => `scrolls: ${box.className || box.tagName}`),
  ];
}

/** Runs in the page. The visible texts that cover each other, or that cover a node or the client's box, or leave the stage. */
function findOverlaps() {
  // A line's box is higher than its letters, so lines that follow each other closely would seem to overlap.
  const lettersOf = ({ left, right, top, bottom, height }) => ({
    left,
    right,
    top: top + 0.18 * height,
    bottom: bottom - 0.18 * height,
  });
  const common = (a, b) => ({
    left: Math.max(a.left, b.left),
    right: Math.min(a.right, b.right),
    top: Math.max(a.top, b.top),
    bottom: Math.min(a.bottom, b.bottom),
  });
  const hasArea = ({ left, right, top, bottom }) => right - left > 1 && bottom - top > 1;
  const texts = [];
  const walker = document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    const element = node.parentElement;
    if (!node.data.trim() || !element.checkVisibility()) continue;
    const clips = [];
    for (let outer = element; outer; outer = outer.parentElement) {
      if (getComputedStyle(outer).overflow !== "visible") clips.push(outer.getBoundingClientRect());
    }
    const range = document.createRange();
    range.selectNodeContents(node);
    for (const line of range.getClientRects()) {
      const box = clips.reduce(common, lettersOf(line));
      if (hasArea(box)) texts.push({ element, words: node.data, box });
    }
  }
  const found = texts.flatMap((one, index) =>
    texts
      .slice(index + 1)
      .filter((other) => hasArea(common(one.box, other.box)))
      .map((other) => `"${one.words}" covers "${other.words}"`),
  );
  for (const call of document.querySelectorAll(".call path")) {
    const points = Array.from({ length: 50 }, (_, index) =>
      call.getPointAtLength((call.getTotalLength() * index) / 50).matrixTransform(call.getScreenCTM()),
    );
    for (const body of document.querySelectorAll(".node .body")) {
      const { left, top, width } = body.getBoundingClientRect();
      if (points.some(({ x, y }) => Math.hypot(x - left - width / 2, y - top - width / 2) < width / 2))
        found.push(`the call to ${call.dataset.server} goes through ${body.closest(".node").ariaLabel}`);
    }
  }
  const stage = document.querySelector(".stage")?.getBoundingClientRect();
  for (const { element, words, box } of texts.filter((text) => text.element.closest(".stage .label, .client"))) {
    if (
      box.left < stage.left - 1 ||
      box.right > stage.right + 1 ||
      box.top < stage.top - 1 ||
      box.bottom > stage.bottom + 1
    )
      found.push(`"${words}" leaves the stage`);
    for (const shape of element.closest(".stage").querySelectorAll(".body, .client rect")) {
      if (shape.parentElement === element.closest(".client")) continue;
      const { left, right, top, bottom, width } = shape.getBoundingClientRect();
      const [x, y] = [(left + right) / 2, (top + bottom) / 2];
      const distance = Math.hypot(Math.max(box.left - x, x - box.right, 0), Math.max(box.top - y, y - box.bottom, 0));
      if (shape.matches("circle") ? distance < width / 2 : hasArea(common(box, { left, right, top, bottom })))
        found.push(`"${words}" covers the shape of ${shape.parentElement.getAttribute("aria-label")}`);
    }
  }
  return found;
}

/** Checks the page, which shows this caption, and returns what it shows. `before` is that of the scenario's previous caption. */
export async function assertAgrees(page, name, { caption, claims }, before) {
  assert.ok(
    caption.length <= CAPTION_LENGTH_MAX && claims.length > 0,
    `${name}: too long, or without a claim: ${caption}`,
  );
  const shown = await page.evaluate(readPage);
  for (const claim of claims)
    assert.ok(isShown(claim, shown), `${name}: the page does not show \`${claim}\`: ${JSON.stringify(shown.nodes)}`);
  for (const [, leader] of caption.matchAll(/\b(S\d) (?:still )?(?:leads|is the leader)\b/g)) {
    assert.ok(isShown(`${leader} role=leader`, shown), `${name}: ${leader} is not drawn as a leader: ${caption}`);
  }
  const failures = (one) => one?.requests.filter((request) => request.endsWith("failed")) ?? [];
  if (failures(shown).length > failures(before).length)
    assert.match(caption, /fail/, `${name}: the caption does not explain "${failures(shown).at(-1)}"`);
  assert.deepEqual(shown.clipped, [], `${name}: values are cut off`);
  assertConsistent(shown);
  return shown;
}

export const flawsOf = (page) => page.evaluate(findFlaws, TEXT_PIXELS_MIN);
export const overlapsOf = (page) => page.evaluate(findOverlaps);
