// One field that jumps to a path or searches below the selected znode.

import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { usePoll } from "../shell/api";
import { counted } from "../shell/format";
import { link, navigate } from "../shell/route";
import { visibleName } from "../shell/visible";
import { ErrorNotice } from "../shell/widgets";

export interface Search {
  path: string;
  text: string;
}

export function Finder({ selected, onSearch }: { selected: string; onSearch: (search?: Search) => void }): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const [text, setText] = useState("");
  useEffect(() => {
    const focus = (event: KeyboardEvent): void => {
      if (event.key !== "/" || (event.target as Element).closest("input, textarea, select, dialog")) return;
      event.preventDefault();
      input.current?.select();
      input.current?.focus();
    };
    addEventListener("keydown", focus);
    return () => removeEventListener("keydown", focus);
  }, []);
  const isPath = text.startsWith("/");
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isPath) navigate("data", { path: text.replace(/(?<=.)\/$/, "") });
    onSearch(isPath || text === "" ? undefined : { path: selected, text });
  };
  return (
    <form class="finder" role="search" onSubmit={submit}>
      <input
        ref={input}
        type="search"
        aria-label="Path or search text"
        placeholder="Go to /a/path, or search"
        autocapitalize="off"
        spellcheck={false}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      <button>{isPath ? "Go" : "Search"}</button>
    </form>
  );
}

interface ResultsProps {
  /** Each new object is a new search, even for the same text. */
  search: Search;
  /** The search is repeated when it changes. */
  revision: number;
  selected: string;
  onSearch: (search?: Search) => void;
}

export function SearchResults(props: ResultsProps): JSX.Element {
  const [inData, setInData] = useState(false);
  const attempt = useMemo(() => ({}), [props.search, props.revision]);
  return (
    <section class="stack results" aria-label="Search results">
      <div class="row">
        <label>
          <input type="checkbox" checked={inData} onChange={() => setInData(!inData)} /> Search values too
        </label>
        <span class="spacer" />
        <button class="quiet" onClick={() => props.onSearch(undefined)}>
          Back to the tree
        </button>
      </div>
      <Matches key={attempt} {...props} inData={inData} />
    </section>
  );
}

function Matches({ search, inData, ...props }: ResultsProps & { inData: boolean }): JSX.Element {
  const { data, error } = usePoll("search", { ...search, data: inData }, Infinity);
  return (
    <>
      <ErrorNotice error={error} />
      <p class="muted" role="status">
        {data
          ? `${counted(data.matches.length, "match", "matches")} in ${counted(data.visited, "znode")} below `
          : !error && "Searching below "}
        {!error && <code>{visibleName(search.path)}</code>}
        {search.path !== "/" && (
          <button class="link" onClick={() => props.onSearch({ ...search, path: "/" })}>
            Search from the root
          </button>
        )}
      </p>
      {data?.complete === false && (
        <p class="notice warn">The search stopped at a limit. Use a longer text, or start further down.</p>
      )}
      <ul>
        {data?.matches.map((match) => (
          <li key={match.path}>
            <a
              class="mono"
              href={link("data", { path: match.path })}
              aria-current={match.path === props.selected || undefined}
            >
              {visibleName(match.path)} {match.in === "data" && <span class="badge">in value</span>}
            </a>
          </li>
        ))}
      </ul>
    </>
  );
}
