// The answers of /api/v1/cluster and /api/v1/leader/changes.

import type { Surveyed } from "./survey";

export type Measure = `${"read" | "write" | "flush"}_${"rate" | "p50_us" | "p99_us"}`;
/** Columns of equal length, with one row for each second. */
export type Load = Record<Measure | "second", number[]>;

export interface Member {
  id: string;
  address: string | null;
  console_url: string | null;
  voter: boolean;
  status: "up" | "down" | "not_answering" | "older_release";
  role: string | null;
  problem: string | null;
  link_error: string | null;
  lag: string | null;
  report: {
    version: string;
    term: string;
    commit_index: string;
    applied_index: string;
    uptime_ms: number;
    connections: number;
    watches: number;
    znodes: number;
    sessions: number;
    flush_p50_us: number | null;
    flush_p99_us: number | null;
    load: Load;
  } | null;
}

export interface Cluster extends Surveyed {
  state: "healthy" | "degraded" | "electing" | "no_quorum";
  summary: string;
  leader: string | null;
  term: string;
  members: Member[];
}

export interface LeaderChange {
  term: string;
  leader: string;
  previous_leader: string | null;
  time_ms: number | null;
  leaderless_ms: number | null;
  cause: string;
  reason: string;
}

export interface Outage {
  began_ms: number;
  ended_ms: number | null;
  length_ms: number;
  reason: string;
}

/** The CSS variable of the color that stands for the member at this position. */
export const colorOf = (position: number): string => `--member-${position % 7}`;
