// Who is logged in, and the dialog that changes it.

import { type ComponentChildren, createContext, type JSX } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError, LOGIN_REQUIRED, post, type Schema, setToken, usePoll } from "./api";
import { Dialog } from "./dialog";

export type Login = Schema<"Login">;

interface LoginState {
  /** Undefined until the server has answered. */
  login?: Login;
  error?: ApiError;
  /** Runs `then` at once if there is a login, and otherwise after the user has logged in. */
  withLogin: (then: () => void) => void;
  /** Opens the dialog, even if there is a login. */
  askForLogin: () => void;
}

const nothing = (): void => undefined;
const Context = createContext<LoginState>({ withLogin: nothing, askForLogin: nothing });
export const useLogin = (): LoginState => useContext(Context);

/** Posts a change. If the login has ended, it asks for a new one and keeps the dialog's input. */
export function useChange(): typeof post {
  const { askForLogin } = useLogin();
  return (route, body) =>
    post(route, body).catch((error) => {
      if (asApiError(error).status === 401) askForLogin();
      throw error;
    });
}

const SCHEME_NAMES: Record<string, string> = { digest: "Digest", sasl: "SASL", x509: "Client certificate" };

function LoginDialog(props: { schemes: Login["schemes"]; onDone: () => void; onClose: () => void }): JSX.Element {
  const [scheme, setScheme] = useState(props.schemes[0]);
  const user = useRef<HTMLInputElement>(null);
  const password = useRef<HTMLInputElement>(null);
  const submit = async (signal: AbortSignal): Promise<void> => {
    const answer = await post("login", { scheme, user: user.current?.value, password: password.current?.value });
    if (signal.aborted) return;
    setToken(answer.token);
    props.onDone();
  };
  return (
    <Dialog title="Log in" action="Log in" disabled={!scheme} cancel="closes" onSubmit={submit} onClose={props.onClose}>
      <p class="muted">
        {scheme
          ? "The console acts as this ZooKeeper identity, and ACLs apply to it."
          : "This server has no login scheme that works over HTTP."}
      </p>
      {props.schemes.length > 1 && (
        <label class="field">
          Scheme
          <select value={scheme} onChange={(event) => setScheme(props.schemes[event.currentTarget.selectedIndex])}>
            {props.schemes.map((each) => (
              <option value={each}>{SCHEME_NAMES[each]}</option>
            ))}
          </select>
        </label>
      )}
      {scheme && scheme !== "x509" && (
        <>
          <label class="field">
            User
            <input ref={user} required autocomplete="username" autocapitalize="off" />
          </label>
          <label class="field">
            Password
            <input ref={password} type="password" autocomplete="current-password" />
          </label>
        </>
      )}
    </Dialog>
  );
}

export function LoginProvider({ children }: { children: ComponentChildren }): JSX.Element {
  const { data: login, error, reload } = usePoll("login", {}, (answer) => (answer.may_read ? 60_000 : 5000));
  useEffect(() => {
    addEventListener(LOGIN_REQUIRED, reload);
    return () => removeEventListener(LOGIN_REQUIRED, reload);
  }, [reload]);
  const [pending, setPending] = useState<{ then: () => void }>();
  const withLogin = (then: () => void): void => (login?.user != null ? then() : setPending({ then }));
  const done = (): void => {
    setPending(undefined);
    pending?.then();
  };
  return (
    <Context.Provider value={{ login, error, withLogin, askForLogin: () => setPending({ then: nothing }) }}>
      {pending && <LoginDialog schemes={login?.schemes ?? []} onDone={done} onClose={() => setPending(undefined)} />}
      {children}
    </Context.Provider>
  );
}

export function LoginButton(): JSX.Element | null {
  const { login, askForLogin } = useLogin();
  if (!login) return null;
  if (login.user === null) return <button onClick={askForLogin}>Log in</button>;
  // The tab forgets its token even if the server cannot be told.
  const forget = (): void => setToken(undefined);
  return (
    <span class="row">
      <span class="badge accent user" title={`${login.scheme}:${login.user}`}>
        {login.user}
      </span>
      <button class="quiet" onClick={() => post("logout", {}).then(forget, forget)}>
        Log out
      </button>
    </span>
  );
}
