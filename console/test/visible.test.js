// Names and values with characters that cannot be seen.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, afterEach, before, test } from "node:test";
import { bundle, here } from "../bundle.js";
import { launch, open, screenshot } from "./browser.js";
import { logIn, startCluster } from "./cluster.js";

const NAMES = { db: "db", "db ": "db\\u0020", "d\u200Bb": "d\\u200Bb", "\u202Ebd": "\\u202Ebd", 数据: "数据" };
const VALUE = "pay \u202E001\u202C 👩\u200D💻";
const SHOWN = "pay \\u202E001\\u202C 👩\u200D💻";
let browser, cluster, page;

const create = (path) => cluster.api("znode/create", { path, data_hex: Buffer.from(VALUE).toString("hex") });
const button = (name) => page.getByRole("button", { name, exact: true });

async function visit(name) {
  await page.goto(`${cluster.url()}/#/data?path=${encodeURIComponent(`/${name}`)}`);
  await page.locator("h1").getByText(NAMES[name], { exact: true }).waitFor();
  await page.getByRole("region", { name: "Value" }).getByText(SHOWN).waitFor();
}

before(async () => {
  [browser, cluster] = await Promise.all([launch(), startCluster({ servers: 1, settings: ["forceSync=no"] })]);
  for (const name of Object.keys(NAMES)) await create(`/${name}`);
  await create("/db /child");
  page = await open(browser, cluster.url());
  await logIn(page, "super", cluster.password);
});
afterEach(() => assert.deepEqual(page.problems, []));
after(() => Promise.all([browser?.close(), cluster?.stop()]));

test("the rules are those of the commands", async () => {
  const [[, script]] = await bundle({ visible: "src/console/shell/visible.ts" }, here);
  const {
    visibleText: text,
    visibleName: name,
    visibleMessage: message,
  } = await import(`data:text/javascript;base64,${script.toString("base64")}`);
  for (const line of readFileSync(
    new URL("../../src/support/base/display/testdata/visible.tsv", import.meta.url),
    "utf8",
  )
    .trimEnd()
    .split("\n")) {
    const [rule, hex, shown] = line.split("\t");
    const input = Buffer.from(hex, "hex").toString();
    assert.equal({ text, name, message }[rule](input), shown === "=" ? input : shown);
  }
});

test("the tree, the heading and the value tell look-alikes apart", async () => {
  for (const [name, shown] of Object.entries(NAMES)) {
    await visit(name);
    await page.getByRole("tree").getByText(shown, { exact: true }).waitFor();
    assert.doesNotMatch(await page.locator("body").textContent(), /[\u200B\u202E]/);
  }
  await screenshot(page, "invisible");
});

test("the editor and the diff show them, and saving keeps them", async () => {
  await visit("d\u200Bb");
  await button("Edit").click();
  const dialog = page.getByRole("dialog", { name: "Edit /d\\u200Bb" });
  const field = dialog.getByRole("textbox", { name: "Value" });
  await field.getByText("\\u202E").waitFor();
  await field.press("Control+End");
  await page.keyboard.insertText("\u2060");
  await dialog.getByRole("button", { name: /^Review/ }).click();
  await dialog.locator("ins mark").getByText("\\u2060").waitFor();
  await dialog.getByRole("button", { name: /^Save/ }).click();
  await page.getByText("Saved /d\\u200Bb").waitFor();
  assert.equal((await cluster.api(`znode?path=${encodeURIComponent("/d\u200Bb")}`)).data, `${VALUE}\u2060`);
});

test("a delete is confirmed with the name as it is shown", async () => {
  await visit("db ");
  await button("Delete").click();
  const field = page.getByRole("dialog", { name: "Delete /db\\u0020?" }).getByRole("textbox");
  await field.fill("db");
  assert.ok(await button("Delete 2 znodes").isDisabled());
  await field.fill("db\\u0020");
  await button("Delete 2 znodes").click();
  await page.getByText("Deleted /db\\u0020 and 1 descendant.").waitFor();
  await visit("db");
});
