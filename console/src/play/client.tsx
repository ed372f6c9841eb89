// The client on the stage: its latest requests with their outcomes, and a line to each server that it is talking to.

import type { JSX } from "preact";
import { type Box, textWidth } from "./boxes";
import { countWhile, type Cursor, type Request, type Trace } from "./trace";
import { LINE_HEIGHT, type Layout } from "./views";
import { shortened } from "./words";

const TEXT_PIXELS = 12; // As in stage.css.
const VALUE_LENGTH_MAX = 7;
const ANSWER_SHOWN_US = 120_000;
/** How far a curve's control point may lie beside the straight line, as shares of its length, with the flattest first. */
const BENDS = [0, 0.1, -0.1, 0.2, -0.2, 0.3, -0.3, 0.4, -0.4, 0.5, -0.5];
const SAMPLES = Array.from({ length: 24 }, (_, index) => index / 24);

const askedIn = ({ kind, value }: Request): string => `${kind} ${shortened(value, VALUE_LENGTH_MAX)}`.trim();

function outcomeOf(
  trace: Trace,
  { server, frame: sent, reply, kind }: Request,
  frame: number,
): { tone: string; words: string } {
  if (reply && reply.frame <= frame) {
    return reply.isOk
      ? { tone: "good", words: kind === "read" ? shortened(reply.result, VALUE_LENGTH_MAX) || "nothing" : "ok" }
      : { tone: "bad", words: "failed" };
  }
  const states = trace.nodes.get(server)?.states ?? [];
  const since = states.slice(
    countWhile(states, (state) => state.frame < sent),
    countWhile(states, (state) => state.frame <= frame),
  );
  return since.some((state) => state.status === "down")
    ? { tone: "routine", words: "unknown" }
    : { tone: "warn", words: "waiting" };
}

interface Calls {
  rows: { request: Request; tone: string; words: string }[];
  box: Box;
}

/** The latest requests and the box that lists them, once there has been a request. */
export function clientOf(trace: Trace, cursor: Cursor, layout: Layout): Calls | undefined {
  // Some protocols have clients among their nodes, and the simulator's traces have no requests.
  if (trace.source !== "lab" || [...trace.nodes.values()].some((node) => node.kind === "client")) return undefined;
  const made = countWhile(trace.requests, (request) => request.frame <= cursor.frame);
  const rows = trace.requests
    .slice(Math.max(0, made - layout.clientRows), made)
    .map((request) => ({ request, ...outcomeOf(trace, request, cursor.frame) }));
  if (rows.length === 0) return undefined;
  const widest = Math.max(
    ...rows.map(
      ({ request, words }) => textWidth(`${askedIn(request)}: `, TEXT_PIXELS, 400) + textWidth(words, TEXT_PIXELS),
    ),
  );
  return { rows, box: { left: 0, top: 0, right: 15 + widest, bottom: 22 + LINE_HEIGHT * rows.length } };
}

interface Point {
  x: number;
  y: number;
}
const distance = (one: Point, other: Point): number => Math.hypot(one.x - other.x, one.y - other.y);
const between = (from: Point, to: Point, share: number): Point => ({
  x: from.x + (to.x - from.x) * share,
  y: from.y + (to.y - from.y) * share,
});

/** The control point of the flattest curve to a server that avoids the others. Otherwise a call would seem to go through one. */
function bendOf(start: Point, server: Point, { places, radius }: Layout): Point {
  const others = [...places.values()].filter((place) => place !== server);
  const middle = between(start, server, 0.5);
  const bends = BENDS.map((by) => ({
    x: middle.x - (server.y - start.y) * by,
    y: middle.y + (server.x - start.x) * by,
  }));
  const clearance = (bend: Point): number => {
    const curve = SAMPLES.map((share) => between(between(start, bend, share), between(bend, server, share), share));
    return Math.min(radius + 8, ...curve.flatMap((point) => others.map((other) => distance(point, other))));
  };
  return bends.reduce((best, bend) => (clearance(bend) > clearance(best) ? bend : best));
}

export function Client({
  trace,
  cursor,
  layout,
  rows,
  box,
}: Calls & { trace: Trace; cursor: Cursor; layout: Layout }): JSX.Element {
  const { right: width, bottom: height } = box;
  const start = { x: width * 0.66, y: height + 1 };
  return (
    <g class="client" role="group" aria-label="The client">
      {rows.map(({ request, tone }, index) => {
        const isSuperseded = rows.slice(index + 1).some((later) => later.request.server === request.server);
        if (isSuperseded || trace.state(request.server, cursor.frame).status === "down") return null;
        const place = layout.places.get(request.server);
        const isAnswered = tone === "good" || tone === "bad";
        if (!place || tone === "routine" || (isAnswered && cursor.us - (request.reply?.us ?? 0) > ANSWER_SHOWN_US))
          return null;
        const bend = bendOf(start, place, layout);
        const end = between(place, bend, (layout.radius + 8) / Math.max(1, distance(place, bend)));
        const [from, to] = isAnswered ? [end, start] : [start, end];
        const path = `M${from.x} ${from.y} Q${bend.x} ${bend.y} ${to.x} ${to.y}`;
        return (
          <g key={`${request.frame} ${isAnswered}`} class={`call ${tone}`}>
            <path d={path} data-server={trace.name(request.server)} />
            <circle r={5} style={{ offsetPath: `path("${path}")` }} />
          </g>
        );
      })}
      <rect x={1} y={1} width={width} height={height} rx={7} />
      <text class="title" x={9} y={16}>
        client
      </text>
      {rows.map(({ request, tone, words }, index) => (
        <text
          key={request.frame}
          class={`request ${tone}`}
          data-server={trace.name(request.server)}
          x={9}
          y={16 + LINE_HEIGHT * (index + 1)}
        >
          {askedIn(request)}: <tspan>{words}</tspan>
        </text>
      ))}
    </g>
  );
}
