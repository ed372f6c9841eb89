// The table of members, and the transfer of leadership.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Dialog } from "../shell/dialog";
import { count, duration } from "../shell/format";
import { useChange, useLogin } from "../shell/login";
import { Swatch } from "./chart";
import type { Cluster, Member } from "./model";
import { type Column, FoldingTable, latency, NONE } from "./survey";

/** Groups the digits of a number that may be too large for a double. */
const exact = (digits?: string | null): string => (digits == null ? NONE : BigInt(digits).toLocaleString("en-US"));

function Role({ member }: { member: Member }): JSX.Element {
  if (member.status === "down")
    return (
      <span class="badge bad" title={member.link_error ?? undefined}>
        down
      </span>
    );
  if (member.status === "not_answering") return <span class="badge bad">not answering</span>;
  const tone = member.role === "leader" ? "accent" : member.problem ? "warn" : "";
  return (
    <span class={`badge ${tone}`} title={member.problem ?? undefined}>
      {member.role ?? "connected"}
    </span>
  );
}

function flushOf({ report }: Member): JSX.Element | string {
  const text =
    report?.flush_p50_us == null || report.flush_p99_us === null
      ? NONE
      : `${latency(report.flush_p50_us)} / ${latency(report.flush_p99_us)}`;
  return report?.slow_disk ? (
    <span class="badge warn" title="This disk is clearly slower than that of another voter.">
      {text}
    </span>
  ) : (
    text
  );
}

export function Members({ cluster, onChange }: { cluster: Cluster; onChange: () => void }): JSX.Element {
  const { withLogin } = useLogin();
  const change = useChange();
  const [successor, setSuccessor] = useState<string>();
  const mayLead = (member: Member): boolean =>
    cluster.leader !== null && member.id !== cluster.leader && member.voter && member.status === "up";
  const columns: Column<Member>[] = [
    {
      title: "Member",
      cell: (member) => (
        <span class="member">
          <Swatch position={cluster.members.indexOf(member)} />
          <strong>Server {member.id}</strong> <span class="muted mono">{member.address}</span>
        </span>
      ),
    },
    { title: "Role", cell: (member) => <Role member={member} /> },
    { title: "Term", class: "number", cell: ({ report }) => exact(report?.term) },
    { title: "Lag", class: "number", cell: ({ lag }) => exact(lag) },
    { title: "Commit index", class: "number", cell: ({ report }) => exact(report?.commit_index) },
    { title: "Applied index", class: "number", cell: ({ report }) => exact(report?.applied_index) },
    { title: "Connections", class: "number", cell: ({ report }) => (report ? count(report.connections) : NONE) },
    { title: "Flush p50 / p99", class: "number double flush", cell: flushOf },
    { title: "Uptime", class: "number", cell: ({ report }) => (report ? duration(report.uptime_ms) : NONE) },
    {
      title: "Version",
      class: "double muted",
      cell: ({ report }) => report?.version ?? NONE,
    },
    {
      title: "Actions",
      class: "number",
      untitled: true,
      cell: (member) =>
        mayLead(member) && (
          <button
            aria-label={`Make leader: server ${member.id}`}
            onClick={() => withLogin(() => setSuccessor(member.id ?? undefined))}
          >
            Make leader
          </button>
        ),
    },
  ];
  const transfer = async (server: string): Promise<void> => {
    await change("leader/transfer", { server });
    setSuccessor(undefined);
    onChange();
  };
  return (
    <section class="card members">
      <FoldingTable label="Members" columns={columns} rows={cluster.members} id={(member) => String(member.id)} />
      {successor !== undefined && (
        <Dialog
          title={`Make server ${successor} the leader?`}
          action="Transfer leadership"
          onSubmit={() => transfer(successor)}
          onClose={() => setSuccessor(undefined)}
        >
          <p>Writes pause while the leader hands over. Clients stay connected, and no write is lost.</p>
        </Dialog>
      )}
    </section>
  );
}
