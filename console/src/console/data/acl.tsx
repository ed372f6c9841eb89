// The dialog that edits a znode's ACL. It shows what the new ACL leaves to the user before it applies it.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { type ApiError, asApiError, get, type Schema } from "../shell/api";
import { Dialog } from "../shell/dialog";
import { counted } from "../shell/format";
import { useChange, useLogin } from "../shell/login";
import { visibleName } from "../shell/visible";
import { Checkbox, ErrorNotice } from "../shell/widgets";
import { AclSentence, aclText, allowed } from "./details";
import type { ChangeProps } from "./dialogs";
import { askingAgain } from "./reviewed";
import type { AclEntry, Permission, Znode } from "./znode";

const PERMISSIONS: Permission[] = ["read", "write", "create", "delete", "admin"];
const SCHEMES: Record<string, [title: string, example?: string]> = {
  world: ["Anyone"],
  auth: ["My login"],
  digest: ["User with password", "alice"],
  sasl: ["SASL user", "alice@EXAMPLE.COM"],
  x509: ["Certificate", "CN=alice,O=Example"],
  ip: ["IP address", "10.0.0.0/8"],
};

/** The id of a digest entry is only the user's name here. */
interface Row extends AclEntry {
  key: number;
  password: string;
  /** The id with its hash that the entry had. It stays unless a password is given. */
  stored?: string;
}

const userOf = (id: string): string => id.split(":")[0]!;
const rowOf = (entry: AclEntry, key: number): Row => ({
  ...entry,
  key,
  password: "",
  ...(entry.scheme === "digest" && { id: userOf(entry.id), stored: entry.id }),
});
const keepsHash = (row: Row): boolean =>
  row.password === "" && row.stored !== undefined && userOf(row.stored) === row.id;
const hasId = (row: Row): boolean => row.scheme !== "world" && row.scheme !== "auth";
const isComplete = (row: Row): boolean =>
  !hasId(row) ||
  (row.id !== "" && !row.id.includes("\n") && (row.scheme !== "digest" || row.password !== "" || keepsHash(row)));

function EntryRow({
  row,
  onChange,
  onRemove,
}: {
  row: Row;
  onChange: (row: Row) => void;
  onRemove: () => void;
}): JSX.Element {
  const toggle = (permission: Permission, isOn: boolean): void =>
    onChange({
      ...row,
      permissions: PERMISSIONS.filter((each) => (each === permission ? isOn : row.permissions.includes(each))),
    });
  return (
    <tr>
      <td>
        <div class="who">
          <select
            aria-label="Scheme"
            value={row.scheme}
            onChange={(event) => onChange({ ...row, scheme: event.currentTarget.value, id: "" })}
          >
            {[...new Set([...Object.keys(SCHEMES), row.scheme])].map((scheme) => (
              <option value={scheme}>{SCHEMES[scheme]?.[0] ?? scheme}</option>
            ))}
          </select>
          {hasId(row) && (
            <input
              aria-label="Id"
              class="mono"
              autocapitalize="off"
              autocomplete="off"
              spellcheck={false}
              placeholder={SCHEMES[row.scheme]?.[1]}
              value={row.id}
              onInput={(event) => onChange({ ...row, id: event.currentTarget.value })}
            />
          )}
          {row.scheme === "digest" && (
            <input
              aria-label="Password"
              type="password"
              autocomplete="new-password"
              placeholder={keepsHash(row) ? "unchanged" : "password"}
              value={row.password}
              onInput={(event) => onChange({ ...row, password: event.currentTarget.value })}
            />
          )}
        </div>
      </td>
      {PERMISSIONS.map((each) => (
        <td data-title={each}>
          <input
            type="checkbox"
            aria-label={each}
            checked={row.permissions.includes(each)}
            onChange={(event) => toggle(each, event.currentTarget.checked)}
          />
        </td>
      ))}
      <td>
        <button type="button" class="quiet" onClick={onRemove}>
          Remove
        </button>
      </td>
    </tr>
  );
}

function Entries({ rows, onChange }: { rows: Row[]; onChange: (rows: Row[]) => void }): JSX.Element {
  const add = (): void =>
    onChange([
      ...rows,
      {
        key: Math.max(-1, ...rows.map((row) => row.key)) + 1,
        scheme: "digest",
        id: "",
        password: "",
        permissions: ["read"],
      },
    ]);
  return (
    <>
      <div class="scroll">
        <table class="entries" aria-label="Entries">
          <thead>
            <tr>
              <th>Who</th>
              {PERMISSIONS.map((each) => (
                <th title={`May ${allowed([each])}`}>{each}</th>
              ))}
              <th />
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <EntryRow
                key={row.key}
                row={row}
                onChange={(next) => onChange(rows.map((each) => (each === row ? next : each)))}
                onRemove={() => onChange(rows.filter((each) => each !== row))}
              />
            ))}
          </tbody>
        </table>
      </div>
      <div class="row">
        <button type="button" onClick={add}>
          Add an entry
        </button>
        <span class="muted">The server hashes each password, and stores only the hash.</span>
      </div>
    </>
  );
}

interface Review {
  entries: AclEntry[];
  granted: Permission[];
  /** The dry run of a change for the whole subtree. */
  subtree?: Schema<"AclChanged">;
}

/** What the user can no longer do under the new ACL, if that includes taking it back or seeing the znode. */
function lockout(znode: Znode, { granted }: Review): string | undefined {
  if (!granted.includes("admin")) return "You will lock yourself out: you will not be able to change this ACL back.";
  return znode.granted.includes("read") && !granted.includes("read")
    ? "You will no longer be able to read this znode."
    : undefined;
}

function ReviewView({ review }: { review: Review }): JSX.Element {
  const { login } = useLogin();
  const hasAdmin = review.entries.some((entry) => entry.permissions.includes("admin"));
  return (
    <>
      <ul class="acl" aria-label="New ACL">
        {review.entries.map((entry) => (
          <AclSentence entry={entry.scheme === "digest" ? { ...entry, id: userOf(entry.id) } : entry} />
        ))}
      </ul>
      <p class="muted">
        {login?.super
          ? "As the super user, you keep every permission."
          : `This ACL allows you to ${allowed(review.granted)}.`}
      </p>
      {!hasAdmin && (
        <p class="notice warn">No entry has the admin permission, so only the super user can change this ACL again.</p>
      )}
    </>
  );
}

export function AclDialog({ znode, onDone, onClose }: ChangeProps): JSX.Element {
  const change = useChange();
  const { path } = znode;
  const [base, setBase] = useState<Schema<"WholeAcl">>();
  const [error, setError] = useState<ApiError>();
  const [rows, setRows] = useState<Row[]>([]);
  const [recursive, setRecursive] = useState(false);
  const [review, setReview] = useState<Review>();
  const [isConfirmed, setConfirmed] = useState(false);
  useEffect(() => {
    get("acl", { path }).then(
      (answer) => (setBase(answer), setRows(answer.acl.map(rowOf))),
      (thrown) => setError(asApiError(thrown)),
    );
  }, []);
  const entryOf = async ({ scheme, permissions, ...row }: Row): Promise<AclEntry> => {
    if (scheme !== "digest") return { scheme, permissions, id: { world: "anyone", auth: "" }[scheme] ?? row.id };
    const id =
      row.password === "" ? row.stored! : (await change("acl/digest", { user: row.id, password: row.password })).id;
    return { scheme, permissions, id };
  };
  const textOf = (entries: AclEntry[]): string => entries.map(aclText).join("\n");
  const submit = async (): Promise<void> => {
    if (!base) return;
    const entries = review?.entries ?? [];
    for (const row of review ? [] : rows) entries.push(await entryOf(row));
    const wanted = { path, acl: textOf(entries), version: base.stat.aversion, czxid: base.stat.czxid, recursive };
    const makeReview = async (): Promise<void> => {
      const { granted } = await change("acl/preview", { acl: wanted.acl });
      const subtree = recursive ? await change("znode/acl", { ...wanted, dry_run: true }) : undefined;
      setConfirmed(false);
      setReview({ entries, granted, subtree });
    };
    if (!review) return makeReview();
    const { changes } = await change("znode/acl", { ...wanted, plan: review.subtree?.plan }).catch(
      async (thrown: unknown) => {
        if (asApiError(thrown).code !== "PlanChanged") throw thrown;
        await makeReview().catch(() => Promise.reject(thrown));
        throw askingAgain(thrown);
      },
    );
    onDone(
      `Changed the ACL of ${changes === 1 ? visibleName(path) : `${visibleName(path)} and ${counted(changes - 1, "descendant")}`}.`,
      path,
    );
  };
  const descendants = znode.descendants ?? znode.stat.num_children;
  const isEdited = JSON.stringify(rows) !== JSON.stringify(base?.acl.map(rowOf) ?? []);
  const warning = review && lockout(znode, review);
  return (
    <Dialog
      wide
      title={`Access to ${visibleName(path)}`}
      action={review ? `Apply to ${counted(review.subtree?.changes ?? 1, "znode")}` : "Review changes"}
      danger={warning !== undefined}
      disabled={
        rows.length === 0 ||
        !rows.every(isComplete) ||
        !(isEdited || recursive) ||
        (warning !== undefined && !isConfirmed)
      }
      hasDraft={isEdited}
      reviewed={review}
      cancel={review ? undefined : "closes"}
      extra={
        review && (
          <button type="button" onClick={() => setReview(undefined)}>
            Back
          </button>
        )
      }
      onSubmit={submit}
      onClose={onClose}
    >
      <ErrorNotice error={error} />
      {review ? <ReviewView review={review} /> : base && <Entries rows={rows} onChange={setRows} />}
      {base && !review && descendants > 0 && (
        <Checkbox checked={recursive} onChange={setRecursive}>
          Also replace the ACLs of its {counted(descendants, "descendant")}
        </Checkbox>
      )}
      {warning && (
        <div class="notice bad stack" role="alert">
          <strong>{warning}</strong>
          <Checkbox checked={isConfirmed} onChange={setConfirmed}>
            I understand, and want to apply it
          </Checkbox>
        </div>
      )}
    </Dialog>
  );
}
