// The Cluster page: health, findings, disks and memory, members, load, leader changes and outages.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { type ApiError, type Polled, usePoll } from "../shell/api";
import { count, duration } from "../shell/format";
import { ErrorNotice } from "../shell/widgets";
import { Chart } from "./chart";
import { Findings, useDoctor, useExamination } from "./findings";
import { Health } from "./health";
import { SECONDS_KEPT, useHistory, valueAt } from "./history";
import { Members } from "./members";
import { MigrationPanel, toneOfMigration, useMigration } from "./migration";
import type { Cluster, LeaderChange, Measure, Outage } from "./model";
import { Resources } from "./resources";
import { NextStep } from "./step";
import { type Column, compact, Figure, FoldingTable, latency, NONE, Segments, Time } from "./survey";
import "./cluster.css";

const POLL_MS = 500;

const CAUSES: Record<string, [title: string, tone: string]> = {
  requested: ["transfer", "accent"],
  drained: ["drained", "accent"],
  shutdown: ["shutdown", "accent"],
  removed: ["removed", "accent"],
  process_ended: ["crash", "bad"],
  timeout: ["timeout", "bad"],
  paused: ["paused", "bad"],
  lost_quorum: ["lost quorum", "bad"],
  stalled_disk: ["stalled disk", "warn"],
  slow_disk: ["slow disk", "warn"],
  full_disk: ["full disk", "warn"],
};

const CHANGE_COLUMNS: Column<LeaderChange>[] = [
  { title: "Time", cell: (change) => <Time ms={change.time_ms} /> },
  { title: "Term", class: "number", cell: (change) => change.term },
  { title: "New leader", cell: (change) => `Server ${change.leader}` },
  {
    title: "Leaderless",
    class: "number",
    cell: ({ leaderless_ms: ms }) =>
      ms === null ? NONE : ms < 60_000 ? (ms < 1 ? "< 1 ms" : latency(ms * 1000)) : duration(ms),
  },
  {
    title: "Reason",
    class: "whole reason",
    cell: ({ cause, reason }) => (
      <>
        <span class={`badge ${CAUSES[cause]?.[1] ?? ""}`}>{CAUSES[cause]?.[0] ?? cause}</span> {reason}
      </>
    ),
  },
];

const OUTAGE_COLUMNS: Column<Outage>[] = [
  { title: "Began", cell: (outage) => <Time ms={outage.began_ms} /> },
  {
    title: "Ended",
    cell: ({ ended_ms: ms }) => (ms === null ? <span class="badge bad">ongoing</span> : <Time ms={ms} />),
  },
  { title: "Length", class: "number", cell: ({ length_ms: ms }) => (ms < 1000 ? "< 1 s" : duration(ms)) },
  { title: "Reason", class: "whole reason", cell: ({ reason }) => reason },
];

function Figures({ cluster }: { cluster: Cluster }): JSX.Element {
  const reports = cluster.members.flatMap((member) => member.report ?? []);
  const own = cluster.members.find((member) => member.id === cluster.server)?.report;
  const sum = (figure: (report: (typeof reports)[number]) => number | undefined): number =>
    reports.reduce((total, report) => total + (figure(report) ?? 0), 0);
  return (
    <dl class="figures">
      <Figure label={`Leader in term ${cluster.term}`}>
        {cluster.leader === null ? "None" : `Server ${cluster.leader}`}
      </Figure>
      <Figure label="Reads per second">{compact(sum(({ load }) => load.read_rate.at(-1)))}</Figure>
      <Figure label="Writes per second">{compact(sum(({ load }) => load.write_rate.at(-1)))}</Figure>
      <Figure label="Sessions">{own ? count(own.sessions) : NONE}</Figure>
      <Figure label="Znodes">{own ? count(own.znodes) : NONE}</Figure>
      <Figure label="Watches">{count(sum((report) => report.watches))}</Figure>
    </dl>
  );
}

function Charts({ cluster, changes }: { cluster: Cluster; changes: LeaderChange[] }): JSX.Element {
  const history = useHistory(cluster);
  const [span, setSpan] = useState(60);
  const [kind, setKind] = useState<"write" | "read">("write");
  const [percentile, setPercentile] = useState<"p50" | "p99">("p99");
  // The current second is left out, because not every member has reported it yet.
  const end = Math.floor(cluster.time_ms / 1000) - 1;
  const seconds = Array.from({ length: span }, (_, row) => end - span + 1 + row);
  const members = cluster.members.map((member) => member.id);
  const marks = changes.flatMap((change) => (change.time_ms === null ? [] : change.time_ms / 1000));
  const chart = (title: string, measure: Measure, format: (value: number) => string, rate?: Measure): JSX.Element => {
    // A second without requests has no latency.
    const at = (id: string | null, second: number): number | null =>
      rate && !valueAt(history, id, second, rate) ? null : (valueAt(history, id, second, measure) ?? null);
    const lines = members.map((id) => seconds.map((second) => at(id, second)));
    return <Chart {...{ title, members, seconds, lines, marks, format }} />;
  };
  return (
    <section class="stack">
      <div class="row">
        <h2>Load</h2>
        <span class="spacer" />
        <Segments
          label="Latency of"
          options={[
            ["write", "Writes"],
            ["read", "Reads"],
          ]}
          value={kind}
          onChange={setKind}
        />
        <Segments
          label="Latency percentile"
          options={[
            ["p50", "p50"],
            ["p99", "p99"],
          ]}
          value={percentile}
          onChange={setPercentile}
        />
        <Segments
          label="Time span"
          options={[
            [60, "1 min"],
            [SECONDS_KEPT, "5 min"],
          ]}
          value={span}
          onChange={setSpan}
        />
      </div>
      <div class="charts">
        {chart("Reads per second", "read_rate", compact)}
        {chart("Writes per second", "write_rate", compact)}
        {chart(
          `${kind === "write" ? "Write" : "Read"} latency, ${percentile}`,
          `${kind}_${percentile}_us`,
          latency,
          `${kind}_rate`,
        )}
        {chart(`Flush latency, ${percentile}`, `flush_${percentile}_us`, latency, "flush_rate")}
      </div>
    </section>
  );
}

/** The page's own server is gone, so what it shows is old. The other members have consoles too. */
function OtherConsoles({ cluster }: { cluster: Cluster }): JSX.Element {
  return (
    <p class="notice row">
      <span>
        This is the state as of <Time ms={cluster.time_ms} />.
      </span>
      {cluster.members.map(
        ({ id, console_url }) =>
          id !== cluster.server && console_url && <a href={console_url}>Open the console of server {id}</a>,
      )}
    </p>
  );
}

function Overview({ cluster, error, reload }: Polled<Cluster> & { cluster: Cluster }): JSX.Element {
  const examination = useExamination(cluster);
  const migration = useMigration();
  const leaders = usePoll("leader/changes", {}, 10_000);
  // A member that comes back may know a better reason.
  useEffect(leaders.reload, [cluster.state, cluster.term, cluster.leader, cluster.unreachable.join()]);
  const changes = leaders.data?.changes ?? [];
  const outages = leaders.data?.outages ?? [];
  return (
    <div class="stack">
      <div class="row">
        <h1>Cluster</h1>
        <span class="spacer" />
        <span class="muted">as seen by server {cluster.server}</span>
      </div>
      <ErrorNotice error={error} />
      {error ? (
        <OtherConsoles cluster={cluster} />
      ) : (
        <Health
          cluster={cluster}
          examination={examination}
          otherTones={migration ? [toneOfMigration(migration)] : []}
        />
      )}
      <div class={error ? "stack stale" : "stack"}>
        {!error && <Findings {...examination} />}
        {!error && <NextStep examination={examination.data} />}
        {migration && <MigrationPanel cluster={cluster} data={migration} />}
        <Resources cluster={cluster} examination={examination.data} />
        <Figures cluster={cluster} />
        <Members cluster={cluster} onChange={reload} />
        <Charts cluster={cluster} changes={changes} />
        {outages.length > 0 && (
          <section class="card">
            <h2>Outages</h2>
            <FoldingTable
              label="Outages"
              columns={OUTAGE_COLUMNS}
              rows={outages}
              id={(outage) => String(outages.indexOf(outage))}
            />
          </section>
        )}
        <section class="card">
          <h2>Leader changes</h2>
          {changes.length > 0 ? (
            <FoldingTable label="Leader changes" columns={CHANGE_COLUMNS} rows={changes} id={(change) => change.term} />
          ) : (
            <p class="empty">
              {leaders.data ? "No reachable member has a record of a leader." : "Asking the members…"}
            </p>
          )}
        </section>
      </div>
    </div>
  );
}

/** A server that has not started yet knows nothing of the members' load, but the doctor can say what it waits for. */
function Starting({ error }: { error: ApiError }): JSX.Element {
  return (
    <div class="stack">
      <ErrorNotice error={error} />
      <NextStep examination={useDoctor().data} />
    </div>
  );
}

export function ClusterPage(): JSX.Element {
  const polled = usePoll("cluster", { seconds: 4 }, POLL_MS);
  if (polled.data) return <Overview {...polled} cluster={polled.data} />;
  return polled.error ? <Starting error={polled.error} /> : <p class="empty">Asking the members…</p>;
}
