// The top of the Cluster page: the verdict, the members' disks and memory, and the age of the last backup.

import assert from "node:assert/strict";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { launch, open, screenshot } from "./browser.js";
import { overlapsOf } from "./captions.js";
import { startCluster, until } from "./cluster.js";

// These findings depend on the machine that runs the test, so they are kept from the page.
const OF_THE_MACHINE = ["shared_host", "slow_flush", "low_disk", "no_creation_times"];
const isOfTheMachine = ({ id, problem }) => OF_THE_MACHINE.includes(id) || problem.endsWith(" of memory.");
const DAY_MS = 86_400_000;
const GIB = 1024 ** 3;

let cluster, browser, page;
/** Changes the doctor's answer before the page gets it. */
let edit;

const verdict = (title, tone) => page.locator(`.health${tone} strong`).getByText(title, { exact: true }).waitFor();
const backup = (words) => page.locator(".last-backup", { hasText: words }).waitFor();
const rowOf = (server) =>
  page
    .getByRole("table", { name: "Disks and memory" })
    .getByRole("row")
    .filter({ hasText: `Server ${server}` });

async function examine(change = () => undefined) {
  edit = change;
  await page.getByRole("button", { name: "Examine again" }).click();
}

async function answerAsDoctor(route) {
  const json = await until("all running members to be examined", async () => {
    const answer = await (await route.fetch()).json();
    return answer.resources.length + answer.unreachable.length === 3 && answer;
  });
  json.findings = json.findings.filter((finding) => !isOfTheMachine(finding));
  await edit(json);
  await route.fulfill({ json, status: json.error ? 503 : 200 });
}

before(async () => {
  [cluster, browser] = await Promise.all([startCluster({ settings: ["treeMemoryLimitInMb=16"] }), launch()]);
  page = await open(browser, `${cluster.url(1)}/#/access`);
  await page.route("**/api/v1/doctor", answerAsDoctor);
});
afterEach(() => assert.deepEqual(page.problems.splice(0), []));
after(async () => {
  await page?.unrouteAll({ behavior: "ignoreErrors" });
  await Promise.all([browser?.close(), cluster?.stop()]);
});

test("a new cluster is healthy once it has been examined, and shows disks and memory without a login", async () => {
  const { promise: held, resolve: release } = Promise.withResolvers();
  edit = () => held;
  await page.getByRole("link", { name: "Cluster" }).click();
  await verdict("Running", "");
  release();
  await verdict("Healthy", ".good");
  await backup(/^Last backup: none yet$/);
  for (const server of [1, 2, 3]) {
    const [, disk, memory, process] = await rowOf(server).getByRole("cell").allTextContents();
    assert.match(disk, /^[\d.]+ [MGT]iB free of [\d.]+ [MGT]iB $/);
    assert.match(memory, /^[\d.]+ [MGT]iB free of [\d.]+ [MGT]iB.* in znodes of 16.0 MiB $/);
    assert.match(process, /^[\d.]+ [MG]iB$/);
  }
  await screenshot(page, "health");
});

test("the verdict counts every warning, and no note", async () => {
  const finding = (severity) => ({ id: "any", severity, servers: [], problem: "A problem.", next_step: "A step." });
  for (const [severities, title, tone] of [
    [["warning"], "Running, with 1 warning", ".warn"],
    [["critical", "warning", "warning", "note"], "Running, with 1 critical finding and 2 warnings", ".bad"],
    [["note"], "Healthy", ".good"],
  ]) {
    await examine((answer) => (answer.findings = severities.map(finding)));
    await verdict(title, tone);
  }
  await examine((answer) => Object.assign(answer, { error: "Unavailable", message: "The server is busy." }));
  await verdict("Running, but not examined", ".warn");
});

test("a nearly full disk is marked on its member, and the page fits a phone", async () => {
  await examine((answer) => {
    answer.resources[1].disks = [
      { setting: "dataDir", free_bytes: 100 * 1024 ** 2, size_bytes: 50 * GIB },
      { setting: "dataLogDir", free_bytes: 1536 * GIB, size_bytes: 2048 * GIB },
    ];
    answer.findings = [
      {
        id: "low_disk",
        severity: "critical",
        servers: ["2"],
        problem: "The disk of dataDir is full.",
        next_step: "Free.",
      },
    ];
  });
  await verdict("Running, with 1 critical finding", ".bad");
  assert.deepEqual(await page.locator(".gauge:is(.bad, .warn)").allTextContents(), [
    "100.0 MiB free of 50.0 GiB for dataDir low",
  ]);
  await rowOf(2).getByText("1.5 TiB free of 2.0 TiB for dataLogDir").waitFor();
  for (const width of [320, 390, 700, 1360]) {
    await page.setViewportSize({ width, height: 860 });
    await until(`the page to fit ${width} pixels`, () =>
      page.evaluate(() => document.documentElement.scrollWidth <= innerWidth),
    );
    assert.ok(
      await page.locator(".resources .scroll").evaluate((box) => box.scrollWidth <= box.clientWidth),
      `${width}`,
    );
    assert.deepEqual(await overlapsOf(page), []);
    await screenshot(page, `health-low-disk-${width}`);
  }
});

test("an old backup is a note until the next one, which a restart does not forget", async () => {
  const snapshots = readdirSync(cluster.directory, { recursive: true }).find((path) => /2\b.*\/snapshots$/.test(path));
  writeFileSync(join(cluster.directory, snapshots, "../last-backup"), `${Date.now() - 3 * DAY_MS}\n`);
  await examine();
  await backup(/^Last backup: 3 d 0 h ago, from server 2$/);
  await page.getByText("The last backup was taken 3 days ago.").waitFor();
  await verdict("Healthy", ".good");
  await screenshot(page, "health-old-backup");

  await cluster.run(
    "backup",
    join(cluster.directory, "backup"),
    "--admin",
    cluster.url(3),
    "--auth",
    `super:${cluster.password}`,
  );
  await cluster.order("kill", 3);
  await backup(/from server 2 \(no report from server 3\)$/);
  await rowOf(3).getByText("not examined").waitFor();
  await page.locator(".health strong", { hasText: "Degraded" }).waitFor();
  await screenshot(page, "health-dead-member");
  await cluster.order("start", 3);
  await backup(/^Last backup: (\d+ min )?\d+ s ago, from server 3$/);
  await verdict("Healthy", ".good");
});

test("znodes near their limit are marked, and the machine's memory is not", async () => {
  for (let number = 0; number < 34; number++)
    await cluster.api("znode/create", { path: `/large-${number}`, data: "x".repeat(400_000) });
  await examine();
  await page.locator(".gauge.warn").nth(2).waitFor();
  for (const gauge of await page.locator(".gauge:is(.bad, .warn)").allTextContents())
    assert.match(gauge, /in znodes of 16.0 MiB low$/);
  await verdict("Running, with 3 warnings", ".warn");
});
