// Renders the course and the lab's pages as HTML, so that the playground can link to them without a site or a network.

import { globSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, posix } from "node:path";
import { bundle, here } from "./bundle.js";

const SHIPPED = "docs/{course,lab}/**/*.{md,svg}";
// This is how the lessons write a link to the playground, as for the site (CONTRIBUTING.md).
const PLAYGROUND = "http://127.0.0.1:8100/";

const asPage = (path) => path.replace(/\.md$/, ".html");

/** Gives each heading the anchor that GitHub gives it. */
function addAnchors(tokens) {
  const uses = new Map();
  tokens.forEach((token, index) => {
    if (token.type !== "heading_open") return;
    const words = tokens[index + 1].children.map((child) => child.content).join("");
    const anchor = words
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-");
    const count = uses.get(anchor) ?? 0;
    uses.set(anchor, count + 1);
    token.attrSet("id", count === 0 ? anchor : `${anchor}-${count}`);
  });
}

/** A link to a file that is not among the `shipped` ones becomes text that names the file, and such an image its description. */
function relink(tokens, path, shipped) {
  const folder = posix.dirname(path);
  const targetOf = (address) => posix.join(folder, address.replace(/#.*/, "") || posix.basename(path));
  const children = tokens.flatMap((token) => token.children ?? []);
  children.forEach((token, index) => {
    if (token.type === "image" && !shipped.includes(targetOf(token.attrGet("src")))) token.type = "text";
    if (token.type !== "link_open") return;
    const address = token.attrGet("href");
    if (address.startsWith(PLAYGROUND)) {
      token.attrSet("href", `${posix.relative(folder, ".")}/../${address.slice(PLAYGROUND.length)}`);
    } else if (shipped.includes(targetOf(address))) {
      token.attrSet("href", address.replace(/^[^#]*/, asPage));
    } else if (!/^https?:/.test(address)) {
      token.attrs = [["title", `${targetOf(address)} in Quorate's repository`]];
      token.tag = children.find((later, at) => at > index && later.type === "link_close").tag = "abbr";
    }
  });
}

function render(markdown, path, shipped) {
  const tokens = markdown.parse(readFileSync(join(here, "..", path), "utf8"), {});
  addAnchors(tokens);
  relink(tokens, path, shipped);
  // The pages' policy forbids style attributes, with which the columns of a table are aligned.
  for (const cell of tokens.filter((token) => token.attrGet("style"))) {
    cell.attrs = [["align", cell.attrGet("style").replace("text-align:", "")]];
  }
  const parts = {
    title: markdown.utils.escapeHtml(tokens.find((token) => token.type === "inline")?.content ?? path),
    assets: posix.relative(posix.dirname(path), "."),
    body: markdown.renderer.render(tokens, markdown.options, {}),
  };
  return readFileSync(join(here, "src/course/index.html"), "utf8").replace(/\{(\w+)\}/g, (_, name) => parts[name]);
}

/** Returns the pages with their figures, script and style, each as a name below assets/ and its bytes. */
export async function coursePages(packages) {
  const MarkdownIt = createRequire(join(packages, "package.json"))("markdown-it");
  const markdown = new MarkdownIt({ html: true });
  const shipped = globSync(SHIPPED, { cwd: join(here, "..") }).sort();
  const frame = await bundle({ course: "src/course/main.tsx" }, packages);
  return [
    ...frame.filter(([name]) => name.startsWith("course.")),
    ...shipped.map((path) => [
      asPage(path),
      path.endsWith(".md") ? Buffer.from(render(markdown, path, shipped)) : readFileSync(join(here, "..", path)),
    ]),
  ];
}
