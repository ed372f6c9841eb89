// The History tab: who changed a znode or its subtree, with a diff of each change and a way to undo it.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { type Schema, usePoll } from "../shell/api";
import { counted, dateTime, duration } from "../shell/format";
import { link } from "../shell/route";
import { visibleName } from "../shell/visible";
import { ErrorNotice, Segments } from "../shell/widgets";
import { ChangeDetails } from "./change";
import { HistoryFilters, type Filters } from "./filters";
import type { UndoTarget } from "./undo";

/** What one session did without a long pause. Its own fields are those of its newest change. */
type Row = Required<Pick<Schema<"HistoryRow">, "entry">> & Schema<"HistoryRow">;

const VERBS = {
  created: "created",
  deleted: "deleted",
  data_changed: "set",
  acl_changed: "changed the ACL of",
  counter_raised: "raised the counter of",
};
const SCOPES = ["This znode", "Subtree"];
const ROWS_STEP = 50;
const ROWS_MAX = 1000;

type OnUndo = (target: UndoTarget) => void;

function PathLink({ path }: { path: string }): JSX.Element {
  return (
    <a class="mono" href={link("data", { path, tab: "history" })}>
      <bdi>{visibleName(path)}</bdi>
    </a>
  );
}

function Part({ part, onUndo }: { part: Schema<"EntryPart">; onUndo: OnUndo }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const { undo } = part;
  return (
    <li class="stack">
      <div class="row">
        <div class="what">
          <span class="mono muted">{part.zxid}</span> {VERBS[part.type]} <PathLink path={part.path} />
        </div>
        <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          Diff
        </button>
        {undo && <button onClick={() => onUndo(undo)}>Undo this part</button>}
      </div>
      {isOpen && <ChangeDetails {...part} />}
    </li>
  );
}

function Parts({ row, kind, onUndo }: { row: Row; kind: Filters["kind"]; onUndo: OnUndo }): JSX.Element {
  const [limit, setLimit] = useState(ROWS_STEP);
  const { data, error } = usePoll(
    "history",
    {
      path: row.top,
      recursive: true,
      entries: true,
      since: row.undo_to,
      until: row.zxid,
      token: row.entry.token,
      kind,
      limit: 1,
      parts: limit,
    },
    Infinity,
  );
  const parts = data?.rows[0]?.entry?.parts ?? [];
  const hasMore = parts.length === limit && row.count > limit;
  return (
    <div class="stack parts">
      <ErrorNotice error={error} />
      <ul class="changes" aria-label="Changes of the entry">
        {parts.map((part) => (
          <Part key={`${part.zxid} ${part.ordinal}`} part={part} onUndo={onUndo} />
        ))}
      </ul>
      {hasMore &&
        (limit < ROWS_MAX ? (
          <button onClick={() => setLimit(ROWS_MAX)}>Show more of this entry</button>
        ) : (
          <p class="muted">To see its older changes, choose a deeper path, a kind or an earlier time.</p>
        ))}
    </div>
  );
}

function HistoryRow({ row, kind, onUndo }: { row: Row; kind: Filters["kind"]; onUndo: OnUndo }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const { effect, first_time_ms, may_be_partial, undo, restore } = row.entry;
  const lengthMs = row.time_ms - first_time_ms;
  return (
    <li class="stack">
      <div class="row">
        <div class="what">
          <strong>{row.who}</strong> {row.count === 1 ? VERBS[row.type] : `${effect} within`}{" "}
          <PathLink path={row.top} />
          <div class="mono muted">
            {dateTime(row.time_ms)} · {row.first_zxid === row.zxid ? row.zxid : `${row.first_zxid}..${row.zxid}`}
            {lengthMs >= 2000 && ` · ${counted(row.count, "change")} over ${duration(lengthMs)}`}
            {may_be_partial && " · it may have begun earlier"}
          </div>
        </div>
        <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {row.count === 1 ? "Diff" : "Open"}
        </button>
        {undo && <button onClick={() => onUndo(undo)}>Undo</button>}
        {restore && <button onClick={() => onUndo(restore)}>Only restore</button>}
      </div>
      {isOpen && (row.count === 1 ? <ChangeDetails {...row} /> : <Parts row={row} kind={kind} onUndo={onUndo} />)}
    </li>
  );
}

interface HistoryProps {
  path: string;
  /** The list is read again when it changes. */
  revision: number;
  onUndo: OnUndo;
}

export function History({ path, revision, onUndo }: HistoryProps): JSX.Element {
  // The changes of a znode itself do not include the deletes of its children.
  const [scope, choose] = useState("Subtree");
  const [limit, setLimit] = useState(ROWS_STEP);
  const [filters, setFilters] = useState<Filters>({});
  // It is not polled, because a quiet znode's history means reading the whole journal.
  const { data, error, reload } = usePoll(
    "history",
    { path, recursive: scope !== "This znode", entries: true, ...filters, limit },
    Infinity,
  );
  useEffect(() => void (revision > 0 && (data ?? error) && reload()), [revision]);
  return (
    <section class="card stack" aria-label="History">
      <div class="row">
        <h2>History</h2>
        <span class="spacer" />
        <Segments label="Changes of" options={SCOPES} value={scope} onChange={choose} />
        <button onClick={reload}>Refresh</button>
      </div>
      <HistoryFilters onChange={(changed) => setFilters((old) => ({ ...old, ...changed }))} />
      <ErrorNotice error={error} />
      {data?.incomplete && (
        <p class="notice warn">
          Some changes, values or authors are hidden by an ACL, history.exclude or history.showRemovedTo. An operator's
          login may show more.
        </p>
      )}
      {data && data.gaps > 0 && (
        <p class="notice warn">
          This server's history has {counted(data.gaps, "gap")} in this period. Another server may have those changes.
        </p>
      )}
      {data?.rows.length === 0 && (
        <p class="muted">
          {data.more
            ? "No change was found in the time allowed. Use quorate history."
            : "The history has no such changes."}
        </p>
      )}
      <ul class="changes">
        {data?.rows.map(
          ({ entry, ...row }) =>
            entry && (
              <HistoryRow
                key={`${row.zxid} ${row.ordinal}`}
                row={{ ...row, entry }}
                kind={filters.kind}
                onUndo={onUndo}
              />
            ),
        )}
      </ul>
      {data?.more && limit < ROWS_MAX && (
        <button onClick={() => setLimit(Math.min(2 * limit, ROWS_MAX))}>Show older changes</button>
      )}
    </section>
  );
}
