// The console's frame: navigation between the pages, and the login.

import { type JSX, render } from "preact";
import { useEffect, useReducer } from "preact/hooks";
import { Header } from "../common/header";
import "./shell/shell.css";
import { AccessPage } from "./access/page";
import { DataPage } from "./data/page";
import { LocksPage } from "./locks/page";
import { HoldCounter } from "./shell/dialog";
import { ClusterLabel } from "./shell/label";
import { LoginButton, LoginProvider, useLogin } from "./shell/login";
import { link, useRoute } from "./shell/route";
import { showInvisibleCharacters } from "./shell/visible";
import { ErrorNotice } from "./shell/widgets";
import { ClusterPage } from "./cluster/page";
import { SessionsPage } from "./sessions/page";
import { TrafficPage } from "./traffic/page";

const Missing = (): JSX.Element => <p class="card empty">There is no such page.</p>;

const PAGES: Record<string, { title: string; Page: () => JSX.Element }> = {
  cluster: { title: "Cluster", Page: ClusterPage },

  data: { title: "Data", Page: DataPage },

  sessions: { title: "Sessions", Page: SessionsPage },

  locks: { title: "Locks", Page: LocksPage },

  traffic: { title: "Traffic", Page: TrafficPage },

  access: { title: "Access", Page: AccessPage },
};

function LoginRequired(): JSX.Element {
  const { login, askForLogin } = useLogin();
  return (
    <div class="card empty">
      <h1>This server requires a login</h1>
      <p>{login?.reason}</p>
      <button class="primary" onClick={askForLogin}>
        {login?.user === null ? "Log in" : "Use another login"}
      </button>
    </div>
  );
}

function Console(): JSX.Element {
  const current = useRoute().page || "cluster";
  const { login, error } = useLogin();
  const { title, Page } = (Object.hasOwn(PAGES, current) && PAGES[current]) || { title: "Not found", Page: Missing };
  // When a login ends, the page stays for as long as one of its dialogs has something to lose.
  const [holds, countHold] = useReducer((count: number, step: number) => count + step, 0);
  const place = login?.cluster_name ? `${login.cluster_name} · ${title}` : title;
  useEffect(() => void (document.title = `${place} · ${location.host} · Quorate`), [place]);
  return (
    <>
      <Header title="console">
        <ClusterLabel />
        <nav class="pages" aria-label="Pages">
          {Object.entries(PAGES).map(([name, page]) => (
            <a href={link(name)} aria-current={name === current ? "page" : undefined}>
              {page.title}
            </a>
          ))}
        </nav>
        <span class="spacer" />
        <LoginButton />
      </Header>
      <HoldCounter.Provider value={countHold}>
        <main>
          {login?.may_read || holds > 0 ? <Page /> : login ? <LoginRequired /> : <ErrorNotice error={error} />}
        </main>
      </HoldCounter.Provider>
    </>
  );
}

showInvisibleCharacters();
render(
  <LoginProvider>
    <Console />
  </LoginProvider>,
  document.body,
);
