// The Data page and the Locks and elections page, against a real server.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { after, afterEach, before, test } from "node:test";
import { launch, open, quorate, retype, screenshot } from "./browser.js";
import { logIn, startCluster, until } from "./cluster.js";

let browser, cluster, page;

const create = (path, data = "") => cluster.api("znode/create", { path, data });
const read = (path) => cluster.api(`znode?path=${encodeURIComponent(path)}`);
const client = (command, ...words) => cluster.run(command, "--server", `127.0.0.1:${cluster.clientPort()}`, ...words);
const button = (name) => page.getByRole("button", { name, exact: true });
const row = (name) => page.getByRole("treeitem", { name, exact: true });
const heading = (path) => page.locator("h1", { hasText: new RegExp(`^${path}$`) });
const value = () => page.getByRole("region", { name: "Value" });
const field = () => page.getByRole("dialog").getByRole("textbox", { name: "Value" });
const diff = (line) => page.locator(`.diff ${line}`).allTextContents();

async function visit(path) {
  await page.getByLabel("Path or search text").fill(path);
  await page.keyboard.press("Enter");
  await heading(path).waitFor();
  await value().waitFor();
}

before(async () => {
  [browser, cluster] = await Promise.all([launch(), startCluster({ servers: 1, settings: ["forceSync=no"] })]);
  page = await open(browser, `${cluster.url()}/#/data`);
});
afterEach(() => assert.deepEqual(page.problems, []));
after(() => Promise.all([browser?.close(), cluster?.stop()]));

test("an edit asks for a login, shows a diff, and keeps large numbers exact", async () => {
  await create("/config", '{"id":9007199254740993,"pool":8}');
  await visit("/config");
  await value().getByText('"id": 9007199254740993').waitFor();
  await logIn(page, "super", cluster.password, button("Edit"));
  await retype(field(), '{"id":9007199254740993,"pool":16}');
  await button("Review changes").click();
  await button("Save over version 0").waitFor();
  assert.deepEqual([await diff("del"), await diff("ins")], [['  "pool": 8'], ['  "pool": 16']]);
  await screenshot(page, "data-diff");
  await button("Save over version 0").click();
  await value().getByText('"pool": 16').waitFor();
  assert.equal((await client("get", "/config")).trim(), '{"id":9007199254740993,"pool":16}');
  await screenshot(page, "data");
});

test("an edit is refused if the znode has changed, and keeps its line ends", async () => {
  await create("/shared", "first\r\n");
  await visit("/shared");
  await button("Edit").click();
  await retype(field(), "mine\n");
  await cluster.api("znode/set", { path: "/shared", data: "theirs\r\n", version: 0 });
  await button("Review changes").click();
  await button("Save over version 0").click();
  await page.getByRole("alert").getByText("somebody else has changed").waitFor();
  assert.deepEqual(await diff("del"), ["theirs␍"]);
  assert.equal((await read("/shared")).data, "theirs\r\n");
  await button("Save over version 1").click();
  await page.getByText("Saved /shared as version 2.").waitFor();
  assert.equal((await read("/shared")).data, "mine\r\n");
});

test("markup in a name and in a value stays text", async () => {
  const markup = "<img src=x onerror=alert(1)>";
  await create("/markup");
  await visit("/markup");
  await button("Add child").click();
  await page.getByLabel("Name").fill(markup);
  await retype(field(), markup);
  await button("Create").click();
  await row(markup).waitFor();
  await value().getByText(markup).waitFor();
  await visit("/markup");
  await page.getByLabel("Path or search text").fill("ONERROR");
  await button("Search").click();
  await page
    .getByRole("region", { name: "Search results" })
    .getByRole("link", { name: `/markup/${markup}` })
    .waitFor();
  assert.equal(await page.locator("main img").count(), 0);
  await button("Back to the tree").click();
});

test("a long list is paged, works by keyboard, and is deleted after a confirmation", async () => {
  await create("/long");
  const shell = spawn(quorate, ["shell", "--server", `127.0.0.1:${cluster.clientPort()}`], {
    stdio: ["pipe", "ignore", "ignore"],
  });
  shell.stdin.end(Array.from({ length: 105 }, (_, at) => `create /long/n${100 + at}\n`).join(""));
  await once(shell, "exit");
  await visit("/long/n204");
  await row("Show more (5 left)").waitFor();
  assert.deepEqual([await row("n200").count(), await row("n204").count()], [0, 1]);
  await row("Show more (5 left)").press("Enter");
  await row("n200").waitFor();
  for (const key of ["ArrowDown", "ArrowLeft", "Enter"]) await page.keyboard.press(key);
  await heading("/long").waitFor();
  await button("Delete").click();
  assert.ok(await button("Delete 106 znodes").isDisabled());
  await page.getByLabel("to confirm").fill("long");
  await button("Delete 106 znodes").click({ trial: true });
  await page.keyboard.press("Enter");
  await page.getByText("Deleted /long and 105 descendants.").waitFor();
  await assert.rejects(read("/long"), /NoNode/);
});

test("the history shows where two long values differ", async () => {
  const long = (port) => `${"padding ".repeat(30_000)}port=${port} end`;
  // Another session creates the znode, so that the change is an entry of its own.
  await create("/long-model", long(1));
  await client("cp", "/long-model", "/long");
  await cluster.api("znode/set", { path: "/long", data: long(2), version: 0 });
  await visit("/long");
  await button("History").click();
  await button("Diff").first().click();
  await page.getByText("From byte").waitFor();
  assert.deepEqual(await page.locator(".diff mark").allTextContents(), ["1", "2"]);
  await button("Details").click();
});

test("the history shows the diff of a change, and a delete is undone after its plan was shown", async () => {
  await create("/shop");
  await create("/shop/config", "one");
  await create("/shop/config/db", "<b>old</b>");
  await client("set", "/shop/config/db", "new");
  await visit("/shop/config/db");
  await button("History").click();
  await button("Diff").first().click();
  await page.locator(".diff").first().getByText("<b>old</b>").waitFor();

  await client("rm", "-r", "/shop/config");
  await page.goto(`${cluster.url()}/#/data?path=/shop&tab=history`);
  await heading("/shop").waitFor();
  await page.getByLabel("Kind of change").selectOption("deletes");
  await until(
    "only the delete to be listed",
    async () =>
      (await page.locator(".changes > li").count()) === 1 &&
      page.getByText("deleted 2 within /shop/config").isVisible(),
  );
  await button("Undo").click();
  await page.getByRole("list", { name: "Plan" }).getByText("/shop/config/db").waitFor();
  await screenshot(page, "undo");
  await assert.rejects(read("/shop/config"), /NoNode/);
  await button("Apply this plan").click();
  await page.getByText("Took 2 znodes back to").waitFor();
  assert.deepEqual([(await read("/shop/config")).data, (await read("/shop/config/db")).data], ["one", "new"]);
  await button("Details").click();
});

test("undoing a row of a move moves the subtree back, and leaves other znodes alone", async () => {
  await create("/m");
  await create("/m/old");
  await create("/m/old/x", "only copy");
  await client("mv", "/m/old", "/m/new");
  await create("/m/later", "somebody else's");
  await visit("/m/new");
  await button("History").click();
  await button("Undo").click();
  await page.getByText("/m/new stays, because it may be the only copy").waitFor();
  assert.ok(await button("Apply this plan").isDisabled());
  await button("Show the plan for all of them").click();
  await page.getByRole("list", { name: "Plan" }).getByText("/m/old/x").waitFor();
  await screenshot(page, "undo-move");
  await button("Apply this plan").click();
  await page.getByText("Took 4 znodes back to").waitFor();
  assert.deepEqual([(await read("/m/old/x")).data, (await read("/m/later")).data], ["only copy", "somebody else's"]);
  await assert.rejects(read("/m/new"), /NoNode/);
  await button("Details").click();
});

test("an entry is found by author and time, and a part of it is undone and taken back", async () => {
  await create("/team");
  await create("/team/a", "first");
  await create("/team/b", "second");
  await client("cp", "-r", "/team", "/crew", "--auth", "eve:secret");
  await client("set", "/crew", "later");
  await visit("/crew");
  await button("History").click();
  const rows = (wanted) =>
    until(`${wanted} rows`, async () => (await page.locator(".changes > li").count()) === wanted);
  await rows(2);
  await page.getByLabel("Since").fill("2999-01-01T00:00");
  await page.getByText("The history has no such changes.").waitFor();
  await page.getByLabel("Author").fill("eve");
  await page.getByLabel("Author").press("Enter");
  await page.getByLabel("Since").fill("2001-01-01T00:00");
  await rows(1);
  await page.getByText("created 3 within /crew").waitFor();
  await button("Open").click();
  await rows(4);
  await screenshot(page, "history");
  await page
    .getByRole("list", { name: "Changes of the entry" })
    .getByRole("listitem")
    .filter({ hasText: "/crew/b" })
    .getByText("Undo this part")
    .click();
  await button("Apply this plan").click();
  await page.getByText("Took 1 znode back to").waitFor();
  await assert.rejects(read("/crew/b"), /NoNode/);
  await button("Take it back").click();
  await button("Apply this plan").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.deepEqual([(await read("/crew/a")).data, (await read("/crew/b")).data], ["first", "second"]);
});

test("an undo with a conflict waits until that is skipped, and says what still differs", async () => {
  await create("/jobs");
  await create("/jobs/done", "pay 1");
  await create("/jobs/open", "pay 2");
  await client("mv", "/jobs", "/tasks");
  await client("rm", "/tasks/done");
  await visit("/tasks");
  await button("History").click();
  await button("This znode").click();
  await until("the move alone to be listed", async () => (await button("Undo").count()) === 1);
  await button("Undo").click();
  await button("Show the plan for all of them").click();
  await page.getByRole("list", { name: "Plan" }).getByText("may have taken its place").waitFor();
  assert.ok(await button("Apply this plan").isDisabled());
  await page.getByLabel("Skip the conflicts").check();
  await screenshot(page, "undo-conflict");
  await button("Apply this plan").click();
  await page.getByText(/Took 4 znodes back to .* 1 znode differs/).waitFor();
  assert.equal((await read("/jobs/open")).data, "pay 2");
  await assert.rejects(read("/jobs/done"), /NoNode/);
  await button("Details").click();
});

test("an edit that the ACL forbids is refused", async () => {
  await client("create", "--auth", "ann:secret", "--acl", "auth::r", "/readonly", "old");
  await button("Log out").click();
  await logIn(page, "ann", "secret");
  await visit("/readonly");
  await page.getByText("User ann may read.").waitFor();
  await button("Edit").click();
  await retype(field(), "new");
  await button("Review changes").click();
  await button("Save over version 0").click();
  await page.getByRole("alert").getByText("the access control list does not allow it").waitFor();
  assert.equal((await read("/readonly")).data, "old");
  await page.keyboard.press("Escape");
  await button("Discard").click();
  await button("Log out").click();
  await page.getByText("does not allow anonymous users to read it").waitFor();
});

test("a lock shows its holder and its waiter", async (context) => {
  for (const total of [1, 2]) {
    const contender = spawn(quorate, [
      "lock",
      "--server",
      `127.0.0.1:${cluster.clientPort()}`,
      "/jobs/nightly",
      "--",
      "cat",
    ]);
    context.after(() => contender.kill());
    await until("a contender to join", async () => (await cluster.api("locks")).locks[0].total === total);
  }
  const { contenders } = (await cluster.api("locks")).locks[0];
  await page.getByRole("link", { name: "Locks" }).click();
  const lock = page.getByRole("region", { name: "/jobs/nightly" });
  await lock.getByRole("row").filter({ hasText: "Holds" }).getByText(contenders[0].session).waitFor();
  await lock.getByRole("row").filter({ hasText: "#1 waits" }).getByText(contenders[1].session).waitFor();
  const fence = (await client("lock", "/jobs/nightly", "--status")).split("\t")[2];
  await lock.getByRole("row").filter({ hasText: "Holds" }).getByRole("cell", { name: fence, exact: true }).waitFor();
  await screenshot(page, "locks");
});
