// The Data page: the tree at the left, and the selected znode at the right.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type ApiError, usePoll } from "../shell/api";
import { useLogin } from "../shell/login";
import { link, navigate, useRoute } from "../shell/route";
import { visibleName } from "../shell/visible";
import { ErrorNotice, Segments, StaleNotice } from "../shell/widgets";
import { AclDialog } from "./acl";
import "./data.css";
import { Acl, Stat, Value } from "./details";
import { type ChangeProps, CreateDialog, DeleteDialog, EditDialog } from "./dialogs";
import { Finder, type Search, SearchResults } from "./finder";
import { History } from "./history";
import { CopyDialog, ExportDialog, ImportDialog, MoveDialog } from "./subtree";
import { Tree } from "./tree";
import { UndoDialog, type UndoTarget } from "./undo";
import { type Child, lineage, nameOf, VALUE_BYTES_MAX, type Znode } from "./znode";

type ChangeDialog = (props: ChangeProps) => JSX.Element;

const KIND_NAMES = { persistent: undefined, ephemeral: "ephemeral", container: "container", ttl: "TTL" };

function Breadcrumbs({ path }: { path: string }): JSX.Element {
  const [, ...steps] = lineage(path);
  return (
    <h1 class="crumbs">
      <a href={link("data")}>/</a>
      {steps.map((each, at) => (
        <>
          {at > 0 && <span class="muted">/</span>}
          <bdi>
            {at === steps.length - 1 ? (
              visibleName(nameOf(each))
            ) : (
              <a href={link("data", { path: each })}>{visibleName(nameOf(each))}</a>
            )}
          </bdi>
        </>
      ))}
    </h1>
  );
}

function Actions({ znode, onOpen }: { znode: Znode; onOpen: (dialog: ChangeDialog) => void }): JSX.Element {
  return (
    <div class="row">
      <button
        class="primary"
        disabled={znode.stat.data_length > VALUE_BYTES_MAX || !znode.granted.includes("read")}
        onClick={() => onOpen(EditDialog)}
      >
        Edit
      </button>
      <button disabled={znode.kind === "ephemeral"} onClick={() => onOpen(CreateDialog)}>
        Add child
      </button>
      <button class="danger" disabled={znode.protected} onClick={() => onOpen(DeleteDialog)}>
        Delete
      </button>
    </div>
  );
}

function SubtreeActions({ znode, onOpen }: { znode: Znode; onOpen: (dialog: ChangeDialog) => void }): JSX.Element {
  const isFixed = znode.protected || znode.kind === "ephemeral";
  return (
    <div class="row" role="group" aria-label="Subtree">
      <button disabled={isFixed} onClick={() => onOpen(CopyDialog)}>
        Copy…
      </button>
      <button disabled={isFixed} onClick={() => onOpen(MoveDialog)}>
        Move…
      </button>
      <button onClick={() => onOpen(ExportDialog)}>Export…</button>
      <button onClick={() => onOpen(ImportDialog)}>Import…</button>
    </div>
  );
}

function Unreadable({ error }: { error: ApiError }): JSX.Element {
  const { login, askForLogin } = useLogin();
  if (error.code === "NoNode")
    return <p class="card empty">This znode does not exist. If it was deleted, its History tab can bring it back.</p>;
  if (error.code !== "NoAuth") return <ErrorNotice error={error} />;
  return (
    <div class="card empty">
      <p>
        The ACL of this znode does not allow {login?.user ?? "anonymous users"} to read it, or a grant is missing. To
        reach a subtree below it, enter its path.
      </p>
      <button onClick={askForLogin}>{login?.user ? "Log in as another user" : "Log in"}</button>
    </div>
  );
}

function asChild(path: string, znode?: Znode, error?: ApiError): Child | undefined {
  if (error?.code === "NoNode" || error?.code === "BadArguments") return undefined;
  return {
    name: nameOf(path),
    readable: error?.code !== "NoAuth",
    num_children: znode?.stat.num_children ?? 0,
    ephemeral: znode?.kind === "ephemeral",
  };
}

export function DataPage(): JSX.Element {
  const { parameters } = useRoute();
  const path = parameters.get("path") ?? "/";
  const tab = parameters.get("tab") === "history" ? "history" : undefined;
  const { withLogin } = useLogin();
  // A large value is read less often: 1 MiB every 12 s.
  const { data: znode, error, reload } = usePoll("znode", { path }, ({ stat }) => 2000 + stat.data_length / 100);
  const [search, setSearch] = useState<Search>();
  const [revision, setRevision] = useState(0);
  const [change, setChange] = useState<{ Dialog: ChangeDialog; znode: Znode }>();
  const [undo, setUndo] = useState<UndoTarget>();
  const [outcome, setOutcome] = useState<{
    message: string;
    path: string;
    isWarning?: boolean;
    takeBack?: UndoTarget;
  }>();
  const open = (Dialog: ChangeDialog): void => {
    setOutcome(undefined);
    if (znode && Dialog === ExportDialog) setChange({ Dialog, znode });
    else if (znode) withLogin(() => setChange({ Dialog, znode }));
  };
  // A dialog that is cancelled may have changed something too.
  const close = (): void => {
    setChange(undefined);
    setUndo(undefined);
    setRevision((old) => old + 1);
    reload();
  };
  const done: ChangeProps["onDone"] = (message, next, more) => {
    close();
    setOutcome({ message, path: next, ...more });
    navigate("data", { path: next });
  };
  return (
    <div class="data-page">
      <div class="card stack browser">
        <Finder selected={path} onSearch={setSearch} />
        {search ? (
          <SearchResults search={search} revision={revision} selected={path} onSearch={setSearch} />
        ) : (
          <Tree
            selected={path}
            selectedChild={asChild(path, znode, error)}
            revision={revision}
            onSelect={(next) => navigate("data", { path: next, tab })}
          />
        )}
      </div>
      <div class="stack">
        <div class="row heading">
          <Breadcrumbs path={path} />
          {znode && KIND_NAMES[znode.kind] && <span class="badge warn">{KIND_NAMES[znode.kind]}</span>}
          <span class="spacer" />
          {znode && <Actions znode={znode} onOpen={open} />}
        </div>
        {outcome?.path === path && (
          <p class={outcome.isWarning ? "notice warn" : "notice good"} role="status">
            {outcome.message}{" "}
            {outcome.takeBack && (
              <button onClick={() => withLogin(() => setUndo(outcome.takeBack))}>Take it back</button>
            )}
          </p>
        )}
        <div class="row">
          <Segments
            label="View"
            options={["Details", "History"]}
            value={tab ? "History" : "Details"}
            onChange={(next) => navigate("data", { path, tab: next === "History" ? "history" : undefined })}
          />
          <span class="spacer" />
          {znode && <SubtreeActions znode={znode} onOpen={open} />}
        </div>
        {error && (!tab || error.code === "Unreachable") && <Unreadable error={error} />}
        {znode?.stale && <StaleNotice />}
        {tab && (znode || error) && (
          <History key={path} path={path} revision={revision} onUndo={(target) => withLogin(() => setUndo(target))} />
        )}
        {znode && !tab && <Value key={path} znode={znode} />}
        {znode && !tab && (
          <div class="pair">
            <Stat znode={znode} />
            <Acl znode={znode} onEdit={() => open(AclDialog)} />
          </div>
        )}
      </div>
      {change && <change.Dialog znode={change.znode} onDone={done} onClose={close} />}
      {undo && <UndoDialog target={undo} onDone={done} onClose={close} />}
    </div>
  );
}
