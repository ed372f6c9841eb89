// Generates the TypeScript types of the HTTP API from the OpenAPI document that a server serves. The result is checked in,
// so that the build of the console does not have to wait for the server's.
//   npm run types     QUORATE names the binary, as for the tests

import { writeFileSync } from "node:fs";
import openapiTS, { astToString } from "openapi-typescript";
import { startCluster } from "./test/cluster.js";

export const TYPES_FILE = new URL("src/console/shell/openapi.d.ts", import.meta.url);

export async function generateTypes() {
  const cluster = await startCluster({ servers: 1 });
  const document = await cluster.api("openapi.json").finally(cluster.stop);
  // A parameter with a default may be left out.
  const types = await openapiTS(document, { defaultNonNullable: false });
  return `// Generated from /api/v1/openapi.json by \`npm run types\`. Do not edit.\n\n${astToString(types)}`;
}

if (import.meta.main) writeFileSync(TYPES_FILE, await generateTypes());
