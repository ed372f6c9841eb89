// The dialog that shows the plan of an undo, and applies exactly that plan.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { usePoll } from "../shell/api";
import { count, counted } from "../shell/format";
import { Dialog, ErrorNotice } from "../shell/widgets";
import { ChangeDetails, type Sides } from "./change";
import { useChange } from "./dialogs";

export interface UndoTarget {
  path: string;
  to: string;
  session?: string;
}

interface Action extends Sides {
  action: "create" | "change" | "delete";
  path: string;
}

interface Plan {
  plan: string;
  creates: number;
  changes: number;
  deletes: number;
  requests: number;
  actions: Action[];
  left_alone: { path: string; reason: string }[];
  left_alone_total: number;
  conflicts: string[];
  conflicts_total: number;
}

const TONES = { create: "good", change: "warn", delete: "bad" };

function ActionRow({ action }: { action: Action }): JSX.Element {
  const [isOpen, setOpen] = useState(action.action === "change");
  return (
    <li>
      <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <span class={`badge ${TONES[action.action]}`}>{action.action}</span> <bdi class="mono">{action.path}</bdi>
        </summary>
        {isOpen && <ChangeDetails before={action.before} after={action.after} />}
      </details>
    </li>
  );
}

function PlanView({ plan, total }: { plan: Plan; total: number }): JSX.Element {
  const unlisted = total - plan.actions.length + plan.left_alone_total - plan.left_alone.length;
  return (
    <>
      <p>{total === 0 ? "There is nothing to undo." : `${count(plan.creates)} to create, ${count(plan.changes)} to change, ${count(plan.deletes)} to delete.`}</p>
      {plan.conflicts_total > 0 && (
        <p class="notice bad">
          Another session has since changed {counted(plan.conflicts_total, "znode")} of this plan, such as <bdi class="mono">{plan.conflicts[0]}</bdi>. Undo the later change first, or use quorate undo --force.
        </p>
      )}
      <ul class="changes plan" aria-label="Plan">
        {plan.actions.map((action) => (
          <ActionRow key={`${action.action} ${action.path}`} action={action} />
        ))}
        {plan.left_alone.map(({ path, reason }) => (
          <li class="muted">
            <bdi class="mono">{path}</bdi> is left alone: {reason}.
          </li>
        ))}
        {unlisted > 0 && <li class="muted">{count(unlisted)} more are not shown.</li>}
      </ul>
      {total > 0 && (
        <p class="muted">
          {plan.requests > 1 ? `This takes ${counted(plan.requests, "request")} and is not atomic.` : "This is one transaction."} Zxids, times and versions are not restored.
        </p>
      )}
    </>
  );
}

interface UndoProps {
  target: UndoTarget;
  onDone: (message: string, path: string) => void;
  onClose: () => void;
}

export function UndoDialog({ target, onDone, onClose }: UndoProps): JSX.Element {
  const change = useChange();
  const { data: plan, error, reload } = usePoll<Plan>("undo/plan", { ...target }, Infinity);
  const total = plan ? plan.creates + plan.changes + plan.deletes : 0;
  const undo = async (): Promise<void> => {
    try {
      const done = await change<{ counters_restored: boolean }>("undo", { ...target, plan: plan?.plan });
      const warning = done.counters_restored ? "" : " Sequence counters were not restored, because a member is down or runs an earlier release.";
      onDone(`Took ${counted(total, "znode")} back to ${target.to}.${warning}`, target.path);
    } catch (thrown) {
      reload();
      throw thrown;
    }
  };
  return (
    <Dialog wide title={`Take ${target.path} back to ${target.to}?`} action="Apply this plan" disabled={total === 0 || plan?.conflicts_total !== 0} onSubmit={undo} onClose={onClose}>
      {target.session && <p class="muted">Only the changes of session {target.session} are undone.</p>}
      <ErrorNotice error={error} />
      {plan ? <PlanView plan={plan} total={total} /> : !error && <p class="muted">Reading the history…</p>}
    </Dialog>
  );
}
