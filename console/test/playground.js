// The playground that the tests open: `quorate play`, or the static playground if PLAYGROUND names its folder.

import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { start } from "./browser.js";

const TYPES = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml", ".wasm": "application/wasm" };
const PREFIX = "/some/folder/"; // A host need not give it the root.

export const folder = process.env.PLAYGROUND;

async function serveFolder() {
  const server = createServer((request, response) => {
    const { pathname } = new URL(request.url, "http://127.0.0.1");
    const name = pathname.startsWith(PREFIX) ? pathname.slice(PREFIX.length) || "index.html" : "outside";
    readFile(join(folder, name)).then(
      (bytes) => response.writeHead(200, { "Content-Type": TYPES[extname(name)] ?? "text/plain" }).end(bytes),
      () => response.writeHead(404).end(),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}${PREFIX}`, stop: () => server.close() };
}

/** Returns its `url`, and `stop`. */
export async function startPlayground() {
  if (folder) return serveFolder();
  const { child, match } = await start(["play", "--port", "0"], /http:\S+\/\n/);
  return { url: match[0].trim(), child, stop: () => child.kill() };
}
