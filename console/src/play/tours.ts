// The tours. A chapter is a built-in scenario: its title is the chapter's, and each of its `say` lines is a caption at which
// the tour stops. The `expect` lines before a caption state what it claims, and the tests compare them with the page.

import type { Pane } from "./views";

/** `isFree`: the user is invited to act. */
export interface Chapter { protocol: string; scenario: string; pane: Pane; isFree?: boolean }
export interface Tour { id: string; title: string; chapters: Chapter[] }

const chapter = (protocol: string, name: string, pane: Pane, isFree = false): Chapter => ({ protocol, scenario: `tour-${name}`, pane, isFree });

export const TOURS: Tour[] = [
  {
    id: "raft",
    title: "Raft",
    chapters: [
      chapter("primary-backup", "why", "Logs"),
      chapter("raft", "election", "Roles"),
      chapter("raft", "split-vote", "Roles"),
      chapter("raft", "replication", "Logs"),
      chapter("raft", "repair", "Logs"),
      chapter("raft", "partition", "Logs"),
      chapter("raft", "figure-8", "Logs"),
      chapter("raft", "lost-entry", "Logs"),
      chapter("raft", "snapshot", "Logs"),
      chapter("raft", "pre-vote", "Roles"),
      chapter("raft", "your-turn", "Logs", true),
    ],
  },
  { id: "membership", title: "Membership", chapters: [chapter("raft", "learners", "Logs"), chapter("raft", "joint", "Logs")] },
  {
    id: "reads",
    title: "ReadIndex, leases",
    chapters: [chapter("raft", "stale-read", "Logs"), chapter("raft", "read-index", "Messages"), chapter("raft", "lease", "Roles"), chapter("raft", "stopped-clock", "Logs")],
  },
  {
    id: "paxos",
    title: "Paxos",
    chapters: [chapter("paxos", "one-value", "Messages"), chapter("paxos", "adoption", "Messages"), chapter("paxos", "duel", "Messages"), chapter("multi-paxos", "log", "Logs")],
  },
  { id: "zab", title: "Zab", chapters: [chapter("zab", "election", "Roles"), chapter("zab", "broadcast", "Logs"), chapter("zab", "recovery", "Logs")] },
  { id: "zookeeper", title: "ZooKeeper", chapters: [chapter("zookeeper", "sessions", "Znodes"), chapter("zookeeper", "lock", "Znodes")] },
  { id: "redlock", title: "RedLock", chapters: ["majority", "pause", "clock", "fence"].map((name) => chapter("redlock", name, "Messages")) },
  { id: "gossip", title: "Gossip", chapters: [chapter("gossip", "rumour", "Membership"), chapter("gossip", "failure", "Membership")] },
  {
    id: "transactions",
    title: "Transactions, CAP",
    chapters: [
      chapter("2pc", "commit", "Messages"),
      chapter("2pc", "blocked", "Messages"),
      chapter("raft", "cap", "Logs"),
      chapter("gossip", "cap", "Membership"),
      chapter("tcc", "base", "Messages"),
      chapter("reliable-message", "broker", "Messages"),
      chapter("best-effort", "retries", "Messages"),
    ],
  },
];
