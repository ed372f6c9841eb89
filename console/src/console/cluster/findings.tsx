// The findings of `quorate doctor`.

import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { usePoll } from "../shell/api";
import { ErrorNotice } from "../shell/widgets";
import { Time } from "./survey";

/** The server looks at every znode for them. */
const POLL_MS = 60_000;
const TONES: Record<string, string> = { critical: "bad", warning: "warn" };

/** They are read again when `state` changes. */
export function Findings({ state }: { state: string }): JSX.Element {
  const { data, error, reload } = usePoll("doctor", {}, POLL_MS);
  const known = useRef(state);
  useEffect(() => {
    if (known.current !== state) reload();
    known.current = state;
  }, [state]);
  return (
    <section class="card stack findings" aria-label="Findings">
      <div class="row">
        <h2>Findings</h2>
        {data && (
          <span class="muted">
            of <code>quorate doctor</code>, at <Time ms={data.time_ms} />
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
              <span class={`badge ${TONES[severity] ?? ""}`} title={id}>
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
