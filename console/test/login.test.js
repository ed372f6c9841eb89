// The console of a server that requires a login.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { launch, open } from "./browser.js";
import { logIn, startCluster } from "./cluster.js";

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
