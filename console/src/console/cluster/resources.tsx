// What ends in an outage or a loss if nobody looks: the members' disks and memory, and the age of the last backup. The
// doctor's findings decide what is marked, so the page has no thresholds of its own.

import type { JSX } from "preact";
import type { Schema } from "../shell/api";
import { bytes, duration } from "../shell/format";
import { Swatch } from "./chart";
import { toneOfSeverity } from "./findings";
import type { Cluster, Examination, Member } from "./model";
import { type Column, FoldingTable, NONE } from "./survey";

type Finding = Schema<"Finding">;
type Report = Schema<"Resources">;
interface Props {
  cluster: Cluster;
  /** Undefined until the doctor has answered. */
  examination?: Examination;
}

/** `share` is the part that is in use. `finding` is the doctor's, if it finds too little left. */
function Gauge({
  amount,
  rest,
  share,
  finding,
}: {
  amount: string;
  rest: string;
  share?: number;
  finding?: Finding;
}): JSX.Element {
  return (
    <span class={`gauge ${toneOfSeverity(finding?.severity)}`} title={finding?.problem}>
      <span>
        <b>{amount}</b> <span class="muted">{rest}</span> {finding && <span class="badge">low</span>}
      </span>
      {share !== undefined && <i style={{ "--share": `${100 * Math.min(1, share)}%` }} />}
    </span>
  );
}

function diskGauges({ disks }: Report, findings: Finding[]): JSX.Element[] {
  return disks.map(({ setting, free_bytes: free, size_bytes: size }) => {
    if (size === 0) return <Gauge amount="Unknown" rest={`for ${setting}, whose file system reports no size`} />;
    const finding = findings.find(({ id, problem }) => id === "low_disk" && problem.includes(setting));
    const rest = `of ${bytes(size)}${disks.length > 1 ? ` for ${setting}` : ""}`;
    return <Gauge amount={`${bytes(free)} free`} rest={rest} share={1 - free / size} finding={finding} />;
  });
}

function memoryGauges(report: Report, findings: Finding[]): JSX.Element[] {
  const { memory_free_bytes: free, memory_size_bytes: size, tree_bytes: tree, tree_limit_bytes: limit } = report;
  // One id stands for both the machine's memory and the limit on the znodes, so the text tells them apart.
  const findingOn = (isTree: boolean): Finding | undefined =>
    findings.find(({ id, problem }) => id === "low_memory" && problem.includes("znodes") === isTree);
  const znodes = (
    <Gauge
      amount={`${bytes(tree)} in znodes`}
      rest={limit > 0 ? `of ${bytes(limit)}` : "without a limit"}
      share={limit > 0 ? tree / limit : undefined}
      finding={findingOn(true)}
    />
  );
  if (free === undefined || size === undefined) return [znodes];
  return [
    <Gauge
      amount={`${bytes(free)} free`}
      rest={`of ${bytes(size)}`}
      share={1 - free / size}
      finding={findingOn(false)}
    />,
    znodes,
  ];
}

function LastBackup({ cluster, examination }: Required<Props>): JSX.Element {
  const reports = examination.resources;
  const [latest] = reports
    .flatMap(({ server, backup_age_ms: age }) => (age == null ? [] : { server, age }))
    .sort((a, b) => a.age - b.age);
  const silent = cluster.members.flatMap(({ id }) => (reports.some(({ server }) => server === id) ? [] : [id]));
  const age = latest && duration(latest.age + Math.max(0, cluster.time_ms - examination.time_ms));
  return (
    <p class="last-backup">
      Last backup: <b>{latest ? `${age} ago` : silent.length > 0 ? "none known" : "none yet"}</b>
      <span class="muted">
        {latest && `, from server ${latest.server}`}
        {silent.length > 0 && ` (no report from ${silent.length === 1 ? "server" : "servers"} ${silent.join(", ")})`}
      </span>
    </p>
  );
}

export function Resources({ cluster, examination }: Props): JSX.Element {
  const reportOf = (member: Member): Report | undefined =>
    examination?.resources.find(({ server }) => server === member.id);
  const gauges = (member: Member, draw: typeof diskGauges): JSX.Element | string => {
    const report = reportOf(member);
    if (!examination || !report) return NONE;
    const findings = examination.findings.filter(({ servers }) => servers.includes(report.server));
    return <span class="gauges">{draw(report, findings)}</span>;
  };
  const columns: Column<Member>[] = [
    {
      title: "Member",
      cell: (member) => (
        <span class="member">
          <Swatch position={cluster.members.indexOf(member)} />
          <strong>Server {member.id}</strong>{" "}
          {examination && !reportOf(member) && <span class="muted">not examined</span>}
        </span>
      ),
    },
    { title: "Disk", class: "disk", cell: (member) => gauges(member, diskGauges) },
    { title: "Memory", class: "memory", cell: (member) => gauges(member, memoryGauges) },
    {
      title: "Process memory",
      class: "number process",
      cell: (member) => {
        const resident = reportOf(member)?.resident_bytes;
        return resident === undefined ? NONE : bytes(resident);
      },
    },
  ];
  return (
    <section class="card resources" aria-label="Disks, memory and backup">
      <div class="row">
        <h2>Disks, memory and backup</h2>
        <span class="spacer" />
        {examination && <LastBackup cluster={cluster} examination={examination} />}
      </div>
      <FoldingTable
        label="Disks and memory"
        columns={columns}
        rows={cluster.members}
        id={(member) => String(member.id)}
      />
    </section>
  );
}
