// The dialog that shows the plan of an undo, and applies exactly that plan.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type Schema, usePoll } from "../shell/api";
import { Dialog } from "../shell/dialog";
import { count, counted } from "../shell/format";
import { useChange } from "../shell/login";
import { visibleMessage, visibleName } from "../shell/visible";
import { Checkbox, ErrorNotice } from "../shell/widgets";
import { ChangeDetails } from "./change";
import type { ChangeProps } from "./dialogs";

export type UndoTarget = Schema<"UndoTarget">;
type Action = Schema<"UndoAction">;
type Plan = Schema<"UndoPlan">;
/** What still differs from the point before the action. */
type Remainder = Pick<Plan, "differing" | "differing_exact" | "differences">;

const TONES: Record<string, string> = { create: "good", change: "warn", delete: "bad" };

function remainderText({ differing, differing_exact, differences }: Remainder): string {
  const reasons = differences.map(
    (each) =>
      ` ${visibleName(each.example)}${each.count > 1 ? ` and ${count(each.count - 1)} more` : ""}: ${each.reason}.`,
  );
  return `${counted(differing, "znode")}${differing_exact ? "" : " or more"} ${differing === 1 ? "differs" : "differ"} from that point.${reasons.join("")}`;
}

function ActionRow({ action }: { action: Action }): JSX.Element {
  const [isOpen, setOpen] = useState(action.action === "change");
  return (
    <li>
      <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <span class={`badge ${TONES[action.action]}`}>{action.action}</span>{" "}
          <bdi class="mono">{visibleName(action.path)}</bdi>
        </summary>
        {isOpen && <ChangeDetails {...action} />}
      </details>
    </li>
  );
}

function PlanView({ plan, total }: { plan: Plan; total: number }): JSX.Element {
  const unlisted =
    total -
    plan.actions.length +
    plan.left_alone_total -
    plan.left_alone.length +
    plan.left_out_total -
    plan.left_out.length +
    plan.conflicts_total -
    plan.conflict_reasons.length;
  return (
    <>
      <p>
        {total === 0 && plan.conflicts_total + plan.left_alone_total === 0
          ? "There is nothing to undo."
          : `${count(plan.creates)} to create, ${count(plan.changes)} to change, ${count(plan.deletes)} to delete.`}
      </p>
      <p class="muted">
        This goes back to the point before <bdi>{visibleMessage(plan.scope)}</bdi>. Afterwards,{" "}
        <bdi>{remainderText(plan)}</bdi>
      </p>
      {plan.conflicts_total > 0 && (
        <p class="notice bad">
          This plan has {counted(plan.conflicts_total, "conflict")}. Undo the later changes first, skip the conflicts,
          or use quorate undo --force.
        </p>
      )}
      {plan.notes.map((note) => (
        <p class="notice warn">{visibleMessage(note)}</p>
      ))}
      <ul class="changes plan" aria-label="Plan">
        {plan.conflict_reasons.map(({ path, reason }) => (
          <li>
            <span class="badge bad">conflict</span> <bdi class="mono">{visibleName(path)}</bdi>: {reason}.
          </li>
        ))}
        {plan.ancestors.map((path) => (
          <li class="muted">
            The servers have deleted the ancestor <bdi class="mono">{visibleName(path)}</bdi>, and it is created again.
          </li>
        ))}
        {plan.actions.map((action) => (
          <ActionRow key={`${action.action} ${action.path}`} action={action} />
        ))}
        {plan.left_alone.map(({ path, reason }) => (
          <li class="muted">
            <bdi class="mono">{visibleName(path)}</bdi> is left alone: {reason}.
          </li>
        ))}
        {plan.left_out.map(({ path, reason }) => (
          <li class="muted">
            <bdi class="mono">{visibleName(path)}</bdi> is not undone: <bdi>{reason}</bdi>.
          </li>
        ))}
        {unlisted > 0 && <li class="muted">{count(unlisted)} more are not shown.</li>}
      </ul>
      {total > 0 && (
        <p class="muted">
          {plan.requests > 1
            ? `This takes ${counted(plan.requests, "request")} and is not atomic.`
            : "This is one transaction."}{" "}
          Zxids, times and versions are not restored.
        </p>
      )}
    </>
  );
}

interface UndoProps {
  target: UndoTarget;
  onDone: ChangeProps["onDone"];
  onClose: () => void;
}

/** If the session did more than the target covers, the user can turn to the plan for the whole. */
export function UndoDialog({ target, onDone, onClose }: UndoProps): JSX.Element {
  const [chosen, choose] = useState(target);
  return <PlanDialog key={JSON.stringify(chosen)} target={chosen} onWhole={choose} onDone={onDone} onClose={onClose} />;
}

interface PlanProps extends UndoProps {
  onWhole: (whole: UndoTarget) => void;
}

function PlanDialog({ target, onWhole, onDone, onClose }: PlanProps): JSX.Element {
  const change = useChange();
  const { data: plan, error, reload } = usePoll("undo/plan", { ...target }, Infinity);
  // The consent to skip conflicts counts only for the plan and the conflicts that were shown with it.
  const shown = plan && JSON.stringify([plan.plan, plan.conflicts_total, plan.conflict_reasons]);
  const [skipped, setSkipped] = useState<string>();
  const skipsConflicts = shown !== undefined && skipped === shown;
  const total = plan ? plan.creates + plan.changes + plan.deletes : 0;
  const undo = async (): Promise<void> => {
    if (!plan) return;
    try {
      const done = await change("undo", { ...target, plan: plan.plan, skip_conflicts: skipsConflicts });
      onDone(
        [
          `Took ${counted(total, "znode")} back to ${target.to}.`,
          done.checked ? remainderText(done) : "The result could not be checked.",
          ...done.warnings,
        ].join(" "),
        target.path,
        { takeBack: done.take_back[0] },
      );
    } catch (thrown) {
      reload();
      throw thrown;
    }
  };
  return (
    <Dialog
      wide
      title={`${target.only === "deletes" ? "Restore what was deleted" : "Undo the changes"} within ${visibleName(target.path)}?`}
      action="Apply this plan"
      disabled={total === 0 || (plan?.conflicts_total !== 0 && !skipsConflicts)}
      reviewed={shown}
      onSubmit={undo}
      onClose={onClose}
    >
      <ErrorNotice error={error} />
      {plan ? <PlanView plan={plan} total={total} /> : !error && <p class="muted">Reading the history…</p>}
      {plan?.cut_actions.map((whole) => (
        <p class="notice warn">
          This is only a part of <bdi>{visibleMessage(whole.summary)}</bdi>.{" "}
          <button type="button" onClick={() => onWhole(whole.undo)}>
            Show the plan for all of them
          </button>
        </p>
      ))}
      {plan && plan.conflicts_total > 0 && total > 0 && (
        <Checkbox checked={skipsConflicts} onChange={(skips) => setSkipped(skips ? shown : undefined)}>
          Skip the conflicts, and undo the rest
        </Checkbox>
      )}
    </Dialog>
  );
}
