// The guided tour of Raft. Each step plays a part of a built-in scenario, between two lines of its story.

import type { JSX } from "preact";
import { outcomeOf } from "./caption";
import type { Player } from "./player";
import type { Cursor, Trace } from "./trace";

interface Step { title: string; scenario?: string; from?: string; to?: string; words: string }

const STEPS: Step[] = [
  {
    title: "Followers and their timers", scenario: "election", to: "starts an election for term 1",
    words: "Raft keeps the same log on several servers, so that the service survives the loss of a minority. All servers start as followers. The arc around each is its election timer, which has a random length. The first server whose timer runs out becomes a candidate.",
  },
  {
    title: "An election", scenario: "election", from: "starts an election for term 1", to: "becomes leader of term 1",
    words: "The candidate begins a new term, votes for itself and asks the others for their votes. A server votes only once in a term, so at most one candidate gets a majority: three of these five. That candidate is the term's leader.",
  },
  {
    title: "Heartbeats, and a leader that fails", scenario: "election", from: "becomes leader of term 1",
    words: "The leader's heartbeats, the small grey messages, keep resetting the followers' timers. When the leader crashes, the heartbeats stop, a timer runs out, and the remaining servers elect a leader for term 2.",
  },
  {
    title: "A split vote", scenario: "split-vote",
    words: "Two candidates can start at the same moment and share the votes, so that the term has no leader. Raft simply lets the timers run out again. Their lengths are random, so a second tie is unlikely.",
  },
  {
    title: "Replicating a write", scenario: "log-replication", from: "The leader appends a write", to: "Three servers are still a majority",
    words: "Only the leader appends writes to the log. It sends each entry to the followers, and commits it once a majority has it on disk. Then it answers the client. Watch the entry x turn from dashed to solid, first at the leader.",
  },
  {
    title: "No majority, no commit", scenario: "log-replication", from: "Three servers are still a majority", to: "The leader sends the returning servers",
    words: "With two servers down, y still commits. With three down, z reaches only two logs and stays uncommitted, and its client keeps waiting. Press Play to bring the servers back and see z commit.",
  },
  {
    title: "Repairing the followers' logs", scenario: "figure-7", from: "Servers 2 to 7",
    words: "After crashes, a follower may lack entries or hold some that were never committed. The new leader finds the last entry on which they agree and replaces the rest. No committed entry is lost, because servers refuse to vote for a candidate whose log is behind their own.",
  },
  {
    title: "A partition with a stale leader", scenario: "stale-leader", from: "The network splits",
    words: "The old leader is cut off with one follower. It accepts a write, but two of five cannot commit it. The majority elects its own leader. When the network heals, the old leader sees the higher term and steps down, and its uncommitted entry is replaced.",
  },
  {
    title: "A majority is not always enough", scenario: "figure-8", from: "(a) 1 has led",
    words: "This is Figure 8 of the Raft paper. The entry of term 2 reaches three of five servers, and yet server 5 can still win an election and overwrite it. So a leader counts replicas only for entries of its own term; older entries commit along with those.",
  },
  {
    title: "Breaking that rule", scenario: "figure-8-wrong", from: "(c) 1 returns",
    words: "In this wrong variant, the leader commits the old entry as soon as a majority stores it. Server 5 is then elected without a committed entry, and the invariant checker stops the run at that step.",
  },
  {
    title: "Your turn",
    words: "This cluster follows no script. Send a write, click the leader and crash it, cut links, or click a message and drop it. You can go back at any time and try something else. Whatever you do, the invariants should hold.",
  },
];

function lineOf(trace: Trace, words?: string): Cursor | undefined {
  const line = words ? trace.story.find((one) => one.words.includes(words)) : undefined;
  return line && trace.at(line.frame);
}

export function playTourStep(player: Player, index: number): void {
  const { scenario, from, to } = STEPS[index] ?? {};
  void player.load(
    { protocol: "raft", scenario },
    scenario ? (trace, end) => ({ from: lineOf(trace, from) ?? trace.at(0), to: lineOf(trace, to) ?? end }) : undefined,
  );
}

export function Tour({ player, index, go }: { player: Player; index: number; go: (index?: number) => void }): JSX.Element {
  const step = STEPS[index];
  const outcome = outcomeOf(player);
  const isLast = index === STEPS.length - 1;
  return (
    <div class="caption tour" role="region" aria-label="Tour">
      <div class="row">
        <h1><span class="muted">{index + 1} of {STEPS.length}</span> {step?.title}</h1>
        <button class="quiet" onClick={() => go()}>Leave</button>
        <button disabled={index === 0} onClick={() => go(index - 1)}>Back</button>
        <button onClick={() => go(index)}>Replay</button>
        <button class="primary" onClick={() => go(isLast ? undefined : index + 1)}>{isLast ? "Finish" : "Next"}</button>
      </div>
      <p aria-live="polite">{step?.words}</p>
      {outcome?.tone === "bad" && <p role="status" class="outcome bad">{outcome.words}</p>}
    </div>
  );
}
