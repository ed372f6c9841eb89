// Fails if the files of src/ import each other in a cycle. Imports of types count too.

import path from "node:path";
import ts from "typescript";

const { options, fileNames } = ts.parseJsonConfigFileContent(
  ts.readConfigFile("tsconfig.json", ts.sys.readFile).config,
  ts.sys,
  process.cwd(),
);

function importsOf(file) {
  return ts
    .preProcessFile(ts.sys.readFile(file))
    .importedFiles.map(({ fileName }) => ts.resolveModuleName(fileName, file, options, ts.sys))
    .map(({ resolvedModule }) => resolvedModule?.resolvedFileName)
    .filter((imported) => fileNames.includes(imported));
}

const visited = new Set();

/** `importers` is the chain of imports that has led to `file`. */
function visit(file, importers) {
  if (importers.includes(file)) {
    const cycle = [...importers.slice(importers.indexOf(file)), file];
    console.error(`a cycle of imports: ${cycle.map((each) => path.relative(".", each)).join(" -> ")}`);
    process.exitCode = 1;
  } else if (!visited.has(file)) {
    visited.add(file);
    importsOf(file).forEach((imported) => visit(imported, [...importers, file]));
  }
}

fileNames.forEach((file) => visit(file, []));
