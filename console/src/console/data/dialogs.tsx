// The dialogs that edit, create and delete znodes. Each works on the znode as it was when the dialog opened.

import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { ApiError, asApiError, type Body, get, type Schema } from "../shell/api";
import { Dialog } from "../shell/dialog";
import { count, counted } from "../shell/format";
import { useChange } from "../shell/login";
import { visibleName } from "../shell/visible";
import { InvisibleNotice } from "../shell/widgets";
import { Diff } from "./diff";
import { draftOf, Editor, valueOf } from "./editor";
import { bytesOf, toHex, toText } from "./encoding";
import { useReviewedSubtree } from "./reviewed";
import { problemOf, syntaxOf } from "./syntax";
import { childPath, nameOf, parentOf, type Znode } from "./znode";

const DESCENDANTS_MAX = 2 ** 32 - 1;

export interface ChangeProps {
  znode: Znode;
  /** `next` is the znode to select. */
  onDone: (message: string, next: string, more?: { isWarning?: boolean; takeBack?: Schema<"UndoTarget"> }) => void;
  onClose: () => void;
}

export function EditDialog({ znode, onDone, onClose }: ChangeProps): JSX.Element {
  const change = useChange();
  const [base, setBase] = useState(znode);
  const before = useMemo(() => bytesOf(base), [base]);
  const [syntax] = useState(() => syntaxOf(nameOf(znode.path), znode.data ?? ""));
  const [draft, setDraft] = useState(() => draftOf(before, syntax));
  const [isReviewing, setReviewing] = useState(false);
  const after = useMemo(() => valueOf(draft), [draft]);
  const isUnchanged = after?.length === before.length && after.every((byte, at) => byte === before[at]);
  // Editing JSON as plain text or as hex does not make it less important that it stays JSON.
  const checked = draft.form === "Text" || draft.form === "Hex" ? syntax : draft.form;
  const problem = useMemo(
    () => (isReviewing && after ? problemOf(toText(after) ?? "\0", checked) : undefined),
    [isReviewing, after],
  );
  const { path, stat } = base;
  const save = async (): Promise<void> => {
    if (!isReviewing || !after) return setReviewing(true);
    try {
      const saved = await change("znode/set", {
        path,
        version: stat.version,
        czxid: stat.czxid,
        data_hex: toHex(after),
      });
      onDone(`Saved ${visibleName(path)} as version ${saved.stat.version}.`, path);
    } catch (error) {
      const { code } = asApiError(error);
      if (code !== "BadVersion" && code !== "Recreated") throw error;
      const current = await get("znode", { path });
      // An earlier attempt, whose answer was lost, may be what has changed the znode.
      if (code === "BadVersion" && toHex(bytesOf(current)) === toHex(after))
        return onDone(`${visibleName(path)} already has this value, in version ${current.stat.version}.`, path);
      setBase(current);
      const what = code === "Recreated" ? "deleted this znode and created it again" : "changed this znode";
      throw new ApiError(
        409,
        code,
        `Not saved: somebody else has ${what}. The diff now shows what you would overwrite in version ${current.stat.version}.`,
      );
    }
  };
  const back = (
    <button type="button" onClick={() => setReviewing(false)}>
      Back
    </button>
  );
  return (
    <Dialog
      wide
      title={`Edit ${visibleName(path)}`}
      action={
        isReviewing ? `Save${problem ? ` invalid ${checked}` : ""} over version ${stat.version}` : "Review changes"
      }
      danger={problem !== undefined}
      hasDraft={!isUnchanged}
      disabled={!after || isUnchanged}
      reviewed={isReviewing && base}
      extra={isReviewing && back}
      onSubmit={save}
      onClose={onClose}
    >
      {problem && (
        <p class="notice warn" role="status">
          {problem.message} Programs that read it may fail.
        </p>
      )}
      {isReviewing && after ? (
        <Diff before={before} after={after} />
      ) : (
        <Editor draft={draft} rows={18} onChange={setDraft} />
      )}
    </Dialog>
  );
}

function Choice<T extends string>(props: {
  label: string;
  options: Record<T, string>;
  onChange: (value: T) => void;
}): JSX.Element {
  return (
    <label class="field spacer">
      {props.label}
      <select onChange={(event) => props.onChange(event.currentTarget.value as T)}>
        {Object.entries<string>(props.options).map(([value, words]) => (
          <option value={value}>{words}</option>
        ))}
      </select>
    </label>
  );
}

export function CreateDialog({ znode, onDone, onClose }: ChangeProps): JSX.Element {
  const change = useChange();
  const [name, setName] = useState("");
  const [draft, setDraft] = useState(() => draftOf(new Uint8Array()));
  const [mode, setMode] = useState<Body<"znode/create">["mode"]>("persistent");
  const [acl, setAcl] = useState<Body<"znode/create">["acl"]>("parent");
  const value = valueOf(draft);
  const create = async (): Promise<void> => {
    const { path } = await change("znode/create", {
      path: childPath(znode.path, name),
      data_hex: value && toHex(value),
      mode,
      acl,
    });
    onDone(`Created ${visibleName(path)}.`, path);
  };
  return (
    <Dialog
      title={`Add a child to ${visibleName(znode.path)}`}
      action="Create"
      disabled={!value || name === ""}
      hasDraft={name !== "" || draft.text !== ""}
      onSubmit={create}
      onClose={onClose}
    >
      <label class="field">
        Name
        <input
          class="mono"
          autocapitalize="off"
          spellcheck={false}
          value={name}
          onInput={(event) => setName(event.currentTarget.value)}
        />
      </label>
      <InvisibleNotice name={name} />
      <Editor draft={draft} rows={5} onChange={setDraft} />
      <div class="row">
        <Choice
          label="Kind"
          options={{ persistent: "Persistent", sequential: "Sequential", container: "Container" }}
          onChange={(chosen) => setMode(chosen)}
        />
        <Choice
          label="Access"
          options={{ parent: "Same as the parent", creator: "Only my login", open: "Anyone" }}
          onChange={(chosen) => setAcl(chosen)}
        />
      </div>
    </Dialog>
  );
}

export function DeleteDialog({ znode, onDone, onClose }: ChangeProps): JSX.Element {
  const change = useChange();
  const { seen, isReady, reviewed, binding, onFailure, waiver, isWaived } = useReviewedSubtree(znode);
  const { path, stat } = seen;
  const descendants = seen.descendants ?? stat.num_children;
  const [typed, setTyped] = useState("");
  // After a refusal, `seen` counts only what is left.
  const [progress, setProgress] = useState({ of: seen, deleted: 0, total: 0 });
  const deleted = progress.of === seen ? progress.deleted : 0;
  const remove = async (signal: AbortSignal): Promise<void> => {
    let [part, total] = [deleted, progress.total];
    while (!signal.aborted) {
      const extent = isWaived
        ? { version: -1, descendants: DESCENDANTS_MAX }
        : { version: stat.version, descendants: Math.max(0, descendants - part) };
      const step = await change("znode/delete", { path, ...extent, ...binding }).catch(onFailure);
      part += step.deleted;
      total += step.deleted;
      setProgress({ of: seen, deleted: part, total });
      if (step.done) {
        const below = total > 1 ? ` and ${counted(total - 1, "descendant")}` : "";
        return onDone(`Deleted ${visibleName(path)}${below}.`, parentOf(path));
      }
    }
    onDone(`Stopped after ${counted(total, "znode")} below ${visibleName(path)}. Those stay deleted.`, path, {
      isWarning: true,
    });
  };
  return (
    <Dialog
      danger
      title={`Delete ${visibleName(path)}?`}
      action={`Delete ${counted(descendants + 1, "znode")}`}
      disabled={!isReady || (descendants > 0 && typed !== nameOf(path) && typed !== visibleName(nameOf(path)))}
      reviewed={reviewed}
      cancel={descendants > 0 ? "stops" : undefined}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        This deletes the znode{descendants > 0 && <strong> and its {counted(descendants, "descendant")}</strong>}. It
        can be undone only while the history keeps it.
        {stat.ephemeral_owner !== null && " It is ephemeral, so its session may be using it to hold a lock."}
      </p>
      {descendants > 0 && (
        <label class="field">
          <span>
            Type <code>{visibleName(nameOf(path))}</code> to confirm
          </span>
          <input
            class="mono"
            autocapitalize="off"
            spellcheck={false}
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        </label>
      )}
      {waiver}
      {deleted > 0 && (
        <label class="field">
          {count(deleted)} deleted so far
          <progress value={deleted} max={descendants + 1} />
        </label>
      )}
    </Dialog>
  );
}
