// The Access page: what `quorate access check` and `quorate access list` show.

import type { JSX, TargetedEvent } from "preact";
import { useState } from "preact/hooks";
import { usePoll } from "../shell/api";
import { count } from "../shell/format";
import { useLogin } from "../shell/login";
import { link, navigate, useRoute } from "../shell/route";
import { visibleMessage, visibleName } from "../shell/visible";
import { ErrorNotice } from "../shell/widgets";

const KIND_NAMES = { revoked: "Revoked", operator: "Operator", closed: "Closed", read: "May read", write: "May write" };
const ROWS_MAX = 500;

const ACTIONS = {
  read: "read",
  write: "write",
  create: "create children",
  delete: "delete children",
  admin: "change the ACL",
};

function Decision({ identity, path }: { identity: string; path: string }): JSX.Element {
  const { data, error } = usePoll("access/check", { identity, path }, 5000);
  if (!data) return <ErrorNotice error={error} />;
  // For a missing znode, only the permission to create it matters, because its creator chooses value and ACL.
  const actions = data.exists === false ? { read: "read", create: "create it" } : ACTIONS;
  return (
    <div role="status" class="stack">
      <p>
        {Object.entries(actions).map(([permission, action]) => {
          const answer = data[permission as keyof typeof ACTIONS];
          return (
            <>
              {answer === null ? (
                <span class="badge accent">Depends: {action}</span>
              ) : (
                <span class={answer ? "badge good" : "badge warn"}>
                  {answer ? "May" : "May not"} {action}
                </span>
              )}{" "}
            </>
          );
        })}
      </p>
      <p>{visibleMessage(data.reason)}</p>
    </div>
  );
}

function Rules(): JSX.Element {
  const { data, error } = usePoll("access", {}, ({ rules }) => 5000 + rules.length);
  const [filter, setFilter] = useState("");
  if (!data) return <ErrorNotice error={error} />;
  if (data.rules.length === 0) return <p class="card empty">There are no rules, so only ACLs protect the znodes.</p>;
  const rules = data.rules.filter((rule) => rule.identity?.includes(filter) || rule.path?.includes(filter));
  return (
    <section class="card stack" aria-label="Rules">
      <input
        type="search"
        aria-label="Filter"
        placeholder="Filter the rules"
        value={filter}
        onInput={(event) => setFilter(event.currentTarget.value)}
      />
      <div class="scroll">
        <table>
          <thead>
            <tr>
              <th>Rule</th>
              <th>Identity</th>
              <th>Path or certificate</th>
            </tr>
          </thead>
          <tbody>
            {rules.slice(0, ROWS_MAX).map((rule) => (
              <tr>
                <td>
                  <span class={rule.kind === "revoked" ? "badge warn" : "badge"}>{KIND_NAMES[rule.kind]}</span>
                </td>
                <td class="mono">{visibleName(rule.identity ?? "")}</td>
                <td class="mono">
                  {rule.path ? (
                    <a href={link("data", { path: rule.path })}>{visibleName(rule.path)}</a>
                  ) : (
                    rule.certificate
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {rules.length > ROWS_MAX && (
        <p class="muted">{count(rules.length - ROWS_MAX)} more are not shown. Use the filter.</p>
      )}
    </section>
  );
}

export function AccessPage(): JSX.Element {
  const { login } = useLogin();
  const { parameters } = useRoute();
  const identity = parameters.get("identity") ?? (login?.user ? `${login.scheme}:${login.user}` : "");
  const path = parameters.get("path") ?? "";
  const check = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const typed = new FormData(event.currentTarget);
    navigate("access", { identity: typed.get("identity") as string, path: typed.get("path") as string });
  };
  return (
    <div class="stack">
      <h1>Access</h1>
      <section class="card stack" aria-label="Check">
        <form class="row" key={`${identity} ${path}`} onSubmit={check}>
          <input
            name="identity"
            aria-label="Identity"
            placeholder="x509:CN=billing"
            autocapitalize="off"
            required
            defaultValue={identity}
          />
          <input
            name="path"
            aria-label="Path"
            placeholder="/a/path"
            autocapitalize="off"
            required
            defaultValue={path}
          />
          <button>Check</button>
        </form>
        {path && <Decision identity={identity} path={path} />}
      </section>
      {login?.super ? (
        <Rules />
      ) : (
        <p class="card empty">Only an operator can list the rules, or check another identity.</p>
      )}
    </div>
  );
}
