// The Traffic page: the busiest paths and clients of the whole cluster, estimated from a sample.

import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { type Client, type Column, compact, Figure, FoldingTable, Identity, MissingMembers, Segments, type Surveyed } from "../cluster/survey";
import { usePoll } from "../shell/api";
import { bytes, count } from "../shell/format";
import { link } from "../shell/route";
import { ErrorNotice } from "../shell/widgets";
import "./traffic.css";

interface Counts {
  reads: number;
  writes: number;
  request_bytes: number;
}

/** A null path stands for those that the login may not see. */
type PathRow = Counts & { path: string | null };
type ClientRow = Counts & Client & { session: string; server: string | null };

interface Traffic extends Surveyed {
  window_ms: number;
  samples: number;
  total: Counts;
  hidden: Counts;
  paths: PathRow[];
  clients: ClientRow[];
}

const requests = (counts: Counts): number => counts.reads + counts.writes;

function Ranking<Row extends Counts>(props: { traffic: Traffic; title: string; rows: Row[]; id: (row: Row) => string; name: (row: Row) => ComponentChildren }): JSX.Element {
  if (props.rows.length === 0) return <p class="empty">No requests in the last {props.traffic.window_ms / 1000} seconds.</p>;
  const most = Math.max(...props.rows.map(requests), 1);
  const rate = (number: number): string => compact((number * 1000) / props.traffic.window_ms);
  const columns: Column<Row>[] = [
    {
      title: props.title,
      class: "whole ranked",
      cell: (row) => (
        <>
          {props.name(row)}
          <div class="traffic-bar" aria-hidden="true">
            <span class="reads" style={{ width: `${(100 * row.reads) / most}%` }} />
            <span class="writes" style={{ width: `${(100 * row.writes) / most}%` }} />
          </div>
        </>
      ),
    },
    { title: "Reads/s", class: "number", cell: (row) => rate(row.reads) },
    { title: "Writes/s", class: "number", cell: (row) => rate(row.writes) },
    { title: "Share", class: "number muted", cell: (row) => `${((100 * requests(row)) / Math.max(requests(props.traffic.total), 1)).toFixed(1)} %` },
  ];
  return <FoldingTable label={`Busiest ${props.title.toLowerCase()}s`} columns={columns} rows={props.rows} id={props.id} />;
}

const pathName = ({ path }: PathRow): JSX.Element =>
  path === null ? (
    <span class="muted">Paths that this login may not list</span>
  ) : (
    <a class="mono" href={link("data", { path })}>
      {path}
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

export function TrafficPage(): JSX.Element {
  const [depth, setDepth] = useState(0);
  const { data: traffic, error } = usePoll<Traffic>("traffic", { depth, limit: 15 }, 2000);
  const perSecond = (number: number): number => (number * 1000) / (traffic?.window_ms ?? 1);
  return (
    <div class="stack">
      <div class="row">
        <h1>Traffic</h1>
        <span class="spacer" />
        <div class="row">
          <span class="muted">Sum paths by</span>
          <Segments label="Sum paths by" options={[[1, "Level 1"], [2, "2"], [3, "3"], [0, "Whole path"]]} value={depth} onChange={setDepth} />
        </div>
      </div>
      <ErrorNotice error={error} />
      <MissingMembers data={traffic} what="the requests served there are not counted" />
      {traffic && (
        <div class={error ? "stack stale" : "stack"}>
          <dl class="figures">
            <Figure label="Reads per second">
              <span class="traffic-key reads" /> {compact(perSecond(traffic.total.reads))}
            </Figure>
            <Figure label="Writes per second">
              <span class="traffic-key writes" /> {compact(perSecond(traffic.total.writes))}
            </Figure>
            <Figure label="Bytes per second">{bytes(Math.round(perSecond(traffic.total.request_bytes)))}</Figure>
            <Figure label={`Samples in ${traffic.window_ms / 1000} s`}>{count(traffic.samples)}</Figure>
          </dl>
          <div class="traffic-cards">
            <section class="card">
              <h2>Busiest paths</h2>
              <Ranking traffic={traffic} title="Path" id={({ path }) => path ?? ""} name={pathName} rows={requests(traffic.hidden) > 0 ? [...traffic.paths, { path: null, ...traffic.hidden }] : traffic.paths} />
            </section>
            <section class="card">
              <h2>Busiest clients</h2>
              <Ranking traffic={traffic} title="Client" id={({ session }) => session} name={clientName} rows={traffic.clients} />
            </section>
          </div>
        </div>
      )}
    </div>
  );
}
