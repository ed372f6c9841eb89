// How each protocol is drawn. A protocol that is not listed gets a ring, and logs if it has them.

import type { Node, State, Trace } from "./trace";

export const WIDTH = 520;
export const HEIGHT = 470;

export type Pane = "Logs" | "Membership" | "Messages";
export interface View {
  layout: "ring" | "hub" | "chain" | "tiers";
  pane: Pane;
  /** The keys of a node's state that are written next to it. */
  facts: string[];
  /** The scenario that opens when the protocol is chosen. */
  scenario?: string;
}

const VIEWS = new Map<string, View>([
  ["raft", { layout: "ring", pane: "Logs", facts: ["voters"], scenario: "election" }],
  ["paxos", { layout: "ring", pane: "Messages", facts: ["promised", "accepted", "chosen"], scenario: "one-value" }],
  ["multi-paxos", { layout: "ring", pane: "Logs", facts: ["promised"], scenario: "failover" }],
  ["zab", { layout: "ring", pane: "Logs", facts: ["vote", "round"], scenario: "broadcast" }],
  ["gossip", { layout: "ring", pane: "Membership", facts: ["value"], scenario: "crash" }],
  ["2pc", { layout: "hub", pane: "Messages", facts: ["lock", "value"], scenario: "commit" }],
  ["tcc", { layout: "hub", pane: "Messages", facts: ["reserved", "spent"], scenario: "confirm" }],
  ["reliable-message", { layout: "chain", pane: "Messages", facts: ["total", "prepared", "confirmed"], scenario: "five-steps" }],
  ["best-effort", { layout: "chain", pane: "Messages", facts: ["pending", "given_up", "processed"], scenario: "retry" }],
  ["primary-backup", { layout: "ring", pane: "Logs", facts: ["value"], scenario: "sync-failover" }],
  ["redlock", { layout: "tiers", pane: "Messages", facts: ["token", "counter"], scenario: "contention" }],
]);

export const firstScenario = (protocol: string): string | undefined => VIEWS.get(protocol)?.scenario;

export function viewOf(trace: Trace): View {
  return VIEWS.get(trace.protocol) ?? { layout: "ring", pane: trace.hasLogs ? "Logs" : "Messages", facts: [] };
}

export function termWord({ protocol }: Trace): string {
  return /zab|backup/.test(protocol) ? "epoch" : /paxos/.test(protocol) ? "ballot" : "term";
}

export interface Place { node: Node; x: number; y: number; isLabelAbove: boolean }
export interface Layout { places: Map<number, Place>; radius: number; links: [number, number][]; isCrowded: boolean }

function ring(nodes: Node[], radius: number): Place[] {
  // Without a node at the bottom, the ring's outline is higher than its center.
  const lift = nodes.length % 2 === 1 ? (radius * (1 - Math.cos(Math.PI / nodes.length))) / 2 : 0;
  return nodes.map((node, index) => {
    const angle = (2 * Math.PI * index) / nodes.length;
    const [x, y] = [WIDTH / 2 + radius * 1.12 * Math.sin(angle), HEIGHT / 2 + lift - radius * Math.cos(angle)];
    return { node, x, y, isLabelAbove: Math.cos(angle) > 0.1 };
  });
}

function row(nodes: Node[], y: number): Place[] {
  return nodes.map((node, index) => ({ node, x: (WIDTH * (index + 0.5)) / nodes.length, y, isLabelAbove: y < HEIGHT / 3 }));
}

function arrange(nodes: Node[], layout: View["layout"], isCrowded: boolean): Place[] {
  const [first, ...others] = nodes;
  if (layout === "hub" && first) {
    const outer = ring(others, 175);
    const y = outer.reduce((sum, place) => sum + place.y, 0) / outer.length;
    return [{ node: first, x: WIDTH / 2, y: outer.length > 1 ? y : HEIGHT - 110, isLabelAbove: false }, ...outer];
  }
  if (layout === "tiers") {
    const kinds = [...new Set(nodes.map((node) => node.kind))];
    return kinds.flatMap((kind, tier) => row(nodes.filter((node) => node.kind === kind), 75 + (310 * tier) / Math.max(1, kinds.length - 1)));
  }
  return layout === "chain" ? row(nodes, HEIGHT / 2) : ring(nodes, isCrowded ? 205 : nodes.length % 2 === 1 ? 170 : 160);
}

export function layoutOf(trace: Trace): Layout {
  const { layout } = viewOf(trace);
  const count = trace.nodes.size;
  const isCrowded = count > 12;
  const places = arrange([...trace.nodes.values()], layout, isCrowded);
  const isLinked = (a: Place, b: Place): boolean => {
    if (layout === "chain") return b.node.id === a.node.id + 1;
    return layout !== "tiers" || (a.node.kind === "client") !== (b.node.kind === "client");
  };
  const links = (isCrowded ? [] : places).flatMap((a) =>
    places.filter((b) => a.node.id < b.node.id && isLinked(a, b)).map((b): [number, number] => [a.node.id, b.node.id]),
  );
  const radius = isCrowded ? Math.max(2, Math.min(20, 470 / count)) : count > 8 ? 21 : count > 5 ? 26 : 30;
  return { places: new Map(places.map((place) => [place.node.id, place])), radius, links, isCrowded };
}

/** The class that colors a node by its role. */
export function toneOf(state: State): string {
  if (state.status === "down") return "down";
  if (/^(leader|primary|holder|coordinator)$/.test(state.role)) return "leading";
  if (/^(candidate|pre-candidate|looking|proposer|prepared|waiting|locked)$/.test(state.role)) return "striving";
  if (/^(spare|left)$/.test(state.role)) return "outside";
  return state.role === "blocked" ? "blocked" : "";
}

/** The node that a client would send a write to. */
export function writerOf(trace: Trace, frame: number): Node | undefined {
  const rank = (node: Node): number => {
    const state = trace.state(node.id, frame);
    if (state.status === "down") return -1;
    if (/^(leader|primary|coordinator|producer|sender)$/.test(state.role)) return 2 + (state.term ?? 0);
    return node.kind === "client" ? (state.role === "idle" ? 1.5 : 1) : 0;
  };
  return [...trace.nodes.values()].sort((a, b) => rank(b) - rank(a))[0];
}
