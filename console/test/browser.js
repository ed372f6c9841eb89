// What the browser tests share: the binary, processes that end with the test run, and the browser.
// QUORATE names the binary, CHROMIUM the browser (default: chromium on PATH), SCREENSHOTS a directory for pictures.
// If FIREFOX names a Firefox, the tests run in that instead.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { chromium } from "playwright-core";
// From 1.65 on, Playwright needs the command emulation.setMediaFeaturesOverride, which Firefox 157 does not have.
import { firefox } from "playwright-for-firefox";

export const quorate = process.env.QUORATE ?? new URL("../../build/release/quorate", import.meta.url).pathname;

/** Starts the binary, and waits until its output matches `ready`. */
export function start(words, ready) {
  const child = spawn(quorate, words, { stdio: ["ignore", "pipe", "pipe"] });
  process.once("exit", () => child.kill());
  let output = "";
  return new Promise((resolve, reject) => {
    const fail = (why) => reject(new Error(`quorate ${words.join(" ")} ${why}:\n${output}`));
    const deadline = setTimeout(fail, 60_000, "did not become ready").unref();
    const take = (piece) => {
      output += piece;
      const match = ready.exec(output);
      if (match) {
        clearTimeout(deadline);
        resolve({ child, match, output: () => output });
      }
    };
    child.stdout.on("data", take);
    child.stderr.on("data", take);
    child.once("error", reject).once("exit", () => fail("ended"));
  });
}

/** `flags` are for Chromium. Firefox cannot reduce motion for a single page, so it does so for all unless `hasMotion`. */
export function launch(flags = [], { hasMotion = false } = {}) {
  if (process.env.FIREFOX)
    return firefox.launch({
      channel: "moz-firefox", // An unpatched Firefox, driven over WebDriver BiDi.
      executablePath: process.env.FIREFOX,
      firefoxUserPrefs: { "ui.prefersReducedMotion": hasMotion ? 0 : 1, "ui.useOverlayScrollbars": 1 },
    });
  const onPath = process.env.PATH.split(delimiter).map((directory) => join(directory, "chromium"));
  const executablePath = process.env.CHROMIUM ?? onPath.find((path) => existsSync(path));
  assert.ok(executablePath, "chromium is not on PATH; install it, or set CHROMIUM");
  return chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic", ...flags] });
}

/** Opens a page. Its `problems` collects script errors, dialogs, violations of the policy and requests to other origins. */
export async function open(browser, url, options = {}) {
  const page = await browser.newPage({ viewport: { width: 1360, height: 860 }, reducedMotion: "reduce", ...options });
  page.setDefaultTimeout(60_000);
  page.problems = [];
  page.on("pageerror", (error) => page.problems.push(String(error)));
  page.on(
    "console",
    (message) => /Content Security Policy/i.test(message.text()) && page.problems.push(message.text()),
  );
  page.on("request", (request) => {
    if (new URL(request.url()).origin !== new URL(url).origin) page.problems.push(`requested ${request.url()}`);
  });
  page.on("dialog", (dialog) => {
    page.problems.push(`opened a dialog: ${dialog.message()}`);
    return dialog.dismiss();
  });
  await page.goto(url);
  return page;
}

/** Replaces the text of a CodeMirror field as a user does. */
export async function retype(field, text) {
  await field.press("ControlOrMeta+a");
  await field.page().keyboard.insertText(text);
}

export async function screenshot(page, name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
}
