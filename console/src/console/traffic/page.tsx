// The Traffic page: the busiest paths, clients and operations of the whole cluster, estimated from a sample.

import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import {
  type Column,
  compact,
  Figure,
  FoldingTable,
  Identity,
  MissingMembers,
  NONE,
  Segments,
} from "../cluster/survey";
import { type Schema, usePoll } from "../shell/api";
import { bytes, count } from "../shell/format";
import { link } from "../shell/route";
import { visibleName } from "../shell/visible";
import { ErrorNotice } from "../shell/widgets";
import "./traffic.css";

type Counts = Schema<"Counts">;
/** A null path stands for those that the login may not see. */
type PathRow = Counts & { path: string | null };
type ClientRow = Schema<"ClientTraffic">;
type GroupRow = Schema<"AddressTraffic"> | Schema<"IdentityTraffic">;
type Hold = Schema<"Hold">;
type Cap = Schema<"Cap">;
type Traffic = Schema<"Traffic">;

type Order = "cost" | "requests" | "bytes" | "sessions";

const requests = (counts: Counts): number => counts.reads + counts.writes;
const allBytes = (counts: Counts): number => counts.request_bytes + counts.reply_bytes;
const sessions = (counts: Counts): number => counts.new_sessions + counts.resumed_sessions;

/** What the server ranks by (docs/http-api.md). */
const MEASURES: Record<Order, (counts: Counts) => number> = {
  cost: (counts) => requests(counts) + allBytes(counts) / 1024 + 10 * sessions(counts),
  requests,
  bytes: allBytes,
  sessions,
};

interface RankingProps<Row> {
  traffic: Traffic;
  order: Order;
  title: string;
  heading: string;
  rows: Row[];
  id: (row: Row) => string;
  name: (row: Row) => ComponentChildren;
}

function Ranking<Row extends Counts>(props: RankingProps<Row>): JSX.Element {
  const measure = MEASURES[props.order];
  const seconds = props.traffic.window_ms / 1000;
  const share = (row: Row): number => (100 * measure(row)) / Math.max(measure(props.traffic.total), 1);
  const rate = (number: number): string => (number === 0 ? NONE : compact(number / seconds));
  const byteRate = (number: number): string => (number === 0 ? NONE : bytes(Math.round(number / seconds)));
  const columns: Column<Row>[] = [
    {
      title: props.title,
      class: "whole ranked",
      cell: (row) => (
        <>
          {props.name(row)}
          <div class="traffic-bar" aria-hidden="true">
            <span style={{ width: `${share(row)}%` }} />
          </div>
        </>
      ),
    },
    { title: "Reads/s", class: "number", cell: (row) => rate(row.reads) },
    { title: "Writes/s", class: "number", cell: (row) => rate(row.writes) },
    { title: "In/s", class: "number", cell: (row) => byteRate(row.request_bytes) },
    { title: "Out/s", class: "number", cell: (row) => byteRate(row.reply_bytes) },
    { title: "Sessions/s", class: "number", cell: (row) => rate(sessions(row)) },
    { title: "Share", class: "number muted", cell: (row) => `${share(row).toFixed(1)} %` },
  ];
  return (
    <section class="card">
      <h2>{props.heading}</h2>
      {props.rows.length === 0 ? (
        <p class="empty">No requests in the last {seconds} seconds.</p>
      ) : (
        <FoldingTable label={props.heading} columns={columns} rows={props.rows} id={props.id} />
      )}
    </section>
  );
}

const pathName = ({ path }: PathRow): JSX.Element =>
  path === null ? (
    <span class="muted">Paths that this login may not list</span>
  ) : (
    <a class="mono" href={link("data", { path })}>
      {visibleName(path)}
    </a>
  );

const clientName = (client: ClientRow): JSX.Element => (
  <span class="traffic-client">
    <a class="mono" href={link("sessions", { id: client.session })}>
      {client.address ?? client.session}
    </a>
    {Boolean(client.identities?.length) && <Identity client={client} />}
    <span class="muted">{client.server === null ? "ended" : `on server ${client.server}`}</span>
  </span>
);

const groupName = (name: string, group: GroupRow): JSX.Element => (
  <span class="traffic-client">
    <span class="mono wraps">{visibleName(name)}</span>
    <span class="muted">{group.operations.map(({ operation }) => operation).join(", ")}</span>
  </span>
);

function Totals({ traffic }: { traffic: Traffic }): JSX.Element {
  const { total } = traffic;
  const seconds = traffic.window_ms / 1000;
  return (
    <dl class="figures">
      <Figure label="Reads per second">{compact(total.reads / seconds)}</Figure>
      <Figure label="Writes per second">{compact(total.writes / seconds)}</Figure>
      <Figure label="Bytes in per second">{bytes(Math.round(total.request_bytes / seconds))}</Figure>
      <Figure label="Bytes out per second">{bytes(Math.round(total.reply_bytes / seconds))}</Figure>
      <Figure label="New sessions per second">{compact(total.new_sessions / seconds)}</Figure>
      <Figure label={`Samples in ${seconds} s`}>{count(traffic.samples)}</Figure>
    </dl>
  );
}

function Rankings({ traffic, order }: { traffic: Traffic; order: Order }): JSX.Element {
  const shared = { traffic, order };
  const paths =
    MEASURES.cost(traffic.hidden) > 0 ? [...traffic.paths, { path: null, ...traffic.hidden }] : traffic.paths;
  return (
    <div class="traffic-cards">
      <Ranking
        {...shared}
        heading="Busiest addresses"
        title="Address"
        rows={traffic.addresses}
        id={({ address }) => address ?? ""}
        name={(row) => groupName(row.address ?? NONE, row)}
      />
      {traffic.identities === null ? (
        <section class="card">
          <h2>Busiest identities</h2>
          <p class="empty">Only the super user sees identities.</p>
        </section>
      ) : (
        <Ranking
          {...shared}
          heading="Busiest identities"
          title="Identity"
          rows={traffic.identities}
          id={({ identity }) => identity ?? ""}
          name={(row) => groupName(row.identity ?? "anonymous", row)}
        />
      )}
      <Ranking
        {...shared}
        heading="Busiest operations"
        title="Operation"
        rows={traffic.operations}
        id={({ operation }) => operation}
        name={({ operation }) => <span class="mono">{operation}</span>}
      />
      <Ranking
        {...shared}
        heading="Busiest paths"
        title="Path"
        rows={paths}
        id={({ path }) => path ?? ""}
        name={pathName}
      />
      <Ranking
        {...shared}
        heading="Busiest clients"
        title="Client"
        rows={traffic.clients}
        id={({ session }) => session}
        name={clientName}
      />
    </div>
  );
}

const DELAYED: Record<string, string> = { requests: "Requests", new_sessions: "New sessions", http: "HTTP reads" };

const HOLD_COLUMNS: Column<Hold>[] = [
  {
    title: "Cap",
    class: "double unbroken",
    cell: (hold) => <bdi>{`${hold.scope} ${visibleName(hold.target ?? "")}`}</bdi>,
  },
  { title: "Delayed", cell: (hold) => DELAYED[hold.kind] ?? hold.kind },
  { title: "Server", cell: (hold) => hold.server },
  {
    title: "Session",
    cell: ({ session }) =>
      session === null ? (
        NONE
      ) : (
        <a class="mono" href={link("sessions", { id: session })}>
          {session}
        </a>
      ),
  },
  { title: "Address", cell: (hold) => hold.address ?? NONE },
  { title: "Identity", class: "double unbroken", cell: (hold) => <Identity client={hold} /> },
];

function Holds({ held }: { held: Hold[] }): JSX.Element {
  return (
    <section class="card stack" aria-label="Held by a cap">
      <h2>Held by a cap in the last 10 s</h2>
      <FoldingTable label="Held clients" columns={HOLD_COLUMNS} rows={held} id={(hold) => String(held.indexOf(hold))} />
    </section>
  );
}

const capTarget = ({ scope, target }: Cap): JSX.Element =>
  scope === "subtree" ? (
    <a class="mono wraps" href={link("data", { path: target })}>
      {visibleName(target)}
    </a>
  ) : (
    <bdi class="mono wraps">{visibleName(target)}</bdi>
  );

function CapState({ cap, held }: { cap: Cap; held: Hold[] }): JSX.Element {
  const holds = held.filter(({ scope }) => scope === cap.scope);
  if (holds.some(({ target }) => target === cap.target)) return <span class="badge warn">Delaying clients</span>;
  if (holds.some(({ target }) => target === null))
    return (
      <span class="muted" title="Only the super user sees which cap delays a client.">
        hidden
      </span>
    );
  return <span class="muted">Not reached</span>;
}

function Caps({ caps, held }: Traffic): JSX.Element {
  const columns: Column<Cap>[] = [
    { title: "Target", class: "whole", cell: capTarget },
    { title: "Scope", cell: (cap) => cap.scope },
    { title: "Requests/s", class: "number", cell: (cap) => (cap.requests === null ? NONE : count(cap.requests)) },
    { title: "Bytes/s", class: "number", cell: (cap) => (cap.bytes === null ? NONE : bytes(cap.bytes)) },
    { title: "New sessions/s", class: "number", cell: (cap) => (cap.sessions === null ? NONE : count(cap.sessions)) },
    { title: "Last 10 s", cell: (cap) => <CapState cap={cap} held={held} /> },
  ];
  return (
    <section class="card" aria-label="Caps">
      <h2>Caps on each server</h2>
      {caps === null && <p class="empty">This login may not read the caps.</p>}
      {caps?.length === 0 && (
        <p class="empty">
          There are no caps. <span class="mono">quorate limit set</span> caps an identity, an address range or a
          subtree.
        </p>
      )}
      {caps !== null && caps.length > 0 && (
        <FoldingTable label="Caps" columns={columns} rows={caps} id={(cap) => String(caps.indexOf(cap))} />
      )}
    </section>
  );
}

export function TrafficPage(): JSX.Element {
  const [depth, setDepth] = useState(0);
  const [order, setOrder] = useState<Order>("cost");
  const { data: traffic, error } = usePoll("traffic", { depth, sort: order, limit: 10 }, 2000);
  const hasCaps = Boolean(traffic?.caps?.length);
  return (
    <div class="stack">
      <div class="row">
        <h1>Traffic</h1>
        <span class="spacer" />
        <div class="row">
          <span class="muted">Rank by</span>
          <Segments<Order>
            label="Rank by"
            options={[
              ["cost", "Cost"],
              ["requests", "Requests"],
              ["bytes", "Bytes"],
              ["sessions", "Sessions"],
            ]}
            value={order}
            onChange={setOrder}
          />
        </div>
        <div class="row">
          <span class="muted">Sum paths by</span>
          <Segments
            label="Sum paths by"
            options={[
              [1, "Level 1"],
              [2, "2"],
              [3, "3"],
              [0, "Whole path"],
            ]}
            value={depth}
            onChange={setDepth}
          />
        </div>
      </div>
      <ErrorNotice error={error} />
      <MissingMembers data={traffic} what="the requests served there are not counted" />
      {traffic && (
        <div class={error ? "stack stale" : "stack"}>
          <Totals traffic={traffic} />
          {hasCaps && <Caps {...traffic} />}
          {traffic.held.length > 0 && <Holds held={traffic.held} />}
          <Rankings traffic={traffic} order={order} />
          {!hasCaps && <Caps {...traffic} />}
        </div>
      )}
    </div>
  );
}
