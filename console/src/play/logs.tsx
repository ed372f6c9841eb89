// Each node's log, aligned by index, with entries colored by term.

import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { State, Trace } from "./trace";
import { termWord, toneOf } from "./views";
import { lastDigits } from "./words";

const COLUMNS_MIN = 8;
const COLUMNS_MAX = 48;
const TERM_COLORS = 8;

function Entry({ state, index }: { state: State; index: number }): JSX.Element {
  const term = state.log?.[index - state.logStart];
  if (term === undefined) return <td>{state.log && index < state.logStart ? <span class="entry compacted" title="Not shown">…</span> : <span class="entry none" />}</td>;
  if (term === null) return <td><span class="entry hole">hole</span></td>;
  const value = state.values[index - state.logStart];
  const isCommitted = index <= (state.commit ?? Infinity);
  const fate = state.commit === undefined ? "" : isCommitted ? ", committed" : ", not known to be committed";
  return (
    <td>
      <span class={`entry term-${term % TERM_COLORS} ${isCommitted ? "committed" : ""}`} title={`Index ${index}, term ${term}${value ? `, ${value}` : ""}${fate}`}>
        <b>{lastDigits(term, 3)}</b>
        {value && <small>{value}</small>}
      </span>
    </td>
  );
}

export function Logs({ trace, frame }: { trace: Trace; frame: number }): JSX.Element {
  const rows = [...trace.nodes.values()].map((node) => ({ node, state: trace.state(node.id, frame) }));
  const logged = rows.map(({ state }) => state).filter((state) => state.log);
  const last = Math.max(0, ...logged.map((state) => state.logStart + (state.log?.length ?? 0) - 1));
  const first = Math.max(1, last - COLUMNS_MAX + 1, Math.min(last, ...logged.map((state) => state.logStart)));
  const indexes = Array.from({ length: Math.max(COLUMNS_MIN, last - first + 1) }, (_, offset) => first + offset);
  const hasCommit = logged.some((state) => state.commit !== undefined);
  const scroller = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => scroller.current?.scrollTo(last > COLUMNS_MIN ? scroller.current.scrollWidth : 0, 0), [last]);
  return (
    <>
      <div class="scroll" ref={scroller}>
        <table class={indexes.length > COLUMNS_MIN ? "logs long" : "logs"} aria-label="Logs" style={{ "--rows": rows.length }}>
          <thead>
            <tr>
              <th class="who" aria-label="Node" />
              {indexes.map((index) => <th key={index} title={String(index)}>{lastDigits(index, 4)}</th>)}
              {hasCommit && <th class="commit">commit</th>}
            </tr>
          </thead>
          <tbody>
            {rows.map(({ node, state }) => (
              <tr key={node.id} class={toneOf(state)}>
                <th class="who" scope="row"><span>{node.name}</span></th>
                {indexes.map((index) => <Entry key={index} state={state} index={index} />)}
                {hasCommit && <td class="commit">{lastDigits(state.commit, 5)}</td>}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {hasCommit && (
        <p class="legend">
          <span><i class="entry term-1 committed" /> committed</span>
          <span><i class="entry term-1" /> not known to be committed</span>
          <span>The number is the entry's {termWord(trace)}.</span>
        </p>
      )}
    </>
  );
}
