// The built site as a visitor uses it. `./check --long playground` runs this, with SITE naming the folder.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { launch, open, screenshot } from "./browser.js";
import { follow, idle, offScreen, PHONE, serveFolder } from "./playground.js";

const site = process.env.SITE;
let server, browser;

/** A test on a new page. It fails on any request to another host, any missing file and any script error. */
function visit(name, address, steps, options = {}) {
  const skip = Boolean(process.env.FIREFOX && options.colorScheme) && "Playwright cannot set Firefox's color scheme";
  test(name, { skip }, async () => {
    const page = await open(browser, `${server.url}assets/site.css`, options);
    page.on("response", (response) => {
      if (!response.ok() && !response.url().endsWith("/favicon.ico"))
        page.problems.push(`${response.status()} for ${response.url()}`);
    });
    await page.goto(server.url + address);
    await steps(page);
    assert.deepEqual(page.problems, []);
    await page.close();
  });
}

const link = (page, name) => page.locator("article").getByRole("link", { name }).first();
const title = (page, name) => page.locator("article > h1", { hasText: name }).waitFor();
const results = (page) => page.locator(".md-search-result__item > a");

async function search(page, query) {
  const field = page.getByRole("textbox", { name: "Search" });
  for (const [text, state] of [
    ["", /Type to start/],
    [query, /matching document/],
  ]) {
    await field.fill(text);
    await field.press("End"); // The theme searches when a key is released.
    await page.locator(".md-search-result__meta", { hasText: state }).waitFor();
  }
}

describe("the site", () => {
  before(async () => {
    assert.ok(site, "SITE must name the folder that packaging/build-site wrote");
    [server, browser] = await Promise.all([serveFolder(site), launch()]);
  });
  after(async () => {
    await browser?.close();
    server?.stop();
  });

  visit("a search leads to a lesson, its folded answer and its production code", "", async (page) => {
    await screenshot(page, "site-home");
    await search(page, "avalanche");
    assert.equal(await page.locator('.md-search-result a[href*="/spec/"]').count(), 0);
    await screenshot(page, "site-search");
    await results(page).first().click();
    await title(page, "avalanche and penetration");
    assert.equal(await page.getByText("Bloom filter").isVisible(), false);
    await page.locator("article summary").click();
    await page.locator("em", { hasText: "Bloom filter" }).waitFor();
    await screenshot(page, "site-lesson");
    await link(page, "tree_cache.cpp").click();
    await page.locator("code", { hasText: "TreeCache::read(" }).waitFor();
    await screenshot(page, "site-source");
  });

  visit("the search finds settings, flags and Chinese terms, also by a part", "course/", async (page) => {
    await screenshot(page, "site-syllabus");
    const terms = ["复制状态机", "两阶段提交", "CAP 定理", "雪崩"];
    const wanted = [
      ["jute.maxbuffer", "settings.html"],
      ["--max-attempts", "command-line.html"],
    ];
    for (const [query, address] of [...wanted, ...terms.map((term) => [term, "course/index.html"])]) {
      await search(page, query);
      const found = await results(page).evaluateAll((links) => links.map(({ href }) => href));
      assert.ok(
        found.some((href) => href.startsWith(server.url + address)),
        `${query} finds ${found}`,
      );
    }
    assert.doesNotMatch(await page.locator(".md-search-result").innerText(), /Missing/);
    await screenshot(page, "site-chinese");
  });

  visit(
    "the pages follow the system's dark mode",
    "concepts.html",
    async (page) => {
      await page.locator('body[data-md-color-scheme="slate"]').waitFor();
      await screenshot(page, "site-dark");
      await page.emulateMedia({ colorScheme: "light" });
      await page.locator('body[data-md-color-scheme="default"]').waitFor();
    },
    { colorScheme: "dark" },
  );

  visit("diagrams are drawn", "internals/architecture.html", async (page) => {
    await page.locator(".diagram svg", { hasText: "subtree_blocking" }).scrollIntoViewIfNeeded();
    await page.locator(".diagram svg", { hasText: "Follower A" }).waitFor();
    await screenshot(page, "site-diagram");
  });

  visit("a lesson leads to a challenge, which is graded and remembered", "course/primary-backup.html", async (page) => {
    const answer = await page.locator("pre", { hasText: "promote S2" }).innerText();
    await link(page, "Lose a write in a failover").click();
    for (const [text, verdict] of [
      [answer, ".verdict.bad"],
      [`cut S1 S2\n${answer}`, ".verdict.good"],
    ]) {
      await idle(page);
      await page.getByLabel("Your solution").fill(text);
      await page.getByRole("button", { name: "Check", exact: true }).click();
      await page.locator(verdict).waitFor();
    }
    await screenshot(page, "site-challenge");
    await page.getByRole("link", { name: "Course", exact: true }).click();
    await title(page, "A course on consensus");
    await page.locator(".md-tabs").getByRole("link", { name: "Playground" }).click();
    await idle(page);
    await follow(page, "challenges");
    await page.locator(".cards li.solved", { hasText: "Lose a write in a failover" }).waitFor();
  });

  visit(
    "a lesson and its tour fit a phone",
    "course/membership.html",
    async (page) => {
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
      await screenshot(page, "site-phone-lesson");
      await link(page, "Learners and joint consensus").click();
      await page.locator(".tour").waitFor();
      await idle(page);
      let captions = 0;
      while (await page.locator(".tour").isVisible()) {
        assert.ok(++captions < 100, "the tour does not end");
        assert.deepEqual(await offScreen(page, ".tour, .details"), []);
        if (captions === 3) await screenshot(page, "site-phone-tour");
        await page.locator(".tour .primary").click();
        await idle(page);
      }
      assert.ok(captions > 3);
      await page.locator(".tour-end").waitFor();
      await screenshot(page, "site-phone-end");
    },
    { viewport: PHONE },
  );

  visit("every link from a lesson opens in the playground", "play/", async (page) => {
    const lessons = readdirSync(join(site, "course"))
      .filter((name) => name.endsWith(".html"))
      .map((name) => readFileSync(join(site, "course", name), "utf8"));
    const fragments = new Set(lessons.join("").match(/(?<=play\/index\.html#)[^"]+/g));
    assert.ok(fragments.size > 20);
    await idle(page);
    for (const fragment of fragments) {
      await follow(page, fragment.replaceAll("&amp;", "&"));
      assert.deepEqual(await page.getByRole("alert").allTextContents(), [], fragment);
    }
  });
});
