// The pane next to the stage: the view that suits the protocol, the other views, and each node's whole state.

import type { JSX } from "preact";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { Logs } from "./logs";
import { Membership } from "./membership";
import { shownValue } from "./names";
import { hasRoles, Roles } from "./roles";
import type { LegendEntry } from "./labels";
import { Sequence } from "./sequence";
import { countWhile, type StoryLine, type Trace } from "./trace";
import { termWord, viewOf } from "./views";
import { Znodes } from "./znodes";

const REASONS_MAX = 3;
const REASON_SHOWN_US = 150_000;

function States({ trace, frame }: { trace: Trace; frame: number }): JSX.Element {
  return (
    <table class="states" aria-label="States">
      <tbody>
        {[...trace.nodes.values()].map((node) => {
          const { status, role, term, own } = trace.state(node.id, frame);
          const fields = [[termWord(trace), String(term ?? "")], ...Object.entries(own)].filter(([, value]) => value);
          return (
            <tr key={node.id}>
              <th scope="row">{node.name}</th>
              <td>{status === "up" ? role : status}</td>
              <td>
                {fields.map(([key = "", value = ""]) => (
                  <span key={key} class="field">
                    <span class="muted">{key}</span> {shownValue(key, value)}{" "}
                  </span>
                ))}
              </td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

function Legend({ legend = [] }: { legend?: LegendEntry[] }): JSX.Element {
  return (
    <dl class="message-legend" aria-label="Types of messages" tabIndex={0}>
      {legend.map(({ type, label, summary }) => (
        <div key={type}>
          <dt>
            {label} <code>{type}</code>
          </dt>
          <dd>{summary}</dd>
        </div>
      ))}
    </dl>
  );
}

const PANES = { Logs, Roles, Membership, Znodes, Messages: Sequence, State: States, Legend };
type Name = keyof typeof PANES;

/** Whether the node that refused something is still as it was then. Once it has caught up, its reason is no longer true. */
function stillStands(trace: Trace, refusal: StoryLine, frame: number): boolean {
  const [then, now] = [refusal.frame, frame].map((at) => {
    const { status, term, log, logStart, values, proposers, own } = trace.state(refusal.node, at);
    return JSON.stringify([status, term, log, logStart, values, proposers, own.promised]);
  });
  return then === now;
}

/** The latest refusals of the story, which say why. */
function Reasons({ trace, frame }: { trace: Trace; frame: number }): JSX.Element | null {
  const since = trace.at(frame).us - REASON_SHOWN_US;
  const recent = trace.story.slice(
    countWhile(trace.story, (line) => trace.at(line.frame).us < since),
    countWhile(trace.story, (line) => line.frame <= frame),
  );
  // A caption closes what came before it, once the run has gone on.
  const closed = recent.filter((line) => line.kind === "narration" && line.frame < frame).at(-1)?.frame ?? -1;
  const refusals = recent
    .filter((line) => line.frame > closed && line.kind !== "narration" && / (refuses|ignores) .*: /.test(line.words))
    .slice(-REASONS_MAX)
    .filter((line) => stillStands(trace, line, frame));
  return refusals.length > 0 ? (
    <ul class="reasons" aria-label="Refusals">
      {refusals.map((line, index) => (
        <li key={index}>{line.words}</li>
      ))}
    </ul>
  ) : null;
}

/** `wanted` is the view that a tour shows. The user can still choose another. */
export function Details({
  trace,
  frame,
  legend,
  wanted,
}: {
  trace: Trace;
  frame: number;
  legend?: LegendEntry[];
  wanted?: { pane: Name };
}): JSX.Element {
  const [chosen, setChosen] = useState<Name>();
  useLayoutEffect(() => setChosen(wanted?.pane), [trace.protocol, wanted]);
  const usual = viewOf(trace).pane;
  const names = [
    ...new Set<Name>([
      usual,
      ...(trace.hasLogs ? ["Logs" as const] : []),
      ...(hasRoles(trace) ? ["Roles" as const] : []),
      "Messages",
      "State",
      ...(legend?.length ? ["Legend" as const] : []),
    ]),
  ];
  const name = chosen && names.includes(chosen) ? chosen : usual;
  const Pane = PANES[name];
  // The same element is not rendered again, which spares the pane the frames of the animation.
  const pane = useMemo(() => <Pane trace={trace} frame={frame} legend={legend} />, [Pane, trace, frame, legend]);
  return (
    <div class="details">
      <div class="tabs" role="group" aria-label="View">
        {names.map((one) => (
          <button key={one} aria-pressed={one === name} onClick={() => setChosen(one)}>
            {one}
          </button>
        ))}
      </div>
      <div class="pane">{pane}</div>
      {useMemo(
        () => (
          <Reasons trace={trace} frame={frame} />
        ),
        [trace, frame],
      )}
    </div>
  );
}
