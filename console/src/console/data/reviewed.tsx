// Binds a copy, a move or a delete to the subtree that its dialog shows.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ApiError, asApiError, get } from "../shell/api";
import { Checkbox } from "../shell/widgets";
import type { Znode } from "./znode";

/** Whether a change was refused because its znodes are no longer those that the user has seen. */
export const isOutdated = (thrown: unknown): boolean =>
  ["PlanChanged", "Recreated", "BadVersion", "NotEmpty"].includes(asApiError(thrown).code);

/** The refusal, for a dialog that has replaced what it showed. */
export function askingAgain(thrown: unknown): ApiError {
  const { status, code, message } = asApiError(thrown);
  return new ApiError(status, code, `${message} This dialog now shows the present state, so check it again.`);
}

interface ReviewedSubtree {
  /** The root, as it was when the dialog opened or the server last refused. */
  seen: Znode;
  /** False until the subtree has been counted again, which the page does only every few seconds. */
  isReady: boolean;
  /** For Dialog. It changes with each refusal, but not with that first count. */
  reviewed: Znode;
  /** The parameters with which the server checks that. */
  binding: { czxid: string; unchanged_since?: string };
  /** Throws the failure of a change. If that was outdated, it first reads the root again. */
  onFailure: (thrown: unknown) => Promise<never>;
  /** After a refusal, a checkbox for a subtree that never stands still. */
  waiver: JSX.Element | false;
  isWaived: boolean;
}

export function useReviewedSubtree(znode: Znode): ReviewedSubtree {
  const [counted, setCounted] = useState<Znode>();
  const [afterRefusal, setAfterRefusal] = useState<Znode>();
  useEffect(() => {
    // The root keeps the stat that belongs to the value on the page, so that an unseen edit is still noticed.
    get("znode", { path: znode.path }).then(
      ({ zxid, descendants }) => setCounted({ ...znode, zxid, descendants }),
      () => setCounted(znode),
    );
  }, []);
  const seen = afterRefusal ?? counted ?? znode;
  const [isChecked, setChecked] = useState(false);
  const mayWaive = afterRefusal !== undefined && afterRefusal.stat.num_children > 0;
  const isWaived = mayWaive && isChecked;
  return {
    seen,
    isReady: counted !== undefined,
    reviewed: afterRefusal ?? znode,
    binding: { czxid: seen.stat.czxid, unchanged_since: isWaived ? undefined : seen.zxid },
    async onFailure(thrown) {
      const present = isOutdated(thrown) && (await get("znode", { path: seen.path }).catch(() => undefined));
      if (!present) throw thrown;
      setAfterRefusal(present);
      throw askingAgain(thrown);
    },
    isWaived,
    waiver: mayWaive && (
      <Checkbox checked={isWaived} onChange={setChecked}>
        Include the znodes that others create or change meanwhile
      </Checkbox>
    ),
  };
}
