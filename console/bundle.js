// Bundles pages with esbuild, for the binary (build.js) and for the static playground (build-static.js).

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join, resolve } from "node:path";

export const here = import.meta.dirname;

/**
 * Returns the scripts and styles of `entryPoints`, the icon and licenses.txt, each as a name and its bytes. `packages` holds
 * node_modules. `notices` are the licenses of other code that is shipped along, each as a name and a text.
 */
export async function bundle(entryPoints, packages, notices = []) {
  const esbuild = createRequire(join(packages, "package.json"))("esbuild");
  const { metafile, outputFiles } = await esbuild.build({
    absWorkingDir: here,
    entryPoints,
    nodePaths: [join(packages, "node_modules")],
    bundle: true,
    minify: true,
    format: "esm",
    target: "es2022",
    outdir: "out",
    write: false,
    metafile: true,
  });
  // Their licenses require the notice to accompany every copy.
  const bundled = Object.keys(metafile.inputs).flatMap(
    (input) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input) ?? [],
  );
  const licenses = [...new Set(bundled)]
    .sort()
    .map((folder) => [folder.replace(/^.*node_modules\//, ""), readFileSync(resolve(here, folder, "LICENSE"), "utf8")]);
  return [
    ...outputFiles.map((file) => [basename(file.path), Buffer.from(file.contents)]),
    [
      "licenses.txt",
      Buffer.from(
        [...licenses, ...notices].map(([name, text]) => `${name}\n\n${text.trim()}\n`).join(`\n${"-".repeat(80)}\n`),
      ),
    ],
    ["icon.svg", readFileSync(join(here, "src/common/icon.svg"))],
  ];
}
