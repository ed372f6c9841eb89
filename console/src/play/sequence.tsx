// The latest messages as a sequence diagram, without the routine heartbeats.

import type { JSX } from "preact";
import { type LegendEntry, withPaperName } from "./labels";
import { isRoutine } from "./pacing";
import { useSize } from "./size";
import { messageTone } from "./stage";
import { countWhile, type Trace } from "./trace";
import { formatSeconds } from "./words";

const ROW_HEIGHT = 25;
const LOOK_BACK = 4000; // Messages.
const [LEFT, TOP] = [50, 24];

export function Sequence({
  trace,
  frame,
  legend,
}: {
  trace: Trace;
  frame: number;
  legend?: LegendEntry[];
}): JSX.Element {
  const [element, { width, height }] = useSize();
  const sent = countWhile(trace.messages, (message) => message.frame <= frame);
  const recent = trace.messages.slice(Math.max(0, sent - LOOK_BACK), sent);
  const rows = recent
    .filter((message) => trace.protocol === "gossip" || !isRoutine(message, trace))
    .slice(-Math.max(1, Math.floor((height - TOP) / ROW_HEIGHT)));
  // Of a large cluster, only the nodes that take part get a lane.
  const ids = [...trace.nodes.keys()].filter(
    (id) => trace.nodes.size <= 12 || rows.some((row) => row.from === id || row.to === id),
  );
  const lane = (id: number): number => LEFT + ((width - LEFT - 14) * (ids.indexOf(id) + 0.5)) / ids.length;
  return (
    <svg class="sequence" ref={element} role="img" aria-label="The latest messages">
      {ids.map((id) => (
        <g key={id} class={trace.state(id, frame).status === "down" ? "lane down" : "lane"}>
          <text x={lane(id)} y={12}>
            {trace.name(id)}
          </text>
          <line x1={lane(id)} x2={lane(id)} y1={TOP - 5} y2={height} />
        </g>
      ))}
      {rows.map((message, index) => {
        const y = TOP + (index + 0.85) * ROW_HEIGHT;
        const hasEnded = !!message.end && message.end.frame <= frame;
        const isLost = hasEnded && message.isLost;
        const [from, to] = [lane(message.from), lane(message.to)];
        const tip = isLost ? from + (to - from) * 0.8 : to;
        const back = tip - Math.sign(to - from) * 6;
        const words = withPaperName(message.label, legend);
        const x = Math.max(LEFT + words.length * 3.1, Math.min(width - words.length * 3.1, (from + to) / 2));
        return (
          <g key={message.id} class={`arrow ${isLost ? "bad" : messageTone(message, trace)}`}>
            <title>{message.words}</title>
            <text class="time" x={0} y={y + 2}>
              {formatSeconds(message.sent)} s
            </text>
            <line class={hasEnded ? "" : "flying"} x1={from} x2={tip} y1={y} y2={y} />
            <path
              d={isLost ? `M${tip - 4} ${y - 4}l8 8m0 -8l-8 8` : `M${back} ${y - 3}L${tip} ${y}L${back} ${y + 3}`}
            />
            <text class="label" x={x} y={y - 5.5}>
              {words}
            </text>
          </g>
        );
      })}
    </svg>
  );
}
