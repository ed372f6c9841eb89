// What the user confirms on the Data page is what happens, and no draft is lost without a question.

import assert from "node:assert/strict";
import { once } from "node:events";
import { after, afterEach, before, beforeEach, test } from "node:test";
import { launch, open, retype, screenshot } from "./browser.js";
import { logIn, startCluster, until } from "./cluster.js";

let browser, cluster, page;

const create = (path, data = "") => cluster.api("znode/create", { path, data });
const set = (path, data) => cluster.api("znode/set", { path, data, version: -1 });
const read = (path) => cluster.api(`znode?path=${encodeURIComponent(path)}`);
const values = (...paths) => Promise.all(paths.map(async (path) => (await read(path)).data));
const button = (name) => page.getByRole("button", { name, exact: true });
const dialog = () => page.getByRole("dialog");
const field = () => dialog().getByRole("textbox", { name: "Value" });
const refusal = (text) => dialog().getByRole("alert").getByText(text).waitFor();
const dumpOf = (znodes) => JSON.stringify({ format: "quorate-dump", version: 1, znodes });

async function visit(path) {
  await page.goto(`${cluster.url()}/#/data?path=${path}`);
  await page.locator("h1", { hasText: new RegExp(`^${path}$`) }).waitFor();
  await page.getByRole("region", { name: "Value" }).waitFor();
}

async function createTree(root, ...names) {
  await create(root);
  for (const name of names) await create(`${root}/${name}`, "old");
  await visit(root);
}

/** Holds back the next request to a route. `sent` resolves to a function that lets it go on. */
async function holdBack(route) {
  const { promise, resolve } = Promise.withResolvers();
  await page.route(`**/api/v1/${route}`, (request) => resolve(() => request.continue()), { times: 1 });
  return { sent: promise };
}

/** Returns a list that gets the route of each change that the page sends from now on. */
function watchChanges() {
  const routes = [];
  page.on("request", (request) => request.method() === "POST" && routes.push(request.url().split("/v1/")[1]));
  return routes;
}

before(async () => {
  [browser, cluster] = await Promise.all([launch(), startCluster({ servers: 1, settings: ["forceSync=no"] })]);
  page = await open(browser, `${cluster.url()}/#/data`);
  await logIn(page, "super", cluster.password);
});
// A test that has failed may leave a dialog, which would hold up the others.
beforeEach(async () => {
  if ((await dialog().count()) === 0) return;
  await page.close();
  page = await open(browser, `${cluster.url()}/#/data`);
  await logIn(page, "super", cluster.password);
});
afterEach(() => assert.deepEqual(page.problems, []));
after(() => Promise.all([browser?.close(), cluster?.stop()]));

test("an import overwrites only what was reviewed", async () => {
  await createTree("/in", "a", "b", "c");
  const dump = dumpOf([
    { path: "/" },
    { path: "/a", data: "new" },
    { path: "/b", data: "old" },
    { path: "/c", data: "old" },
  ]);
  await button("Import…").click();
  await page
    .getByLabel("A file from")
    .setInputFiles({ name: "in.json", mimeType: "text/plain", buffer: Buffer.from(dump) });
  await button("Review the import").click();
  await button("Import and overwrite 1 znode").waitFor();
  await Promise.all([set("/in/b", "theirs"), set("/in/c", "theirs")]);
  await button("Import and overwrite 1 znode").click();
  await refusal("changed since the review");
  assert.deepEqual(await values("/in/a", "/in/b", "/in/c"), ["old", "theirs", "theirs"]);
  await screenshot(page, "import-refused");
  await button("Import and overwrite 3 znodes").click();
  await page.getByText("Created 0 znodes and overwrote 3.").waitFor();
});

for (const [verb, done] of [
  ["Copy", "Copied"],
  ["Move", "Moved"],
]) {
  test(`${verb} takes no znode that was added after the dialog had counted them`, async () => {
    await createTree(`/${verb}`, "a");
    await button(`${verb}…`).click();
    await page.getByLabel("New path").fill(`/${done}`);
    await button(verb).click({ trial: true });
    await create(`/${verb}/late`);
    await button(verb).click();
    await refusal(`/${verb}/late was created or changed after the review`);
    await assert.rejects(read(`/${done}`), /NoNode/);
    await dialog().getByText("its 2 descendants").waitFor();
    await button(verb).click();
    await page.getByText(`${done} 3 znodes from`).waitFor();
  });
}

test("a delete spares a znode that was changed after the review, unless the user includes those", async () => {
  await createTree("/busy", "a", "b");
  await button("Delete").click();
  await page.getByLabel("to confirm").fill("busy");
  await button("Delete 3 znodes").click({ trial: true });
  await set("/busy/b", "theirs");
  await button("Delete 3 znodes").click();
  await refusal("/busy/b was created or changed after the review");
  assert.deepEqual(await values("/busy/a", "/busy/b"), ["old", "theirs"]);
  await page.getByLabel("Include the znodes that others").check();
  await screenshot(page, "delete-refused");
  await create("/busy/c");
  await button("Delete 3 znodes").click();
  await page.getByText("Deleted /busy and 3 descendants.").waitFor();
});

test("a recursive ACL replaces none that was set after the review", async () => {
  await createTree("/acl", "a");
  await button("Edit ACL").click();
  await page.getByLabel("Also replace the ACLs").check();
  await button("Review changes").click();
  await button("Apply to 2 znodes").waitFor();
  await cluster.api("znode/acl", { path: "/acl/a", acl: "world:anyone:r", version: 0 });
  await create("/acl/b");
  await button("Apply to 2 znodes").click();
  await refusal("changed since the review");
  assert.deepEqual((await read("/acl/a")).acl[0].permissions, ["read"]);
  await button("Apply to 3 znodes").click();
  await page.getByText("Changed the ACL of /acl and 2 descendants.").waitFor();
});

test("a repeated Enter or a double click confirms nothing that has just appeared", async () => {
  await createTree("/twice");
  await button("Edit").click();
  await retype(field(), "mine");
  const changes = watchChanges();
  await button("Review changes").dblclick();
  await button("Back").click();
  await button("Review changes").press("Enter");
  await button("Save over version 0").waitFor();
  await page.keyboard.press("Enter");
  await set("/twice", "theirs");
  assert.deepEqual(changes, []);
  await button("Save over version 0").press("Enter");
  await refusal("somebody else has changed");
  await page.keyboard.press("Enter");
  await button("Save over version 1").click({ trial: true });
  await page.keyboard.press("Enter");
  assert.deepEqual([await values("/twice"), changes], [["theirs"], ["znode/set"]]);
  // The keyboard still leads there: past Back and Cancel.
  for (const key of ["Tab", "Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await page.getByText("Saved /twice as version 2.").waitFor();
});

test("a running move keeps its dialog until it has ended", async () => {
  await createTree("/slow", "a");
  await button("Move…").click();
  await page.getByLabel("New path").fill("/arrived");
  const { sent } = await holdBack("subtree/move");
  await button("Move").click();
  const release = await sent;
  assert.ok(await button("Cancel").isDisabled());
  for (let presses = 0; presses < 3; ++presses) await page.keyboard.press("Escape");
  await page.evaluate(() => (location.hash = "#/locks"));
  await page.waitForURL(/path=\/slow/);
  assert.ok(await dialog().getByText("can no longer be cancelled").isVisible());
  await screenshot(page, "move-running");
  await release();
  await page.getByText("Moved 2 znodes from /slow to /arrived.").waitFor();
});

test("Stop ends a delete after its present batch, and says what is gone", async () => {
  await createTree("/halt", "a", "b");
  await button("Delete").click();
  await page.getByLabel("to confirm").fill("halt");
  const { promise: sent, resolve } = Promise.withResolvers();
  await page.route("**/api/v1/znode/delete", resolve, { times: 1 });
  await button("Delete 3 znodes").click();
  const request = await sent;
  await button("Stop").click();
  await dialog().getByText("Stopping…").waitFor();
  await request.fulfill({ json: { deleted: 1, done: false } });
  await page.getByText("Stopped after 1 znode below /halt.").waitFor();
  assert.deepEqual(await values("/halt/a", "/halt/b"), ["old", "old"]);
});

test("an unknown outcome is not shown as a refusal, and a repeated Save finds its own value", async () => {
  await createTree("/unsure");
  await button("Edit").click();
  await retype(field(), "mine");
  await button("Review changes").click();
  const loseAnswer = async (request) => {
    await request.fetch();
    await request.fulfill({ status: 424, json: { error: "ConnectionLoss", message: "It was not confirmed." } });
  };
  await page.route("**/api/v1/znode/set", loseAnswer, { times: 1 });
  await button("Save over version 0").click();
  await dialog().getByText("Look at the result before you try again").waitFor();
  await button("Save over version 0").click();
  await page.getByText("/unsure already has this value, in version 1.").waitFor();
});

test("Back, another address and a reload ask before they drop a draft", async () => {
  await page.goto(`${cluster.url()}/#/locks`);
  await createTree("/draft");
  await button("Edit").click();
  await retype(field(), "unsaved");
  for (const leave of [() => history.back(), () => void (location.hash = "#/traffic"), () => history.back()]) {
    await page.evaluate(leave);
    await button("Keep editing").click();
    assert.deepEqual([await field().textContent(), new URL(page.url()).hash], ["unsaved", "#/data?path=/draft"]);
  }
  await Promise.all([once(page, "dialog"), page.evaluate(() => void setTimeout(() => location.reload()))]);
  assert.match(page.problems.pop(), /opened a dialog/);
  await page.evaluate(() => void (location.hash = "#/locks"));
  await button("Discard").click();
  await page.getByRole("heading", { name: "Locks and elections" }).waitFor();
  // Without a draft, there is no question.
  await visit("/draft");
  await button("Edit").click();
  await field().waitFor();
  await page.goBack();
  await page.getByRole("heading", { name: "Locks and elections" }).waitFor();
});

test("a repeated search searches again", async () => {
  await createTree("/hay", "needle1");
  await page.getByLabel("Path or search text").fill("needle");
  await button("Search").click();
  await page.getByText("1 match in").waitFor();
  await create("/hay/needle2");
  await button("Search").click();
  await page.getByText("2 matches in").waitFor();
  await button("Back to the tree").click();
});

test("after a delete, the first row of the parent's history undoes just that", async () => {
  await createTree("/parent", "child");
  await button("Edit").click();
  await retype(field(), "edited");
  await button("Review changes").click();
  await button("Save over version 0").click();
  await page.getByText("Saved /parent").waitFor();
  await visit("/parent/child");
  await button("Delete").click();
  await button("Delete 1 znode").click();
  await page.getByText("Deleted /parent/child.").waitFor();
  await button("History").click();
  const newest = page.locator(".changes > li").first();
  assert.match(await newest.textContent(), /deleted \/parent\/child/);
  await screenshot(page, "history-after-delete");
  await newest.getByRole("button", { name: "Undo" }).click();
  await button("Apply this plan").click();
  await page.getByText("Took 1 znode back to").waitFor();
  assert.deepEqual(await values("/parent", "/parent/child"), ["edited", "old"]);
});

test("an export says if Import would refuse its file", async () => {
  const download = async () => {
    await button("Export…").click();
    await Promise.all([page.waitForEvent("download"), button("Download").click()]);
    return page.getByRole("status").filter({ hasText: "Exported" }).textContent();
  };
  await createTree("/heavy");
  assert.doesNotMatch(await download(), /quorate load/);
  for (const name of "abcde") await create(`/heavy/${name}`, "x".repeat(900_000));
  assert.match(await download(), /too large for the console's Import. Use quorate load/);
  await screenshot(page, "export-large");
});

test("a name that is written from right to left begins where its siblings do", async () => {
  await createTree("/names", "abc", "שלום", "שלום/سلام");
  await page.reload(); // The open tree would take seconds to show them.
  await page.getByRole("treeitem", { name: "שלום" }).click();
  const leftOf = (name) =>
    page
      .getByRole("treeitem", { name })
      .locator(".name")
      .evaluate((element) => {
        const range = document.createRange();
        range.selectNodeContents(element);
        return Math.round(range.getBoundingClientRect().left);
      });
  const latin = await leftOf("abc");
  assert.deepEqual([await leftOf("שלום"), await leftOf("سلام")], [latin, latin + 16]);
  await screenshot(page, "right-to-left");
});

test("the checkboxes of an ACL are on a phone's screen", async () => {
  await page.setViewportSize({ width: 320, height: 700 });
  await createTree("/phone");
  await button("Edit ACL").click();
  await button("Add an entry").click();
  const controls = page.getByRole("table", { name: "Entries" }).locator("input, select, button");
  await until("the second entry", async () => (await controls.count()) === 16);
  const frame = await dialog().boundingBox();
  for (const { left, right } of await controls.evaluateAll((all) =>
    all.map((each) => each.getBoundingClientRect().toJSON()),
  ))
    assert.ok(left >= frame.x && right <= frame.x + frame.width, `${left} to ${right}`);
  await screenshot(page, "acl-phone");
  await button("Cancel").click();
  await button("Discard").click();
  await page.setViewportSize({ width: 1360, height: 860 });
});
