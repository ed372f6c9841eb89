// The doctor's next step, for a cluster or a server that needs help.

import type { JSX } from "preact";
import type { Examination } from "./model";

export function NextStep({ examination }: { examination?: Examination }): JSX.Element | null {
  if (!examination || examination.step.instructions.length === 0) return null;
  const { id, reason, loss, instructions } = examination.step;
  return (
    <section class="card stack next-step" aria-label="Next step">
      <div class="row">
        <h2>Next step</h2>
        <span class="badge">{id}</span>
      </div>
      <p>{reason}</p>
      {loss && <p class="notice bad">{loss}</p>}
      <ol>
        {instructions.map(({ text, command }) => (
          <li>
            {text}
            {command && <pre>{command}</pre>}
          </li>
        ))}
      </ol>
    </section>
  );
}
