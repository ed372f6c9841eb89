// Each node's log, aligned by index, with entries colored by term. For Raft, also snapshots and what the leader knows of
// each follower.

import { Fragment, type JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { useExplained } from "./explained";
import { withServerNames } from "./names";
import type { State, Trace } from "./trace";
import { termTone, termWord, toneOf } from "./views";
import { lastDigits } from "./words";

const COLUMNS_MIN = 6;
const COLUMNS_WIDE = 7;
const COLUMNS_MAX = 48;
const CONFIGURATIONS_MAX = 3;

interface Props {
  trace: Trace;
  frame: number;
}

const endOf = (state: State): number => state.logStart + (state.log?.length ?? 0) - 1;

/** One word for a configuration, which fits an entry. The legend has the members. */
const stageOf = (configuration: string): string =>
  configuration.includes("+") ? "joint" : configuration.includes("learners") ? "learn" : "new";

function wordOf({ values, configurations }: State, offset: number): string {
  const configuration = configurations[offset];
  return configuration ? stageOf(configuration) : (values[offset] ?? "");
}

/** A leader's or a committed entry differs from the one that was committed at its index before. */
function contradicts({ trace, frame }: Props, state: State, index: number): boolean {
  const first = trace.committed.get(index);
  if (!first || first.frame > frame || trace.violations.length === 0) return false;
  const isOther =
    first.value !== state.values[index - state.logStart] ||
    (!/paxos/.test(trace.protocol) && first.term !== state.log?.[index - state.logStart]);
  return isOther && (index <= (state.commit ?? 0) || (state.role === "leader" && trace.protocol === "raft"));
}

function Entry({
  state,
  index,
  isNext,
  ...moment
}: Props & { state: State; index: number; isNext: boolean }): JSX.Element {
  const term = state.log?.[index - state.logStart];
  const cell = isNext ? "next" : undefined;
  if (term === undefined)
    return (
      <td class={cell}>
        {state.log && index < state.logStart ? (
          <span class="entry compacted" title="Not shown">
            …
          </span>
        ) : (
          <span class="entry none" />
        )}
      </td>
    );
  if (term === null)
    return (
      <td>
        <span class="entry hole">hole</span>
      </td>
    );
  const [value, proposer] = [state.values[index - state.logStart], state.proposers[index - state.logStart]];
  const configuration = state.configurations[index - state.logStart];
  const isCommitted = index <= (state.commit ?? Infinity);
  const fate = state.commit === undefined ? "" : isCommitted ? ", committed" : ", not known to be committed";
  const isInMemory = state.inMemory.includes(index);
  const classes = `entry ${termTone(term, proposer)} ${isCommitted ? "committed" : ""} ${isInMemory ? "in-memory" : ""} ${contradicts(moment, state, index) ? "wrong" : ""} ${configuration ? "configuration" : ""}`;
  return (
    <td class={cell}>
      <span
        class={classes}
        title={`Index ${index}, ${proposer ? `ballot ${term}.${proposer}` : `term ${term}`}${value ? `, ${withServerNames(configuration ?? "") || value}` : ""}${fate}${isInMemory ? ", only in memory" : ""}`}
      >
        <b>
          {lastDigits(term, 3)}
          {proposer ? `.${proposer}` : ""}
        </b>
        {value && <small>{wordOf(state, index - state.logStart)}</small>}
      </span>
    </td>
  );
}

/** A log's cells. A snapshot spans the entries that it replaces. */
function cellsOf(moment: Props, state: State, indexes: number[], next: number): JSX.Element[] {
  const { snapshot } = state.own;
  const covered = snapshot ? indexes.filter((index) => index < state.logStart).length : 0;
  const cells = indexes
    .slice(covered)
    .map((index) => <Entry key={index} {...moment} state={state} index={index} isNext={index === next} />);
  if (covered > 0) {
    cells.unshift(
      <td key={`snapshot ${state.logStart}`} colSpan={covered}>
        <span class="entry snapshot" title={`Snapshot up to index ${state.logStart - 1}, ${snapshot}`}>
          snapshot<small>value {snapshot}</small>
        </span>
      </td>,
    );
  }
  return cells;
}

/** A snapshot that is arriving. Its frame reaches down over the entries that it covers, which stay until it is installed. */
function Incoming({ state: { incoming, own }, indexes }: { state: State; indexes: number[] }): JSX.Element | null {
  const covered = indexes.filter((index) => index <= (incoming?.index ?? 0)).length;
  if (!incoming || covered === 0) return null;
  const point = `index ${incoming.index}, term ${incoming.term}`;
  return (
    <tr class="incoming">
      <td class="who" />
      <td colSpan={covered}>
        <span
          class="arriving"
          style={{ "--share": `${own.snapshot_percent}%` }}
          title={`Incoming snapshot. Its last included entry has ${point}.`}
        >
          <b>snapshot: {own.snapshot_percent} %</b> to {point}
        </span>
      </td>
    </tr>
  );
}

// Commit indexes are lost in a crash, so no server's row need show what a violation has lost.
function EverCommitted({ trace, frame, indexes }: Props & { indexes: number[] }): JSX.Element {
  return (
    <tfoot>
      <tr>
        <th class="who" scope="row">
          ever
          <br />
          committed
        </th>
        {indexes.map((index) => {
          const entry = trace.committed.get(index);
          const isKnown = entry && entry.frame <= frame;
          return (
            <td key={index}>
              {isKnown && (
                <span class={`entry committed ${termTone(entry.term)}`}>
                  <b>{lastDigits(entry.term, 3)}</b>
                  {entry.value && <small>{entry.value}</small>}
                </span>
              )}
            </td>
          );
        })}
      </tr>
    </tfoot>
  );
}

function Configurations({ state }: { state: State }): JSX.Element | null {
  const entries = state.configurations
    .map((members, offset) => ({ members, index: state.logStart + offset }))
    .filter(({ members }) => members)
    .slice(-CONFIGURATIONS_MAX);
  if (entries.length === 0) return null;
  return (
    <p class="legend configurations">
      {entries.map(({ members, index }) => (
        <span key={index}>
          Index {index}, <b>{stageOf(members)}</b>: {withServerNames(members).replace("+", " and ")}
        </span>
      ))}
    </p>
  );
}

export function Logs({ trace, frame }: Props): JSX.Element {
  const rows = [...trace.nodes.values()].map((node) => ({ node, state: trace.state(node.id, frame) }));
  const logged = rows.map(({ state }) => state).filter((state) => state.log);
  const isRaft = trace.protocol === "raft" && trace.source === "lab";
  const leader = rows
    .filter(({ state }) => state.own.next_index)
    .sort((a, b) => (b.state.term ?? 0) - (a.state.term ?? 0))[0];
  const [nexts = [], matches = []] = [leader?.state.own.next_index, leader?.state.own.match_index].map((list) =>
    list?.split(",").map(Number),
  );
  const last = Math.max(0, ...logged.map(endOf));
  const first = Math.max(
    1,
    last - COLUMNS_MAX + 1,
    isRaft ? 1 : Math.min(last, ...logged.map((state) => state.logStart)),
  );
  const indexes = Array.from(
    { length: Math.max(COLUMNS_MIN, last - first + (isRaft ? 2 : 1)) },
    (_, offset) => first + offset,
  );
  const hasCommit = logged.some((state) => state.commit !== undefined);
  const hasFoot = hasCommit && trace.violations.some(({ invariant }) => !invariant.endsWith("-reads"));
  const newest = leader?.state ?? logged.find((state) => endOf(state) === last);
  const hasConfigurations = !!newest?.configurations.length;
  const letters = logged
    .flatMap((state) => indexes.map((index) => wordOf(state, index - state.logStart).length))
    .reduce((a, b) => Math.max(a, b), 0);
  const shape = {
    "--letters": letters,
    "--rows": rows.length + logged.filter((state) => state.incoming).length + (hasFoot ? 1 : 0),
    "--columns": indexes.length,
    "--legend": hasConfigurations ? "112px" : "72px",
  };
  const isExplained = useExplained();
  const [hasTerms, hasProgress] = [isExplained(termWord(trace)), isExplained("nextIndex")];
  const classes = [
    "logs",
    indexes.length > COLUMNS_WIDE && "long",
    !hasTerms && "without-terms",
    !isExplained("commit") && "without-commit",
    !hasProgress && "without-progress",
  ];
  const termLegend = hasTerms && `The number is the entry's ${termWord(trace)}.`;
  const scroller = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => scroller.current?.scrollTo(last > COLUMNS_WIDE ? scroller.current.scrollWidth : 0, 0), [last]);
  return (
    <>
      <div class="scroll" ref={scroller}>
        <table class={classes.filter(Boolean).join(" ")} aria-label="Logs" style={shape}>
          <thead>
            <tr>
              <th class="who" aria-label="Node" />
              {indexes.map((index) => (
                <th key={index} title={String(index)}>
                  {lastDigits(index, 4)}
                </th>
              ))}
              {hasCommit && (
                <th class="numbers">
                  <span>commit</span>
                  {isRaft && (
                    <>
                      <span>next</span>
                      <span>match</span>
                    </>
                  )}
                </th>
              )}
            </tr>
          </thead>
          <tbody>
            {rows.map(({ node, state }) => {
              const next = nexts[node.id - 1] ?? 0;
              return (
                <Fragment key={node.id}>
                  <Incoming state={state} indexes={indexes} />
                  <tr class={toneOf(state)}>
                    <th class="who" scope="row">
                      <span>{node.name}</span>
                    </th>
                    {cellsOf({ trace, frame }, state, indexes, next)}
                    {hasCommit && (
                      <td class="numbers">
                        <span class="commit">{lastDigits(state.commit, 5)}</span>
                        {isRaft && (
                          <>
                            <span class="next-index">{next || ""}</span>
                            <span class="match-index">{next ? matches[node.id - 1] : ""}</span>
                          </>
                        )}
                      </td>
                    )}
                  </tr>
                </Fragment>
              );
            })}
          </tbody>
          {hasFoot && <EverCommitted trace={trace} frame={frame} indexes={indexes} />}
        </table>
      </div>
      {newest && <Configurations state={newest} />}
      {!hasCommit && <p class="legend">Each row is a server's log. {termLegend}</p>}
      {hasCommit && (
        <p class="legend">
          <span>
            <i class="entry term-1 committed" /> committed
          </span>
          <span>
            <i class="entry term-1" /> not known to be
          </span>
          {trace.source === "lab" && (
            <span>
              <i class="entry term-1 in-memory" /> only in memory
            </span>
          )}
          {termLegend && <span>{termLegend}</span>}
          {leader && hasProgress && <span>▲ and next: {leader.node.name}'s nextIndex. match: its matchIndex.</span>}
        </p>
      )}
    </>
  );
}
