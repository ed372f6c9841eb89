// The dialogs that export, import, copy and move a subtree.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { asApiError, getText, type Schema } from "../shell/api";
import { Dialog } from "../shell/dialog";
import { count, counted } from "../shell/format";
import { useChange } from "../shell/login";
import { visibleName } from "../shell/visible";
import { Checkbox, InvisibleNotice } from "../shell/widgets";
import type { ChangeProps } from "./dialogs";
import { fromText } from "./encoding";
import { askingAgain, isOutdated, useReviewedSubtree } from "./reviewed";
import { nameOf, type Znode } from "./znode";

/** The admin port's limit for a request, less room for the other parameters. */
const IMPORT_BYTES_MAX = 4 * 2 ** 20 - 16_384;

const fitsImport = (dump: string): boolean => fromText(JSON.stringify(dump)).length <= IMPORT_BYTES_MAX;

type ImportPlan = Schema<"Imported">;

const extent = (znode: Znode): string =>
  znode.descendants ? `the znode and its ${counted(znode.descendants, "descendant")}` : "the znode";

function remarks(done: Schema<"Copied">): string {
  const skipped =
    done.skipped_ephemerals === 0
      ? ""
      : ` ${counted(done.skipped_ephemerals, "ephemeral znode was", "ephemeral znodes were")} left out.`;
  return [skipped, ...done.warnings].join(" ");
}

function PathField({
  label,
  value,
  onChange,
}: {
  label: string;
  value: string;
  onChange: (value: string) => void;
}): JSX.Element {
  return (
    <>
      <label class="field">
        {label}
        <input
          class="mono"
          autocapitalize="off"
          spellcheck={false}
          value={value}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      </label>
      <InvisibleNotice name={value} />
    </>
  );
}

export function ExportDialog({ znode, onDone, onClose }: ChangeProps): JSX.Element {
  const [withAcls, setWithAcls] = useState(true);
  const download = async (signal: AbortSignal): Promise<void> => {
    const wanted = { path: znode.path, no_acl: !withAcls };
    // The file should be current, but an old one is better than none while there is no quorum.
    const unlessUnavailable = (thrown: unknown): undefined => {
      if (asApiError(thrown).status !== 503) throw thrown;
    };
    const current = await getText("subtree/export", { ...wanted, read_level: "linearizable" }).catch(unlessUnavailable);
    const text = current ?? (await getText("subtree/export", wanted));
    if (signal.aborted) return;
    const anchor = Object.assign(document.createElement("a"), {
      href: URL.createObjectURL(new Blob([text], { type: "application/json" })),
      download: `${nameOf(znode.path) || "root"}.json`,
    });
    anchor.click();
    setTimeout(() => URL.revokeObjectURL(anchor.href), 60_000);
    const warnings = [
      !current && "No leader has confirmed that this server is up to date, so the file may lack the latest changes.",
      !fitsImport(text) && "The file is too large for the console's Import. Use quorate load to import it.",
    ].filter(Boolean);
    const exported = `Exported ${counted(JSON.parse(text).znodes.length, "znode")} to ${anchor.download}.`;
    onDone([exported, ...warnings].join(" "), znode.path, { isWarning: warnings.length > 0 });
  };
  return (
    <Dialog
      title={`Export ${visibleName(znode.path)}`}
      action="Download"
      cancel="closes"
      onSubmit={download}
      onClose={onClose}
    >
      <p>
        This saves {extent(znode)} as a file for <code>quorate load</code>. Import takes it too, up to about 3 MiB.
      </p>
      <Checkbox checked={withAcls} onChange={setWithAcls}>
        Include the ACLs, with their password hashes
      </Checkbox>
    </Dialog>
  );
}

/** In the encodings that `quorate load` reads; PowerShell writes UTF-16. A byte that is none of them must not become U+FFFD. */
async function readDump(file: File): Promise<string> {
  const tooLarge = new Error("The console imports files of up to about 3 MiB. Use quorate load for this one.");
  if (file.size > 2 * IMPORT_BYTES_MAX) throw tooLarge;
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8";
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new Error("This file is not text in UTF-8 or UTF-16.");
  }
  if (text.includes("\0")) throw new Error("This file holds NUL bytes. Save it as UTF-8.");
  if (!fitsImport(text)) throw tooLarge;
  return text;
}

function ImportReview({ plan }: { plan: ImportPlan }): JSX.Element {
  return (
    <>
      <p role="status">
        {count(plan.creates)} to create, {count(plan.changes)} to overwrite, {count(plan.unchanged)} unchanged. Nothing
        is deleted.
        {plan.skipped_ephemerals > 0 &&
          ` The file's ${counted(plan.skipped_ephemerals, "ephemeral znode")} will be left out.`}
        {plan.acl_changes > 0 && ` The file replaces the ACL of ${counted(plan.acl_changes, "existing znode")}.`}
      </p>
      {plan.locked_out > 0 && (
        <p class="notice bad" role="alert">
          You will lock yourself out of {counted(plan.locked_out, "znode")}: the file's ACLs do not give you the admin
          permission, so you will not be able to change them back.
        </p>
      )}
      {plan.changes > 0 && (
        <ul class="changes plan" aria-label="Znodes to overwrite">
          {plan.changed.map((path) => (
            <li>
              <span class="badge warn">overwrite</span> <bdi class="mono">{visibleName(path)}</bdi>
            </li>
          ))}
          {plan.changes > plan.changed.length && (
            <li class="muted">{count(plan.changes - plan.changed.length)} more are not shown.</li>
          )}
        </ul>
      )}
    </>
  );
}

export function ImportDialog({ znode, onDone, onClose }: ChangeProps): JSX.Element {
  const change = useChange();
  const [input, setInput] = useState<{ path: string; withAcls: boolean; file?: File }>({
    path: znode.path,
    withAcls: true,
  });
  const [review, setReview] = useState<{ of: typeof input; dump: string; plan: ImportPlan }>();
  const { dump, plan } = review?.of === input ? review : { dump: undefined, plan: undefined };
  const submit = async (): Promise<void> => {
    const wanted = { path: input.path, no_acl: !input.withAcls, dump: dump ?? (await readDump(input.file!)) };
    const makePlan = async (): Promise<void> =>
      setReview({ of: input, dump: wanted.dump, plan: await change("subtree/import", { ...wanted, dry_run: true }) });
    if (!plan) return makePlan();
    const done = await change("subtree/import", { ...wanted, overwrite: true, plan: plan.plan }).catch(
      async (thrown: unknown) => {
        if (!isOutdated(thrown)) throw thrown;
        await makePlan().catch(() => Promise.reject(thrown));
        throw askingAgain(thrown);
      },
    );
    onDone(
      `Created ${counted(done.creates, "znode")} and overwrote ${count(done.changes)}.${remarks(done)}`,
      input.path,
    );
  };
  const action = !plan
    ? "Review the import"
    : plan.changes > 0
      ? `Import and overwrite ${counted(plan.changes, "znode")}`
      : "Import";
  return (
    <Dialog
      title="Import a subtree"
      action={action}
      danger={plan && plan.changes > 0}
      disabled={!input.file || (plan && plan.creates + plan.changes === 0)}
      reviewed={plan}
      cancel={plan ? undefined : "closes"}
      onSubmit={submit}
      onClose={onClose}
    >
      <label class="field">
        A file from Export or quorate dump
        <input
          type="file"
          accept=".json,application/json"
          onChange={(event) => setInput({ ...input, file: event.currentTarget.files?.[0] })}
        />
      </label>
      <PathField label="Path of the file's root" value={input.path} onChange={(path) => setInput({ ...input, path })} />
      <Checkbox checked={input.withAcls} onChange={(withAcls) => setInput({ ...input, withAcls })}>
        Use the file's ACLs. Otherwise, new znodes get that of their parent.
      </Checkbox>
      {plan && <ImportReview plan={plan} />}
    </Dialog>
  );
}

function TransferDialog({ znode, verb, onDone, onClose }: ChangeProps & { verb: "Copy" | "Move" }): JSX.Element {
  const change = useChange();
  const { seen, isReady, reviewed, binding, onFailure, waiver } = useReviewedSubtree(znode);
  const { path } = seen;
  const [to, setTo] = useState(verb === "Copy" ? `${path}-copy` : path);
  const [withAcls, setWithAcls] = useState(true);
  // The user's consent counts only for the path that the server has refused.
  const [exposure, setExposure] = useState<{ to: string; isAccepted: boolean }>();
  const submit = async (): Promise<void> => {
    const done = await change(verb === "Move" ? "subtree/move" : "subtree/copy", {
      path,
      to,
      ...binding,
      no_acl: !withAcls,
      drop_protection: exposure?.to === to && exposure.isAccepted,
    }).catch((thrown: unknown) => {
      if (asApiError(thrown).code === "LessGuarded") setExposure({ to, isAccepted: false });
      return onFailure(thrown);
    });
    onDone(
      `${verb === "Copy" ? "Copied" : "Moved"} ${counted(done.creates, "znode")} from ${visibleName(path)} to ${visibleName(to)}.${remarks(done)}`,
      to,
    );
  };
  return (
    <Dialog
      title={`${verb} ${visibleName(path)}`}
      action={verb}
      danger={verb === "Move"}
      disabled={!isReady || to === path || to === ""}
      reviewed={reviewed}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>
        This {verb === "Copy" ? "copies" : "moves"} {extent(seen)}. Versions and times start again.
        {verb === "Move" && " Clients that watch the old path see it deleted."}
      </p>
      <PathField label="New path" value={to} onChange={setTo} />
      <Checkbox checked={withAcls} onChange={setWithAcls}>
        Keep the ACLs. Otherwise, the znodes get that of the new parent.
      </Checkbox>
      {waiver}
      {exposure?.to === to && (
        <Checkbox checked={exposure.isAccepted} onChange={(isAccepted) => setExposure({ to, isAccepted })}>
          Drop the protection. More clients may then read or change the znodes.
        </Checkbox>
      )}
    </Dialog>
  );
}

export const CopyDialog = (props: ChangeProps): JSX.Element => <TransferDialog {...props} verb="Copy" />;
export const MoveDialog = (props: ChangeProps): JSX.Element => <TransferDialog {...props} verb="Move" />;
