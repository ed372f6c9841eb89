// The check on the Access page.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { launch, open } from "./browser.js";
import { logIn, startCluster } from "./cluster.js";

test("the check shows all five permissions, and those that depend on the address", async (context) => {
  const cluster = await startCluster({ servers: 1, settings: ["forceSync=no"] });
  context.after(() => cluster.stop());
  const hash = createHash("sha1").update("bob:secret").digest("base64");
  const acl = `digest:bob:${hash}:rw,ip:10.0.0.0/8:d`;
  await cluster.run("create", "/app", "--acl", acl, "--data-dir", cluster.directory);
  const browser = await launch();
  context.after(() => browser.close());
  const page = await open(browser, cluster.url());
  await page.getByRole("link", { name: "Access" }).click();
  await logIn(page, "super", cluster.password);
  await page.getByText("There are no rules").waitFor();
  const badgesOf = async (identity, path, reason) => {
    await page.getByLabel("Identity").fill(identity);
    await page.getByLabel("Path").fill(path);
    await page.getByRole("button", { name: "Check" }).click();
    await page.getByText(reason).waitFor();
    return page.getByRole("region", { name: "Check" }).locator(".badge").allTextContents();
  };
  assert.deepEqual(await badgesOf("digest:bob", "/app", "depends on its address: the ACL names 10.0.0.0/8"), [
    "May read",
    "May write",
    "May not create children",
    "Depends: delete children",
    "May not change the ACL",
  ]);
  assert.deepEqual(await badgesOf("anyone", "/app/new", "The znode does not exist"), ["May read", "May not create it"]);
  assert.deepEqual(page.problems, []);
});
