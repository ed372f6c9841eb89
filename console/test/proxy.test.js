// The console behind a reverse proxy that terminates TLS, with a SASL login that ends.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request as forward } from "node:http";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { launch, open, retype } from "./browser.js";
import { startCluster } from "./cluster.js";

let browser, cluster, directory, page, proxy;
/** While it is set, the proxy passes a change on, and answers as if the server had not. */
let losesAnswers = false;

const button = (name) => page.getByRole("button", { name, exact: true });
const editor = () => page.getByRole("dialog", { name: "Edit /bobs" });
const field = () => editor().getByRole("textbox", { name: "Value" });
const stored = async () => (await cluster.api("znode?path=/bobs")).data;

/** It follows the manual: Host and Authorization stay as they are, and X-Forwarded-For is added. */
function passOn(request, response) {
  const headers = { ...request.headers, "x-forwarded-for": "192.0.2.7" };
  const onward = forward(cluster.url() + request.url, { method: request.method, headers }, (answer) => {
    if (losesAnswers && request.method === "POST") {
      answer.resume();
      response.writeHead(504, { "Content-Type": "text/html" }).end("<h1>Gateway Time-out</h1>");
    } else answer.pipe(response.writeHead(answer.statusCode, answer.headers));
  });
  request.pipe(onward.on("error", () => response.destroy()));
}

async function logInAsBob() {
  const dialog = page.getByRole("dialog", { name: "Log in" });
  await dialog.getByLabel("Scheme").selectOption("sasl");
  await dialog.getByLabel("User").fill("bob");
  await dialog.getByLabel("Password").fill("pw");
  await dialog.getByRole("button", { name: "Log in" }).click();
}

async function review(text) {
  await button("Edit").click();
  await retype(field(), text);
  await button("Review changes").click();
}

before(async () => {
  directory = mkdtempSync(join(tmpdir(), "quorate-proxy-"));
  const [jaas, key, cert] = ["jaas", "key", "cert"].map((name) => join(directory, name));
  writeFileSync(jaas, 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="pw"; };');
  const words = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=zk.example".split(" ");
  execFileSync("openssl", [...words, "-keyout", key, "-out", cert], { stdio: "ignore" });
  const settings = ["forceSync=no", `java.security.auth.login.config=${jaas}`, "admin.consoleHosts=zk.example"];
  [browser, cluster] = await Promise.all([
    launch(["--no-proxy-server", "--host-resolver-rules=MAP zk.example 127.0.0.1"]),
    startCluster({ servers: 1, settings }),
  ]);
  await cluster.api("znode/create", { path: "/bobs", data: "first" });
  await cluster.api("znode/acl", { path: "/bobs", acl: "sasl:bob:cdrwa", version: 0 });
  proxy = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, passOn).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const url = `https://zk.example:${proxy.address().port}/#/data?path=/bobs`;
  page = await open(browser, url, { ignoreHTTPSErrors: true });
});
afterEach(() => assert.deepEqual(page.problems, []));
after(async () => {
  await Promise.all([browser?.close(), cluster?.stop()]);
  proxy?.close();
  rmSync(directory, { recursive: true });
});

test("a SASL user logs in over HTTPS, and changes a znode that only its ACL entry opens", async () => {
  await page.getByRole("main").getByRole("button", { name: "Log in" }).click();
  await logInAsBob();
  await page.getByText("SASL user bob may do everything").waitFor();
  await review("second");
  await button("Save over version 0").click();
  await page.getByText("Saved /bobs as version 1.").waitFor();
  assert.equal(await stored(), "second");
  await button("History").click();
  await page
    .locator(".changes > li")
    .first()
    .getByText(/^(sasl:)?bob/)
    .waitFor();
  await button("Details").click();
});

test("a draft outlasts an expired login", async () => {
  await review("third");
  // The server forgets the token, as it does after eight hours, and the page is not told.
  const token = await page.evaluate(() => sessionStorage.getItem("token"));
  const headers = { Authorization: `Bearer ${token}`, "Content-Type": "application/json" };
  assert.ok((await fetch(`${cluster.url()}/api/v1/logout`, { method: "POST", headers, body: "{}" })).ok);
  await page.locator("header").getByText("Log in").waitFor();
  assert.ok(await editor().isVisible());
  await button("Save over version 1").click();
  await logInAsBob();
  await page.getByRole("dialog", { name: "Log in" }).waitFor({ state: "detached" });
  assert.equal(await stored(), "second");
  await button("Save over version 1").click();
  await page.getByText("Saved /bobs as version 2.").waitFor();
  assert.equal(await stored(), "third");
});

test("a proxy's timeout leaves the outcome of a change open", async () => {
  await page.getByRole("region", { name: "Value" }).getByText("third").waitFor();
  await review("fourth");
  losesAnswers = true;
  await button("Save over version 2").click();
  await page.getByRole("alert").getByText("may or may not have taken effect").waitFor();
  assert.equal(await stored(), "fourth");
});
