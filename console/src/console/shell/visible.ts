// Shows the characters that have no shape, look like a space or reorder a line, as \u200B. src/support/base/display/visible.hpp has the same
// rules, and both are tested against src/support/base/display/testdata/visible.tsv.

import { type ComponentChildren, h, options } from "preact";

const SHAPELESS = String.raw`[\p{Default_Ignorable_Code_Point}\p{Z}\p{Cc}\u2800\uFFF9-\uFFFC]`;
const EMOJI = String.raw`[\xA9\xAE\u203C-\u2049\u2100-\u27FF\u2900-\u2BFF\u{1F000}-\u{1FAFF}]`;
const JOINING = String.raw`[\u0620-\u0DFF]`;
const WIDE = String.raw`[\u3001-\u30FF\u3400-\u9FFF]`;
// In these places, such a character is an ordinary part of a text, a script or an emoji.
const ORDINARY = [
  String.raw`[ \t\r\n]`,
  String.raw`(?<=${JOINING})[\u200C\u200D]${JOINING}`,
  String.raw`(?<=${EMOJI}\uFE0F?)\u200D${EMOJI}`,
  String.raw`(?<=${WIDE})\u3000${WIDE}`,
  String.raw`(?<=${EMOJI})\uFE0F|\uFE0F\u20E3`,
];
export const INVISIBLE = new RegExp(`(?!${ORDINARY.join("|")})(${SHAPELESS})`, "gu");
// Beyond this many in one text, the escapes are not highlighted, because each highlight is an element.
const HIGHLIGHTS_MAX = 500;

export const escapeOf = (character: string): string =>
  character.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`);

export const visibleText = (text: string): string => text.replace(INVISIBLE, escapeOf);

/** For a name or a path. It also escapes stray spaces, and a backslash that could be taken for an escape, so apply it only once. */
export const visibleName = (path: string): string =>
  visibleText(path.replace(/(?<=^|[/ ]) | (?=$|[/ ])|\\(?=u[\da-fA-F]{4})/g, escapeOf));

/** For a sentence from the server. It also escapes a space at the end of a path, up to the first quoted word. */
export function visibleMessage(message: string): string {
  const [firstPath, end] = [message.search(/(^| )\/|$/), message.search(/ '|\n|$/)];
  return visibleText(
    message.replace(/ (?=[:;,.?)]?(?: |$))/g, (space, at: number) =>
      at > firstPath && at < end ? escapeOf(space) : space,
    ),
  );
}

function highlighted(children: ComponentChildren): ComponentChildren {
  if (Array.isArray(children)) return children.map(highlighted);
  if (typeof children !== "string" || children.search(INVISIBLE) < 0) return children;
  const parts = children.split(INVISIBLE, 2 * HIGHLIGHTS_MAX);
  if (parts.length === 2 * HIGHLIGHTS_MAX) return visibleText(children);
  return parts.map((part, at) =>
    at % 2 === 0 ? part : h("bdi", { class: "invisible", title: "An invisible character" }, escapeOf(part)),
  );
}

/** Applies the rule to every text and tooltip that is rendered from now on, so that no page can forget it. Fields keep their values. */
export function showInvisibleCharacters(): void {
  const next = options.vnode;
  options.vnode = (node) => {
    const props: { children?: ComponentChildren; title?: unknown } = node.props;
    // The props of a text node are its text.
    if (typeof props === "object") {
      if (props.children !== undefined) props.children = highlighted(props.children);
      if (typeof node.type === "string" && typeof props.title === "string") props.title = visibleText(props.title);
    }
    next?.(node);
  };
}
