// The editors of values and ACLs, whole subtrees, the findings and the cluster's label, against a real server.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { deflateSync, gzipSync } from "node:zlib";
import { launch, open, retype, screenshot } from "./browser.js";
import { logIn, startCluster } from "./cluster.js";

let browser, cluster, page;

const create = (path, data = "") => cluster.api("znode/create", { path, data_hex: Buffer.from(data).toString("hex") });
const read = (path) => cluster.api(`znode?path=${encodeURIComponent(path)}`);
const client = (command, ...words) => cluster.run(command, "--server", `127.0.0.1:${cluster.clientPort()}`, ...words);
const button = (name) => page.getByRole("button", { name, exact: true });
const dialog = () => page.getByRole("dialog");
const field = () => dialog().getByRole("textbox", { name: "Value" });
const value = () => page.getByRole("region", { name: "Value" });
const entry = (at) =>
  page
    .getByRole("table", { name: "Entries" })
    .getByRole("row")
    .nth(at + 1);

async function visit(path) {
  await page.goto(`${cluster.url()}/#/data?path=${path}`);
  await page.locator("h1", { hasText: new RegExp(`^${path}$`) }).waitFor();
  await value().waitFor();
}

async function inBothThemes(name) {
  for (const theme of process.env.SCREENSHOTS ? ["dark", "light"] : []) {
    await page.locator("header.top > button").dispatchEvent("click"); // It is inert behind a dialog.
    await page.locator(`html[data-theme=${theme}]`).waitFor();
    await screenshot(page, `${name}-${theme}`);
  }
}

before(async () => {
  const settings = [
    "forceSync=no",
    "jute.maxbuffer=2000000",
    "admin.clusterName=production <eu>",
    "admin.clusterColor=Red",
  ];
  [browser, cluster] = await Promise.all([launch(), startCluster({ servers: 1, settings })]);
  page = await open(browser, cluster.url(), { viewport: { width: 1280, height: 720 }, colorScheme: "light" });
});
afterEach(() => assert.deepEqual(page.problems, []));
after(() => Promise.all([browser?.close(), cluster?.stop()]));

test("the header has the cluster's name and color before a login", async () => {
  const label = page.getByRole("banner").getByText("production <eu>");
  await label.waitFor();
  assert.equal(await label.evaluate((element) => getComputedStyle(element).backgroundColor), "rgb(194, 48, 58)");
  await page.waitForFunction(() => document.title.startsWith("production <eu> · Cluster"));
  await logIn(page, "super", cluster.password);
});

test("the Cluster page shows the findings of quorate doctor", async () => {
  await create("/<b>large", "x".repeat(600_000));
  await button("Examine again").click();
  const findings = page.getByRole("region", { name: "Findings" });
  await findings.getByText("/<b>large holds 585 KiB").waitFor();
  const { stdout } = await cluster.run("doctor", "--data-dir", cluster.directory, "--json").catch((failure) => failure);
  const stable = JSON.parse(stdout).findings.filter(({ id }) => id === "unsafe_setting" || id === "large_znode");
  assert.equal(stable.length, 2);
  for (const { problem, next_step } of stable)
    await findings.getByRole("listitem").filter({ hasText: problem }).getByText(next_step).waitFor();
  await inBothThemes("findings");
  await client("rm", "/<b>large");
});

test("Save does not overwrite a znode that was deleted and created again", async () => {
  await create("/again", "first");
  await visit("/again");
  await button("Edit").click();
  await retype(field(), "mine");
  await client("rm", "/again");
  await create("/again", "second");
  await button("Review changes").click();
  await button("Save over version 0").click();
  await page.getByRole("alert").getByText("deleted this znode and created it again").waitFor();
  assert.deepEqual(
    [(await read("/again")).data, await page.locator(".diff del").allTextContents()],
    ["second", ["second"]],
  );
  await button("Save over version 0").click();
  await page.getByText("Saved /again as version 1.").waitFor();
});

test("Escape asks before it discards a draft, however often it is pressed", async () => {
  await create("/draft", "old");
  await visit("/draft");
  await button("Edit").click();
  await field().waitFor();
  await page.keyboard.press("Escape");
  await dialog().waitFor({ state: "detached" });
  await button("Edit").click();
  await retype(field(), "new");
  for (let presses = 0; presses < 5; ++presses) await page.keyboard.press("Escape");
  await button("Keep editing").click();
  assert.equal(await field().textContent(), "new");
  await button("Cancel").click();
  await inBothThemes("discard");
  await button("Discard").click();
  await dialog().waitFor({ state: "detached" });
  assert.equal((await read("/draft")).data, "old");
});

test("Format JSON changes only white space, can be undone, and leaves an invalid value alone", async () => {
  const dense = '{"id":12345678901234567890,"id":1.0,"text":"a, {b}: \\"c\\"","hosts":["db1"],"none":{}}';
  await create("/dense", `${dense}\n`);
  await visit("/dense");
  await button("Edit").click();
  await button("Format JSON").click();
  await field().getByText('"db1"', { exact: true }).waitFor();
  await inBothThemes("format");
  await field().press("ControlOrMeta+z");
  assert.equal(await field().textContent(), dense);
  await button("Format JSON").click();
  await button("Review changes").click();
  await button("Save over version 0").click();
  await page.getByText("Saved /dense as version 1.").waitFor();
  const lines = [
    "{",
    '  "id": 12345678901234567890,',
    '  "id": 1.0,',
    '  "text": "a, {b}: \\"c\\"",',
    '  "hosts": [',
    '    "db1"',
    "  ],",
    '  "none": {}',
    "}",
    "",
  ];
  assert.equal((await read("/dense")).data, lines.join("\n"));

  await create("/broken", '{"a":1,}');
  await visit("/broken");
  await button("Edit").click();
  await button("Format JSON").click();
  await dialog().getByText("The value is not valid JSON").waitFor();
  assert.equal(await field().textContent(), '{"a":1,}');
  await button("Cancel").click();
  await dialog().waitFor({ state: "detached" });
});

for (const [syntax, valid, invalid] of [
  [
    "JSON",
    '{\n  "pool": 8,\n  "hosts": ["db1", "db2"],\n  "tls": true\n}',
    '{\n  "pool": 8,\n  "hosts": ["db1" "db2"],\n  "tls": true\n}',
  ],
  ["YAML", "# The pool.\npool: 8\nhosts:\n  - db1\n", "# The pool.\npool: 8\npool: 9\nhosts:\n  - db1\n"],
  [
    "XML",
    '<pool size="8">\n  <!-- Hosts -->\n  <host>db1</host>\n</pool>',
    '<pool size="8">\n  <!-- Hosts -->\n  <host>db1</hots>\n</pool>',
  ],
]) {
  test(`${syntax} is recognized and highlighted, and the review warns if it is invalid`, async () => {
    const path = `/in-${syntax}`;
    await create(path, valid);
    await visit(path);
    await button("Edit").click();
    assert.equal(await dialog().getByRole("button", { pressed: true }).textContent(), syntax);
    const colorOf = (text) => text.evaluate((element) => getComputedStyle(element).color);
    assert.notEqual(
      await colorOf(
        field()
          .locator("span", { hasText: /^"?pool"?$/ })
          .first(),
      ),
      await colorOf(field()),
    );
    await retype(field(), invalid);
    await dialog().getByText(`not valid ${syntax} in line 3`).waitFor();
    await inBothThemes(`editor-${syntax}`);
    await dialog().getByRole("button", { name: "Text" }).click();
    await button("Review changes").click();
    await dialog().getByRole("status").getByText(`not valid ${syntax} in line 3`).waitFor();
    await button(`Save invalid ${syntax} over version 0`).waitFor();
    await inBothThemes(`review-${syntax}`);
    await button("Back").click();
    await retype(field(), valid.replace("8", "16"));
    await button("Review changes").click();
    await button("Save over version 0").click();
    await page.getByText(`Saved ${path} as version 1.`).waitFor();
    assert.equal((await read(path)).data, valid.replace("8", "16"));
  });
}

test("compressed values are shown unpacked, within a limit", async () => {
  const packed = gzipSync('{"shards":3,"leader":"solr-1"}');
  const values = {
    gzip: packed,
    zlib: deflateSync("plain words"),
    bomb: gzipSync(Buffer.alloc(50 << 20, "é")),
    cut: packed.subarray(0, 20),
    text: "x^2",
  };
  for (const [name, data] of Object.entries(values)) await create(`/${name}`, data);
  await visit("/gzip");
  await value().getByText('"shards": 3').waitFor();
  await inBothThemes("compressed");
  await button("Stored").click();
  await value().getByText("1f 8b 08").waitFor();
  for (const [name, shown] of Object.entries({
    zlib: "plain words",
    bomb: "Only the first 1 MiB of the unpacked",
    cut: "damaged gzip",
    text: "x^2",
  })) {
    await visit(`/${name}`);
    await value().getByText(shown).waitFor();
  }
});

test("a value above 1 MiB is shown in part, and cannot be edited", async () => {
  await cluster.api("znode/create", { path: "/huge", data: `${"€€€€€€€€€€€€€€€€€€€\n".repeat(20_000)}the end` });
  await visit("/huge");
  await value().getByText("Only the first 1 MiB is shown").waitFor();
  assert.equal(
    await value()
      .locator("pre")
      .evaluate((shown) => shown.textContent.at(-1)),
    "€",
  );
  assert.ok(await button("Edit").isDisabled());
});

test("the review of an import says that it replaces ACLs", async () => {
  await create("/open");
  await visit("/open");
  await button("Import…").click();
  const dump = JSON.stringify({ format: "quorate-dump", version: 1, znodes: [{ path: "/", acl: ["world:anyone:r"] }] });
  await dialog()
    .getByLabel("A file from")
    .setInputFiles({ name: "closed.json", mimeType: "application/json", buffer: Buffer.from(dump) });
  await button("Review the import").click();
  await dialog().getByText("The file replaces the ACL of 1 existing znode.").waitFor();
  await button("Cancel").click();
});

test("a subtree is exported, imported after a review, copied and moved", async () => {
  await create("/app", "top");
  await create("/app/db", Buffer.from([0xff, 0]));
  const original = await client("dump", "/app");
  await visit("/app");
  await button("Export…").click();
  const [download] = await Promise.all([page.waitForEvent("download"), button("Download").click()]);
  const buffer = readFileSync(await download.path());
  assert.deepEqual(
    [download.suggestedFilename(), buffer.toString().replace(/,"zxid":"0x\w+","stale":false/, "")],
    ["app.json", original],
  );

  await client("set", "/app", "changed");
  await client("rm", "/app/db");
  await button("Import…").click();
  const choose = (bytes) =>
    dialog().getByLabel("A file from").setInputFiles({ name: "app.json", mimeType: "application/json", buffer: bytes });
  await choose(buffer.subarray(0, 60));
  await button("Review the import").click();
  await page.getByRole("alert").getByText("This file cannot be imported").waitFor();
  await choose(Buffer.from(`\ufeff${original}`, "utf16le"));
  await button("Review the import").click();
  await dialog().getByText("1 to create, 1 to overwrite").waitFor();
  await inBothThemes("import");
  assert.equal((await read("/app")).data, "changed");
  await button("Import and overwrite 1 znode").click();
  await page.getByText("Created 1 znode and overwrote 1.").waitFor();

  await button("Copy…").click();
  await button("Copy").click();
  await page.getByText("Copied 2 znodes from /app to /app-copy.").waitFor();
  await button("Move…").click();
  await page.getByLabel("New path").fill("/moved");
  await inBothThemes("move");
  await button("Move").click();
  await page.getByText("Moved 2 znodes from /app-copy to /moved.").waitFor();
  assert.equal((await client("dump", "/moved")).replace(/,"counter":\d+/, ""), original);
  await assert.rejects(read("/app-copy"), /NoNode/);
});

test("JSON with a byte order mark is checked too", async () => {
  await create("/marked", '\ufeff{"a":1}');
  await visit("/marked");
  await button("Edit").click();
  await field().click();
  await page.keyboard.press("Control+End");
  await page.keyboard.type(",x");
  await button("Review changes").click();
  await button("Save invalid JSON over version 0").click();
  await page.getByText("Saved /marked as version 1.").waitFor();
});

test("the ACL editor hashes passwords, warns of a lockout, and applies to a subtree", async () => {
  const asAnn = ["--auth", "ann:secret"];
  await client("create", ...asAnn, "--acl", "auth::cdrwa", "/team");
  await client("create", ...asAnn, "/team/notes", "hello");
  await button("Log out").click();
  await logIn(page, "ann", "secret");
  await visit("/team");
  await button("Edit ACL").click();
  await button("Add an entry").click();
  await entry(1).getByLabel("Id").fill("bob");
  await entry(1).getByLabel("Password").fill("pw");
  await entry(0).getByLabel("admin").uncheck();
  await page.getByLabel("Also replace the ACLs of its 1 descendant").check();
  await inBothThemes("acl");
  await button("Review changes").click();
  await page.getByRole("alert").getByText("You will lock yourself out").waitFor();
  assert.ok(await button("Apply to 2 znodes").isDisabled());
  await inBothThemes("lockout");
  await button("Back").click();
  await entry(0).getByLabel("admin").check();
  await button("Review changes").click();
  await button("Apply to 2 znodes").click();
  await page.getByText("Changed the ACL of /team and 1 descendant.").waitFor();
  assert.match(
    await client("acl", ...asAnn, "/team/notes"),
    /^digest:ann:\S{28}:cdrwa\ndigest:bob:ikIaKsbtGweaHnb\/jKn7OHqbunM=:r\n$/,
  );
  assert.equal(await client("get", "--auth", "bob:pw", "/team/notes"), "hello");
  await assert.rejects(client("get", "/team/notes"), /NoAuth/);
});
