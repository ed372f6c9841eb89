// The findings of `quorate doctor`.

import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { type Polled, usePoll } from "../shell/api";
import { ErrorNotice } from "../shell/widgets";
import type { Cluster, Examination } from "./model";
import { Time } from "./survey";

/** The server looks at every znode for them. */
const POLL_MS = 60_000;
/** The doctor is asked again at this interval, because its next step can change while the members do not. */
const STEP_POLL_MS = 10_000;

export const useDoctor = (): Polled<Examination> =>
  usePoll("doctor", {}, ({ step }) => (step.id === "none" ? POLL_MS : STEP_POLL_MS));

/** The tone of a finding. A note has none. */
export const toneOfSeverity = (severity?: string): string =>
  severity === "critical" ? "bad" : severity === "warning" ? "warn" : "";

/** Reads the doctor's answer, and again whenever the state of the cluster or of a member changes. */
export function useExamination(cluster: Cluster): Polled<Examination> {
  const examination = useDoctor();
  const state = [
    cluster.state,
    ...cluster.members.map(({ id, status, problem }) => `${id} ${status} ${!problem}`),
  ].join();
  const known = useRef(state);
  useEffect(() => {
    if (known.current !== state) examination.reload();
    known.current = state;
  }, [state]);
  return examination;
}

export function Findings({ data, error, reload }: Polled<Examination>): JSX.Element {
  return (
    <section class="card stack findings" aria-label="Findings">
      <div class="row">
        <h2>Findings</h2>
        {data && (
          <span class="muted">
            <span class="origin">
              of <code>quorate doctor</code>,
            </span>{" "}
            at <Time ms={data.time_ms} />
          </span>
        )}
        <span class="spacer" />
        <button onClick={reload}>Examine again</button>
      </div>
      <ErrorNotice error={error} />
      {!data && !error && <p class="muted">Examining the cluster…</p>}
      {data?.findings.length === 0 && <p class="muted">Nothing was found.</p>}
      {data && data.findings.length > 0 && (
        <ul>
          {data.findings.map(({ id, severity, problem, next_step }) => (
            <li>
              <span class={`badge ${toneOfSeverity(severity)}`} title={id}>
                {severity}
              </span>
              <div>
                {problem}
                <div class="muted">Next step: {next_step}</div>
              </div>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
