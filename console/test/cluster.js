// Starts servers for a browser test with `quorate up`, on free ports and in a temporary directory.

import { execFile } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { quorate, start } from "./browser.js";

/** Waits until `condition` returns something true, and returns that. A condition that throws is tried again. */
export async function until(what, condition) {
  let last = "";
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await pause(50)) {
    try {
      const result = await condition();
      if (result) return result;
    } catch (error) {
      last = `: ${error}`;
    }
  }
  throw new Error(`timed out waiting for ${what}${last}`);
}

// Below the ephemeral range, so that no outgoing connection takes one of the ports, and above 10080, which browsers refuse.
async function startOnFreePorts(words, attempts = 10) {
  const port = 11_000 + 30 * randomInt(300);
  try {
    const ports = ["--client-port", port, "--peer-port", port + 10, "--admin-port", port + 20].map(String);
    const { child, output } = await start([...words, ...ports], /stop: +Ctrl-C/);
    if (!output().includes("in use")) return { child, output, port };
    child.kill();
    await once(child, "exit");
    throw new Error(output());
  } catch (error) {
    if (attempts === 1 || !String(error).includes("in use")) throw error;
    return startOnFreePorts(words, attempts - 1);
  }
}

/** `settings` are NAME=VALUE. Servers are numbered from 1. Call `stop()` at the end. */
export async function startCluster({ servers = 3, settings = [] } = {}) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-console-"));
  const words = [
    "up",
    "--servers",
    String(servers),
    "--data-dir",
    directory,
    ...settings.flatMap((each) => ["--set", each]),
  ];
  const { child, output, port } = await startOnFreePorts(words);
  const password = /^auth=super:(.*)$/m.exec(readFileSync(join(directory, "operator"), "utf8"))[1];
  const run = async (...command) => (await promisify(execFile)(quorate, command.map(String))).stdout;
  const cluster = {
    directory,
    output,
    password,
    url: (server = 1) => `http://127.0.0.1:${port + 19 + server}`,
    clientPort: (server = 1) => port - 1 + server,
    /** Runs the binary and returns its output. */
    run,
    /** Such as `order("kill", 2)`. */
    order: (verb, server) => run("up", "--data-dir", directory, verb, server),
    /** Calls the API as the super user: a POST if there is a body. Rejects unless the status is 200. */
    async api(route, body, server = 1) {
      const headers = { Authorization: `digest super:${password}`, "Content-Type": "application/json" };
      const response = await fetch(`${cluster.url(server)}/api/v1/${route}`, {
        method: body ? "POST" : "GET",
        headers,
        body: JSON.stringify(body),
      });
      if (!response.ok) throw new Error(`${route}: ${response.status} ${await response.text()}`);
      return response.json();
    },
    /** Kills a server, and waits until it is gone. */
    async kill(server) {
      await cluster.order("kill", server);
      await until("the process to end", () =>
        fetch(`${cluster.url(server)}/livez`).then(
          () => false,
          () => true,
        ),
      );
    },
    /** Waits until each of these servers has recorded a later moment than this one (docs/internals/formats/incidents.md). */
    async recorded(...wanted) {
      const now = Date.now();
      await until("the records", () => {
        const files = readdirSync(directory, { recursive: true })
          .filter((name) => name.endsWith("/incidents"))
          .sort();
        const timeOf = (server) => readFileSync(join(directory, files[server - 1])).readBigUInt64LE(20);
        return files.length === servers && wanted.every((server) => timeOf(server) > now + 500);
      });
    },
    async stop() {
      if (child.exitCode === null && child.kill()) await once(child, "exit");
      rmSync(directory, { recursive: true, force: true });
    },
  };
  for (let server = 1; server <= servers; ++server) {
    await until(`server ${server} to be ready`, async () => (await fetch(`${cluster.url(server)}/readyz`)).ok);
  }
  return cluster;
}

/** Logs in through the dialog, which `opener` opens. */
export async function logIn(
  page,
  user,
  password,
  opener = page.getByRole("banner").getByRole("button", { name: "Log in" }),
) {
  await opener.click();
  const dialog = page.getByRole("dialog", { name: "Log in" });
  await dialog.getByLabel("User").fill(user);
  await dialog.getByLabel("Password").fill(password);
  await dialog.getByRole("button", { name: "Log in" }).click();
  await page.getByRole("button", { name: "Log out" }).waitFor();
}
