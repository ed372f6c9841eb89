// The console of a server that requires a login.

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { launch, open } from "./browser.js";
import { logIn, startCluster } from "./cluster.js";

test("behind a proxy, the console says why it needs a login, and works with one", async (context) => {
  const cluster = await startCluster({ servers: 1, settings: ["forceSync=no"] });
  context.after(() => cluster.stop());
  const browser = await launch();
  context.after(() => browser.close());
  const page = await open(browser, cluster.url(), { extraHTTPHeaders: { "X-Forwarded-For": "192.0.2.7" } });
  await page.getByText("From another machine or through a proxy").waitFor();
  await page.getByRole("main").getByRole("button", { name: "Log in" }).click();
  const dialog = page.getByRole("dialog", { name: "Log in" });
  await dialog.getByLabel("User").fill("super");
  await dialog.getByLabel("Password").fill(cluster.password);
  await dialog.getByRole("button", { name: "Log in" }).click();
  await page.getByRole("link", { name: "Data" }).click();
  await page.getByRole("main").getByText("zookeeper").first().waitFor();
  assert.deepEqual(page.problems, []);
});

test("every page asks for a login, and offers the enforced scheme first", async (context) => {
  const directory = mkdtempSync(join(tmpdir(), "quorate-login-"));
  context.after(() => rmSync(directory, { recursive: true }));
  const jaas = join(directory, "jaas");
  writeFileSync(jaas, 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="pw"; };');
  const settings = ["forceSync=no", `java.security.auth.login.config=${jaas}`, "sessionRequireClientSASLAuth=true"];
  const cluster = await startCluster({ servers: 1, settings });
  context.after(() => cluster.stop());
  const browser = await launch();
  context.after(() => browser.close());
  const page = await open(browser, cluster.url());
  const prompt = page.getByRole("heading", { name: "This server requires a login" });
  const dialog = page.getByRole("dialog", { name: "Log in" });
  const submit = async (user, password) => {
    await dialog.getByLabel("User").fill(user);
    await dialog.getByLabel("Password").fill(password);
    await dialog.getByRole("button", { name: "Log in" }).click();
  };

  for (const name of ["Cluster", "Sessions", "Locks", "Traffic", "Data"]) {
    await page.getByRole("link", { name }).click();
    await prompt.waitFor();
  }
  await page.getByRole("main").getByRole("button", { name: "Log in" }).click();
  await dialog.getByLabel("Scheme").selectOption("digest");
  await submit("super", cluster.password);
  await page.getByText("enforces authentication with another scheme").waitFor();
  await page.getByRole("button", { name: "Use another login" }).click();
  await submit("bob", "pw");
  await page.getByRole("treeitem", { name: "zookeeper", exact: true }).waitFor();

  // As after a restart with a new rule, the server refuses a page that was allowed.
  await page.evaluate('sessionStorage.removeItem("token")');
  await page.getByRole("link", { name: "Locks" }).click();
  await prompt.waitFor({ timeout: 30_000 });
  assert.deepEqual(page.problems, []);
});

// Under a name other than localhost, a browser sends no Sec-Fetch headers over plain HTTP.
const NAMES = ["--no-proxy-server", "--host-resolver-rules=MAP *.example 127.0.0.1"];
const USER_AGENTS = [undefined, "Changed/1.0"];

/** Returns a list that gets the URL of each request for which the browser would open its password dialog. */
async function watchPasswordDialogs(page) {
  const urls = [];
  const session = await page.context().newCDPSession(page);
  session.on("Fetch.requestPaused", ({ requestId }) =>
    session.send("Fetch.continueRequest", { requestId }).catch(() => {}),
  );
  session.on("Fetch.authRequired", ({ requestId, request }) => {
    urls.push(request.url);
    session
      .send("Fetch.continueWithAuth", { requestId, authChallengeResponse: { response: "CancelAuth" } })
      .catch(() => {});
  });
  await session.send("Fetch.enable", { handleAuthRequests: true });
  return urls;
}

test("a refused request opens no password dialog", async (context) => {
  const cluster = await startCluster({
    servers: 1,
    settings: ["enforce.auth.enabled=true", "enforce.auth.schemes=digest", "admin.consoleHosts=zk.example"],
  });
  context.after(() => cluster.stop());
  const asking = createServer((_, response) =>
    response.writeHead(401, { "WWW-Authenticate": 'Basic realm="x"' }).end("no"),
  ).listen(0, "127.0.0.1");
  context.after(() => asking.close());
  await once(asking, "listening");
  const browser = await launch(NAMES);
  context.after(() => browser.close());
  const url = cluster.url().replace("127.0.0.1", "zk.example");
  for (const userAgent of USER_AGENTS) {
    const page = await browser.newPage({ userAgent });
    const dialogs = await watchPasswordDialogs(page);
    await page.goto(url);
    await page.getByRole("main").getByRole("button", { name: "Log in" }).click();
    const dialog = page.getByRole("dialog", { name: "Log in" });
    await dialog.getByLabel("User").fill("super");
    await dialog.getByLabel("Password").fill("wrong");
    await dialog.getByRole("button", { name: "Log in" }).click();
    await dialog.getByText("Wrong user or password").waitFor();
    await page.evaluate('sessionStorage.setItem("token", "ended")');
    await Promise.all([page.waitForResponse((response) => response.status() === 401), page.reload()]);
    for (const path of ["/api/v1/znode?path=/", "/commands/stat_reset"])
      assert.equal((await page.goto(url + path)).status(), 401);
    // The last page shows that a dialog would have been noticed.
    const control = `http://127.0.0.1:${asking.address().port}/`;
    await page.goto(control);
    assert.deepEqual(dialogs.slice(0, 1), [control]);
  }
});

test("the page of another site can neither read znodes nor use a login that the browser adds", async (context) => {
  const cluster = await startCluster({ servers: 1, settings: ["admin.consoleHosts=zk.example"] });
  context.after(() => cluster.stop());
  const browser = await launch(NAMES);
  context.after(() => browser.close());
  const foreign = cluster.url().replace("127.0.0.1", "other.example");
  const statusOf = async (page, url, options) => {
    const send = ([target, more]) => void fetch(target, { referrerPolicy: "no-referrer", ...more }).catch(() => {});
    const [response] = await Promise.all([page.waitForResponse(url), page.evaluate(send, [url, options])]);
    return response.status();
  };
  for (const userAgent of USER_AGENTS) {
    // This is the page's origin after DNS rebinding.
    const page = await browser.newPage({ userAgent });
    await page.goto(`${foreign}/livez`);
    const headers = {
      "User-Agent": "Deno/2.8.0",
      "Accept-Language": "*",
      Authorization: `Basic ${btoa("made:up")}`,
      "Content-Type": "application/json",
    };
    for (const path of ["/api/v1/children?path=/", "/commands/dump"])
      assert.equal(await statusOf(page, foreign + path, { headers }), 403);
    assert.equal(await statusOf(page, `${foreign}/api/v1/login`, { method: "POST", headers, body: "{}" }), 403);
  }
  const page = await browser.newPage({
    extraHTTPHeaders: { Authorization: `Basic ${btoa(`super:${cluster.password}`)}` },
  });
  await page.goto(`${foreign}/livez`);
  const target = `${cluster.url().replace("127.0.0.1", "zk.example")}/commands/stat_reset`;
  assert.equal(await statusOf(page, target, { mode: "no-cors", headers: { "Accept-Language": "*" } }), 401);
});

test("an operator sees the grants, and why an identity is refused", async (context) => {
  const cluster = await startCluster({ servers: 1 });
  context.after(() => cluster.stop());
  await cluster.run("access", "grant", "sasl:<b>ann", "read", "/team", "--data-dir", cluster.directory);
  const browser = await launch();
  context.after(() => browser.close());
  const page = await open(browser, cluster.url());
  await page.getByRole("link", { name: "Access" }).click();
  await page.getByText("Only an operator can list").waitFor();
  await logIn(page, "super", cluster.password);
  await page.getByRole("row", { name: "May read sasl:<b>ann /team" }).waitFor();
  await page.getByLabel("Identity").fill("sasl:bob");
  await page.getByLabel("Path").fill("/team/a");
  await page.getByRole("button", { name: "Check" }).click();
  await page.getByText("The subtree /team is guarded").waitFor();
  assert.deepEqual(page.problems, []);
});
