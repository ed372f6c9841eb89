// The pane next to the stage: the view that suits the protocol, the other views, and each node's whole state.

import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { Logs } from "./logs";
import { Membership } from "./membership";
import { Sequence } from "./sequence";
import type { Trace } from "./trace";
import { termWord, viewOf } from "./views";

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
              <td>{fields.map(([key, value]) => <span key={key} class="field"><span class="muted">{key}</span> {value} </span>)}</td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

const PANES = { Logs, Membership, Messages: Sequence, State: States };
type Name = keyof typeof PANES;

export function Details({ trace, frame }: { trace: Trace; frame: number }): JSX.Element {
  const [chosen, setChosen] = useState<Name>();
  useEffect(() => setChosen(undefined), [trace.protocol]);
  const usual = viewOf(trace).pane;
  const names = [...new Set<Name>([usual, ...(trace.hasLogs ? ["Logs" as const] : []), "Messages", "State"])];
  const name = chosen && names.includes(chosen) ? chosen : usual;
  const Pane = PANES[name];
  // The same element is not rendered again, which spares the pane the frames of the animation.
  const pane = useMemo(() => <Pane trace={trace} frame={frame} />, [Pane, trace, frame]);
  return (
    <div class="details">
      <div class="tabs" role="group" aria-label="View">
        {names.map((one) => <button key={one} aria-pressed={one === name} onClick={() => setChosen(one)}>{one}</button>)}
      </div>
      <div class="pane">{pane}</div>
    </div>
  );
}
