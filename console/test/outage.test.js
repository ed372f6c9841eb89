// The console of a server that is paused, and of one without a quorum.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { launch, open, screenshot } from "./browser.js";
import { startCluster, until } from "./cluster.js";

let browser, cluster;

before(async () => {
  [browser, cluster] = await Promise.all([launch(), startCluster({ settings: ["forceSync=no"] })]);
});
after(() => Promise.all([browser?.close(), cluster?.stop()]));

const healthy = () =>
  until("a healthy cluster", async () => {
    const answer = await cluster.api("cluster");
    return answer.state === "healthy" && answer;
  });

/** In the page: no timer of more than 4 s ever ends. So the page's own patience is tested, and not the machine's speed. */
function dropLongTimers() {
  const realTimeout = setTimeout;
  window.setTimeout = (task, ms, ...rest) => (ms > 4000 ? 0 : realTimeout(task, ms, ...rest));
  AbortSignal.timeout = () => new AbortController().signal;
}

test("the page of a paused server says so within 4 s, and recovers", async () => {
  const follower = (await healthy()).leader === "3" ? 2 : 3;
  const page = await open(browser, cluster.url(follower));
  await page.evaluate(dropLongTimers);
  await page.getByText(/^Running, with/).waitFor();
  await cluster.order("pause", follower);
  try {
    await page.getByRole("alert").getByText("does not answer").waitFor();
    await page.locator(".health").waitFor({ state: "detached" });
    await screenshot(page, "cluster-paused");
  } finally {
    await cluster.order("unpause", follower);
  }
  await page.locator(".health").waitFor();
  assert.deepEqual(page.problems, []);
  await page.close();
});

test("without a quorum, the console shows the next step, an earlier crash, and the data", async () => {
  await until("a write", () => cluster.api("znode/create", { path: "/kept", data: "still here" }));
  // The leader crashes while another server is down. So it votes in the next election, which is the first that it sees.
  // On a busy machine, a vote may be split, and then the crash is staged again.
  const { crashed, witness, term } = await until("a crash that one election follows", async () => {
    const before = await healthy();
    const crashed = Number(before.leader);
    const [witness, absent] = [1, 2, 3].filter((server) => server !== crashed);
    await cluster.recorded(crashed);
    await cluster.kill(absent);
    await cluster.kill(crashed);
    await until("the start", () => cluster.order("start", crashed));
    await until("the election", async () => (await fetch(`${cluster.url(crashed)}/readyz`)).ok);
    const [{ term }, earlier] = (await cluster.api("leader/changes", undefined, witness)).changes;
    if (Number(term) === Number(before.term) + 1 && earlier.term === before.term) return { crashed, witness, term };
    await until("the start", () => cluster.order("start", absent));
  });
  await cluster.kill(witness);
  const page = await open(browser, cluster.url(crashed));
  await page.getByRole("status").getByText("No quorum").waitFor();
  const changes = page.getByRole("table", { name: "Leader changes" });
  const change = changes.getByRole("row").filter({ has: page.getByRole("cell", { name: term, exact: true }) });
  assert.match(await change.textContent(), new RegExp(`crash The process of server ${crashed} ended`));
  await until("the doctor's step", async () => {
    const { instructions } = (await cluster.api("doctor", undefined, crashed)).step;
    await page.getByRole("button", { name: "Examine again" }).click();
    const shown = await page.getByRole("region", { name: "Next step" }).textContent({ timeout: 5000 });
    return instructions.length > 0 && instructions.every(({ text, command }) => shown.includes(text + (command ?? "")));
  });
  await page.setViewportSize({ width: 1360, height: 1900 });
  await screenshot(page, "cluster-no-quorum");

  await page.getByRole("link", { name: "Data" }).click();
  await page.getByRole("treeitem", { name: "kept" }).click();
  await page.getByRole("region", { name: "Value" }).getByText("still here").waitFor();
  await page.getByText("This server has no leader").waitFor();
  await page.getByRole("button", { name: "Export…" }).click();
  await page.getByRole("button", { name: "Download" }).click();
  await page.getByText("the file may lack the latest changes").waitFor();
  await page.getByRole("button", { name: "History" }).click();
  await page.locator(".changes > li").getByText("/kept").waitFor();
  await page.getByLabel("Path or search text").fill("ep");
  await page.keyboard.press("Enter");
  await page.getByText(/\d match(es)? in/).waitFor();
  assert.deepEqual(page.problems, []);
});
