// What the API says about changes (docs/http-api.md), and the difference between two states of a znode.

import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { bytes, count } from "../shell/format";
import { aclText } from "./details";
import { Diff } from "./diff";
import { bytesOf } from "./encoding";
import type { Znode } from "./znode";

export type Image = Pick<Znode, "data" | "data_hex" | "data_truncated" | "acl" | "kind"> & { data_length: number; counter: number };

/** Null where there is no znode. */
export interface Sides {
  before: Image | null;
  after: Image | null;
}

const NOTHING = new Uint8Array();

export function ChangeDetails({ before, after }: Sides): JSX.Element {
  const [old, next] = useMemo(() => [before, after].map((image) => (image ? bytesOf(image) : NOTHING)), [before, after]);
  const sides = [before, after].filter((image) => image !== null);
  const isWithheld = sides.some((image) => image.data === null && image.data_hex === null);
  const isCut = sides.some((image) => image.data_truncated);
  const isSame = before?.data === after?.data && before?.data_hex === after?.data_hex;
  const acls = sides.map((image) => image.acl.map(aclText).join(", "));
  return (
    <div class="stack">
      {isWithheld && <p class="muted">An ACL does not allow you to read this value.</p>}
      {isCut && <p class="notice warn">Only the beginning of this value is compared. It has {bytes(Math.max(...sides.map((image) => image.data_length)))}.</p>}
      {!isWithheld && !isSame && old && next && (old.length + next.length > 0 ? <Diff before={old} after={next} /> : <p class="muted">The value is empty.</p>)}
      {!isWithheld && isSame && !isCut && <p class="muted">The value is the same.</p>}
      {acls[0] !== acls[1] && <p class="mono muted">ACL {acls.join(" → ")}</p>}
      {before && after && before.counter < after.counter && (
        <p class="mono muted">
          Sequence counter {count(before.counter)} → {count(after.counter)}
        </p>
      )}
    </div>
  );
}
