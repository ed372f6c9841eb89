// One session, alive or ended, and the dialog with which an operator ends it.

import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { Identity, latency, MissingMembers, NONE } from "../cluster/survey";
import { type Schema, usePoll } from "../shell/api";
import { Dialog } from "../shell/dialog";
import { count, counted, dateTime } from "../shell/format";
import { useChange, useLogin } from "../shell/login";
import { link } from "../shell/route";
import { visibleName } from "../shell/visible";
import { ErrorNotice } from "../shell/widgets";

export type Session = Schema<"Session">;

const TONES = { connected: "good", disconnected: "warn", unknown: "", closed: "", expired: "bad", operator: "accent" };
const stateOf = (session: Session): keyof typeof TONES =>
  session.state === "ended" ? (session.cause ?? "unknown") : session.state;

export function StateBadge({ session }: { session: Session }): JSX.Element {
  const state = stateOf(session);
  return <span class={`badge ${TONES[state]}`}>{state === "operator" ? "ended by operator" : state}</span>;
}

export function EndButton({ session, onEnded }: { session: Session; onEnded: () => void }): JSX.Element {
  const { withLogin } = useLogin();
  const change = useChange();
  const [isAsking, setAsking] = useState(false);
  const end = async (): Promise<void> => {
    await change("session/end", { id: session.id });
    setAsking(false);
    onEnded();
  };
  return (
    <>
      <button class="danger" onClick={() => withLogin(() => setAsking(true))}>
        End session
      </button>
      {isAsking && (
        <Dialog
          title={`End session ${session.id}?`}
          action="End session"
          danger
          onSubmit={end}
          onClose={() => setAsking(false)}
        >
          <p>
            {session.ephemeral_count > 0 &&
              `This deletes its ${counted(session.ephemeral_count, "ephemeral znode")} and releases any lock that it holds. `}
            Its client is told that the session has expired, and may open a new one.
          </p>
        </Dialog>
      )}
    </>
  );
}

function Paths(props: {
  title: string;
  total: number;
  rows: { path: string; kind?: string }[];
  linked: boolean;
}): JSX.Element {
  const rest = props.total - props.rows.length;
  return (
    <section class="card">
      <h2>
        {props.title} <span class="muted">{count(props.total)}</span>
      </h2>
      <ul class="session-paths">
        {props.rows.map(({ path, kind }) => (
          <li>
            <span class="mono">
              {props.linked ? <a href={link("data", { path })}>{visibleName(path)}</a> : visibleName(path)}
            </span>
            {kind && <span class="badge">{kind.replace("_", " ")}</span>}
          </li>
        ))}
        {rest > 0 && <li class="muted">{count(rest)} not shown: hidden by ACLs, or beyond the limit of this list.</li>}
        {props.total === 0 && <li class="muted">None.</li>}
      </ul>
    </section>
  );
}

function factsOf(session: Session): [string, ComponentChildren][] {
  const when = (ms?: number | null): string | null => (ms == null ? null : dateTime(ms));
  const common: [string, ComponentChildren][] = [
    ["Server", session.server],
    ["Client", session.address ?? NONE],
    ["Identity", <Identity client={session} />],
    ["Timeout", latency(session.timeout_ms * 1000)],
    [stateOf(session) === "expired" ? "Silent since" : "Last heard", when(session.last_heard_ms)],
  ];
  if (session.state === "ended") {
    return [
      ...common,
      ["Disconnected", when(session.disconnected_ms)],
      ["Ended", when(session.ended_ms)],
      ["Zxid", <code>{session.zxid}</code>],
    ];
  }
  return [
    ...common,
    ["Connected", when(session.connected_ms)],
    ["Packets received", session.packets == null ? null : count(session.packets)],
  ];
}

export function SessionDetails({ id }: { id: string }): JSX.Element {
  const { data, error, reload } = usePoll("session", { id }, 1000);
  const session = data?.session;
  const isEnded = session?.state === "ended";
  return (
    <div class="stack">
      <p>
        <a href={link("sessions", { view: isEnded ? "ended" : undefined })}>
          ← {isEnded ? "Ended sessions" : "All sessions"}
        </a>
      </p>
      <div class="row">
        <h1 class="session-title">Session {session?.id ?? id}</h1>
        {session && <StateBadge session={session} />}
        <span class="spacer" />
        {session && session.state !== "ended" && <EndButton session={session} onEnded={reload} />}
      </div>
      <ErrorNotice error={error} />
      <MissingMembers data={data} what="some details may be missing" />
      {session && (
        <>
          <p class={`notice session-reason ${TONES[stateOf(session)]}`} role="status">
            {session.reason}
          </p>
          <div class="session-cards">
            <section class="card">
              <h2>Client</h2>
              <dl class="facts">
                {factsOf(session).map(([name, value]) => value !== null && [<dt>{name}</dt>, <dd>{value}</dd>])}
              </dl>
            </section>
            <Paths
              title={isEnded ? "Deleted ephemerals" : "Ephemerals"}
              total={session.ephemeral_count}
              rows={(session.ephemerals ?? []).map((path) => ({ path }))}
              linked={!isEnded}
            />
            {session.state === "connected" && (
              <Paths title="Watches" total={session.watch_count ?? 0} rows={session.watches ?? []} linked />
            )}
          </div>
        </>
      )}
    </div>
  );
}
