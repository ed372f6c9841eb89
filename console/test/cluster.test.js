// The Cluster, Sessions and Traffic pages, against three servers.

import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { after, before, test } from "node:test";
import { launch, open, screenshot } from "./browser.js";
import { logIn, startCluster, until } from "./cluster.js";

let cluster;
let browser;
const sockets = [];

before(async () => {
  [cluster, browser] = await Promise.all([
    startCluster({ settings: ["minSessionTimeout=1000", "maxSessionTimeout=600000", "tickTime=500"] }),
    launch(),
  ]);
});
after(async () => {
  sockets.forEach((socket) => socket.destroy());
  await Promise.all([browser?.close(), cluster?.stop()]);
});

const rowOf = (page, table, text) =>
  page.getByRole("table", { name: table }).getByRole("row").filter({ hasText: text });

async function roles() {
  const { leader } = await until("a healthy cluster", async () => {
    const answer = await cluster.api("cluster");
    return answer.state === "healthy" && answer;
  });
  return [Number(leader), ...[1, 2, 3].filter((server) => server !== Number(leader))];
}

/** Opens a session whose client never says anything again, and returns its id. */
function silentSession(server, timeoutMs) {
  return until("a session", async () => {
    const socket = connect(cluster.clientPort(server), "127.0.0.1").on("error", () => undefined);
    sockets.push(socket);
    const request = Buffer.alloc(48);
    request.writeInt32BE(44, 0);
    request.writeInt32BE(timeoutMs, 16);
    request.writeInt32BE(16, 28); // The length of the empty password.
    socket.write(request);
    const [reply] = await Promise.race([once(socket, "data"), once(socket, "close")]);
    return `0x${reply.readBigUInt64BE(12).toString(16)}`;
  });
}

test("an expired session is listed with its reason, on another member", async () => {
  const id = await silentSession(2, 1000);
  const page = await open(browser, `${cluster.url(1)}/#/sessions?view=ended`);
  await rowOf(page, "Ended sessions", id)
    .getByText(/server 2.* timeout of 1 s/i)
    .waitFor();
  await page.getByRole("link", { name: id }).click();
  await page.getByRole("heading", { name: `Session ${id}` }).waitFor();
  await page.getByText("expired", { exact: true }).waitFor();
  await page.getByText("Silent since").waitFor();
  await screenshot(page, "session-expired");
  assert.deepEqual(page.problems, []);
  await page.close();
});

test("an operator ends a session with the keyboard", async () => {
  const id = await silentSession(3, 600_000);
  const page = await open(browser, `${cluster.url(1)}/#/sessions`);
  await rowOf(page, "Live sessions", id).getByText("hidden").waitFor();
  await logIn(page, "super", cluster.password);
  await page.getByRole("searchbox").fill(id);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "End session" }).press("Enter");
  await page.getByRole("dialog").getByRole("button", { name: "End session" }).press("Enter");
  await page.getByText("An operator (digest:super) ended it through server 1.").waitFor();
  assert.deepEqual(page.problems, []);
  await page.close();
});

test("a busy path is shown as text, and fits a phone", async () => {
  const path = "/<img src=x onerror=alert(1)>";
  const page = await open(browser, `${cluster.url(1)}/#/traffic`, { viewport: { width: 375, height: 700 } });
  await until("the path to be listed", async () => {
    await cluster.run("get", path, "--server", `127.0.0.1:${cluster.clientPort(2)}`).catch(() => undefined); // It does not exist.
    return page.getByRole("link", { name: path }).isVisible();
  });
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 375);
  assert.deepEqual(page.problems, []);
  await page.close();
});

test("large replies and short sessions are shown by address and identity", async () => {
  const [user, server] = ["<b>alice", `127.0.0.1:${cluster.clientPort(2)}`];
  await cluster.run("create", "/large", "x".repeat(100_000), "--server", server);
  const page = await open(browser, `${cluster.url(1)}/#/traffic`);
  await page.getByText("Only the super user sees identities.").waitFor();
  await logIn(page, "super", cluster.password);
  await page.getByRole("button", { name: "Bytes" }).click();
  await until("the identity to be listed", async () => {
    await cluster.run("get", "/large", "--server", server, "--auth", `${user}:secret`).catch(() => undefined); // The server may lag.
    return rowOf(page, "Busiest identities", `digest:${user}`)
      .filter({ hasText: /getData.*createSession.*[KM]iB/ })
      .isVisible();
  });
  await rowOf(page, "Busiest addresses", "127.0.0.1").waitFor();
  await screenshot(page, "traffic");
  assert.deepEqual(page.problems, []);
  await page.close();
});

test("caps are listed with their rates, and the tiles name bytes as bytes", async () => {
  const page = await open(browser, `${cluster.url(1)}/#/traffic`, { viewport: { width: 1280, height: 720 } });
  await page.getByText("There are no caps.").waitFor();
  for (const tile of await page
    .locator(".figure")
    .filter({ hasText: /\d (B|[KM]iB|bytes?)$/ })
    .all())
    assert.match(await tile.textContent(), /^Bytes (in|out) per second/);
  await page.getByText("Bytes in per second").waitFor();
  const limit = (...words) => cluster.run("limit", ...words, "--data-dir", cluster.directory);
  const targets = [
    ["--subtree", "/<b>reports"],
    ["--identity", "digest:batch"],
    ["--address", "10.8.0.0/16"],
  ];
  await limit("set", ...targets[0], "--requests", 1);
  await limit("set", ...targets[1], "--requests", 500, "--bytes", "10M");
  await limit("set", ...targets[2], "--sessions", 20);
  await rowOf(page, "Caps", "digest:batch")
    .filter({ hasText: /identity500\s*10(\.0)? MiB.*Not reached/ })
    .waitFor();
  await until("the cap to delay a client", async () => {
    await Promise.allSettled([1, 2, 3].map(() => cluster.api("znode?path=/<b>reports")));
    return rowOf(page, "Caps", "/<b>reports").getByText("Delaying clients").isVisible();
  });
  await screenshot(page, "caps");
  await page.setViewportSize({ width: 375, height: 900 });
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 375);
  await screenshot(page, "caps-phone");
  for (const target of targets) await limit("remove", ...target);
  await page.getByText("There are no caps.").waitFor();
  assert.deepEqual(page.problems, []);
  await page.close();
});

test("leadership is transferred, and the change is explained", async () => {
  const [, follower] = await roles();
  const page = await open(browser, cluster.url(follower));
  await logIn(page, "super", cluster.password);
  // On a busy machine an election may get in between, and then the transfer is tried again.
  await until("the transfer", async () => {
    await page.keyboard.press("Escape");
    await page
      .getByRole("button", { name: /Make leader/ })
      .first()
      .click({ timeout: 5000 });
    await page.getByRole("button", { name: "Transfer leadership" }).click({ timeout: 5000 });
    await rowOf(page, "Leader changes", "at an operator's request").first().waitFor({ timeout: 10_000 });
    return true;
  });
  assert.equal(await page.locator(".chart canvas").count(), 4);
  await screenshot(page, "cluster");
  assert.deepEqual(page.problems, []);
  await page.close();
});

/** In the page: sums the pauses between polls for as long as `server` is not shown as down. */
function sumPausesUntilDown(server) {
  const [realTimeout, realFetch] = [setTimeout, fetch];
  let pause = 0;
  window.pausedMs = 0;
  window.longestMs = 0;
  window.setTimeout = (task, ms, ...rest) =>
    realTimeout(() => {
      pause = ms;
      task(...rest);
      pause = 0;
    }, ms);
  window.fetch = (url, options) => {
    const isDown = [...document.querySelectorAll(".members tr")].some((row) =>
      new RegExp(`Server ${server}.*down`).test(row.textContent),
    );
    if (url.includes("/cluster?") && !isDown) {
      window.pausedMs += pause;
      window.longestMs = Math.max(window.longestMs, pause);
    }
    return realFetch(url, options);
  };
}

// The time that the page chooses to wait is measured, because the time that a busy machine adds is not its fault. A server
// that was slow to notice would cost further polls, and so fail this too.
test("a killed leader shows up within 2 s, and the page survives the others too", async (context) => {
  const [leader, survivor, other] = await roles();
  const page = await open(browser, cluster.url(survivor));
  await page.getByText(/^Running, with/).waitFor(); // The servers share a host.
  await page.evaluate(sumPausesUntilDown, leader);
  await page.waitForFunction(() => window.pausedMs > 0);
  await until("it to lead, even after an election", () => cluster.api("leader/transfer", { server: leader }));
  const began = Date.now();
  await cluster.kill(leader);
  await page.evaluate(() => (window.pausedMs = 0));
  await rowOf(page, "Members", `Server ${leader}`).getByText("down", { exact: true }).waitFor();
  context.diagnostic(`shown ${Date.now() - began} ms after the order to kill`);
  const pausedMs = await page.evaluate(() => Math.max(window.pausedMs, window.longestMs));
  assert.ok(pausedMs <= 2000, `the page paused for ${pausedMs} ms`);
  await rowOf(page, "Leader changes", new RegExp(`server ${leader} (ended|was silent)`, "i"))
    .first()
    .waitFor();
  await page.getByText("Degraded", { exact: true }).waitFor();
  await screenshot(page, "cluster-degraded");
  await cluster.order("kill", other);
  await page.getByRole("status").getByText("No quorum").waitFor();
  await until("the last server to stop serving", async () => !(await fetch(`${cluster.url(survivor)}/readyz`)).ok);
  assert.match(await cluster.run("why", "leader", "--data-dir", cluster.directory), /reaches 1 of 3 voters/);
  await cluster.order("kill", survivor);
  await page.getByRole("alert").getByText("does not answer").waitFor();
  assert.deepEqual(page.problems, []);
  await page.close();
});
