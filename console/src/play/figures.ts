// The standard figures: built-in scenarios of the lab that load with one click.

export const FIGURES = [
  { label: "Election", protocol: "raft", scenario: "election" },
  { label: "Split vote", protocol: "raft", scenario: "split-vote" },
  { label: "Log replication", protocol: "raft", scenario: "log-replication" },
  { label: "Figure 7", protocol: "raft", scenario: "figure-7" },
  { label: "Figure 8", protocol: "raft", scenario: "figure-8" },
  { label: "Stale leader", protocol: "raft", scenario: "stale-leader" },
  { label: "Joint consensus", protocol: "raft", scenario: "joint-consensus" },
  { label: "Paxos duel", protocol: "paxos", scenario: "short-duel" },
  { label: "Zab election", protocol: "zab", scenario: "election" },
  { label: "Gossip", protocol: "gossip", scenario: "spreading" },
  { label: "Blocked 2PC", protocol: "2pc", scenario: "blocked" },
];
