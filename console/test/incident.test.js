// Looking back at an incident after all servers have restarted.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { launch, open, screenshot } from "./browser.js";
import { startCluster, until } from "./cluster.js";

const OUTAGE_MS = 8000;
let browser, cluster;

before(async () => void ([browser, cluster] = await Promise.all([launch(), startCluster()])));
after(() => Promise.all([browser?.close(), cluster?.stop()]));

const healthy = () => until("a healthy cluster", async () => (await cluster.api("cluster")).state === "healthy");

test("a lost quorum is found with its length after every server was killed", async () => {
  await healthy();
  await cluster.recorded(1, 2, 3);
  const beforeLoss = Date.now();
  await cluster.kill(1);
  await cluster.kill(2);
  const lost = Date.now();
  await until("the outage to last", () => Date.now() > lost + OUTAGE_MS);
  await cluster.recorded(3);
  await cluster.kill(3); // The only witness dies while the outage is open.
  for (const server of [1, 2, 3]) await until("the start", () => cluster.order("start", server));
  await healthy();
  const longestMs = Date.now() - beforeLoss;
  for (const server of [1, 2, 3]) {
    await cluster.recorded(1, 2, 3);
    await cluster.kill(server);
    await until("the start", () => cluster.order("start", server));
    await healthy();
  }

  const middle = lost + OUTAGE_MS / 2;
  const { outages, changes } = await until("all records", async () => {
    const answer = await cluster.api("leader/changes");
    return answer.unreachable.length === 0 && answer;
  });
  const outage = outages.find(({ began_ms, ended_ms }) => began_ms < middle && middle < ended_ms);
  assert.ok(outage?.length_ms > OUTAGE_MS - 2000 && outage.length_ms < longestMs + 5000, JSON.stringify(outages));
  const election = changes.findLast(({ time_ms }) => time_ms > middle);
  assert.equal(election.leaderless_ms, outage.length_ms);
  assert.doesNotMatch(election.reason, /first election/);

  const page = await open(browser, cluster.url(2));
  const rows = page
    .getByRole("table", { name: "Outages" })
    .getByRole("row")
    .filter({ hasText: "server 1 was down, server 2 was down" });
  await rows.first().waitFor();
  const shown = (await rows.allTextContents()).map((text) => 1000 * Number(/no quorum for ([\d.]+) s/.exec(text)?.[1]));
  assert.ok(
    shown.some((ms) => Math.abs(ms - outage.length_ms) < 1000),
    `${shown} lacks ${outage.length_ms}`,
  );
  await rows.first().scrollIntoViewIfNeeded();
  await screenshot(page, "outages");
  assert.deepEqual(page.problems, []);
});
