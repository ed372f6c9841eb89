// The sandbox's menus: choosing and setting up a run, and opening, saving and sharing one.

import type { ComponentChildren, JSX, TargetedEvent } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { isStatic } from "./backend";
import type { Player } from "./player";
import { LINK_LENGTH_MAX, type Protocol, type Run, toLink } from "./run";
import { firstScenario } from "./views";

interface Props {
  player: Player;
  load: (run: Run) => void;
}

// Actions name steps, and mean nothing in a run with another setup.
const restarted = (player: Player, change: Run): Run => ({
  protocol: player.trace.protocol,
  ...player.run,
  actions: [],
  until: 0,
  ...change,
});

function Dialog({
  title,
  onClose,
  children,
}: {
  title: string;
  onClose: () => void;
  children: ComponentChildren;
}): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <h2>{title}</h2>
      {children}
    </dialog>
  );
}

const closeDialog = (event: Event): void => (event.target as Element).closest("dialog")?.close();

function Field({
  name,
  value,
  values,
  summary,
}: {
  name: string;
  value?: string;
  values: string;
  summary: string;
}): JSX.Element {
  return (
    <label class="setting">
      <code>{name}</code>
      {values.includes("|") ? (
        <select name={name}>
          {values.split("|").map((one) => (
            <option key={one} selected={one === value}>
              {one}
            </option>
          ))}
        </select>
      ) : (
        <input name={name} defaultValue={value} placeholder={values} required maxLength={24} />
      )}
      <span class="muted">{summary}</span>
    </label>
  );
}

function Settings({ player, load, protocol }: Props & { protocol: Protocol }): JSX.Element {
  const apply = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const { seed, servers, ...set } = Object.fromEntries(
      [...new FormData(event.currentTarget)].map(([key, value]) => [key, String(value).trim()]),
    );
    load(restarted(player, { seed, servers, set }));
    closeDialog(event);
  };
  const range = `${protocol.servers_min}..${protocol.servers_max}`;
  return (
    <form onSubmit={apply}>
      <Field name="seed" value={player.summary?.seed} values="" summary="Determines every random choice." />
      <Field
        name="servers"
        value={String(player.summary?.servers)}
        values={range}
        summary={`The number of servers: ${range}.`}
      />
      {protocol.parameters.map((one) => (
        <Field key={one.name} {...one} value={player.trace.parameters[one.name]} />
      ))}
      <div class="row buttons">
        <button type="button" onClick={closeDialog}>
          Cancel
        </button>
        <button class="primary">Start again</button>
      </div>
    </form>
  );
}

function About({ protocol }: { protocol: Protocol }): JSX.Element {
  const section = (title: string, items: ComponentChildren[]): ComponentChildren =>
    items.length > 0 && (
      <>
        <h3>{title}</h3>
        <ul>
          {items.map((item, index) => (
            <li key={index}>{item}</li>
          ))}
        </ul>
      </>
    );
  return (
    <>
      {section("What it promises", protocol.promises)}
      {section("What it does not promise", protocol.limits)}
      {section(
        "Commands of its own",
        protocol.commands.map((one) => (
          <>
            <code>
              {one.name} {one.arguments}
            </code>{" "}
            {one.summary}
          </>
        )),
      )}
      <div class="row buttons">
        <button onClick={closeDialog}>Close</button>
      </div>
    </>
  );
}

function Share({ player }: { player: Player }): JSX.Element {
  const [link] = useState(() => location.origin + location.pathname + toLink(player.run ?? {}, player.moment));
  const [note, setNote] = useState("");
  const copy = (): void =>
    void navigator.clipboard.writeText(link).then(
      () => setNote("Copied."),
      () => setNote("Copy the link from the field."),
    );
  if (link.length > LINK_LENGTH_MAX) return <p>This run is too long for a link. Save it as a scenario file instead.</p>;
  return (
    <>
      <p>
        The link holds the whole run and this moment of it.{" "}
        {isStatic ? (
          "Anybody who can reach this page can open it."
        ) : (
          <>
            It opens on any machine where <code>quorate play</code> is running.
          </>
        )}
      </p>
      <input
        class="mono wide"
        aria-label="Link"
        readOnly
        value={link}
        onFocus={(event) => event.currentTarget.select()}
      />
      <div class="row buttons">
        <span role="status">{note}</span>
        <button onClick={closeDialog}>Close</button>
        <button class="primary" onClick={copy}>
          Copy
        </button>
      </div>
    </>
  );
}

function save(player: Player): Promise<void> {
  return player.attempt(async () => {
    const scenario = new Blob([await player.toScenario()], { type: "text/plain" });
    const link = Object.assign(document.createElement("a"), {
      href: URL.createObjectURL(scenario),
      download: `${player.trace.protocol}-scenario.txt`,
    });
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  });
}

export function Toolbar({ player, load, open }: Props & { open: (file: File) => void }): JSX.Element {
  const [dialog, setDialog] = useState<"settings" | "about" | "share">();
  const chooser = useRef<HTMLInputElement>(null);
  const { protocol, run, trace } = player;
  const close = (): void => setDialog(undefined);
  const show = (name: typeof dialog) => (): void => {
    player.pause();
    setDialog(name);
  };
  const choose = (event: TargetedEvent<HTMLInputElement>): void => {
    const file = event.currentTarget.files?.[0];
    if (file) open(file);
    event.currentTarget.value = "";
  };
  const isFile = !run || run.text !== undefined;
  return (
    <>
      <select
        aria-label="Protocol"
        value={protocol?.name ?? ""}
        onChange={({ currentTarget: { value } }) => load({ protocol: value, scenario: firstScenario(value) })}
      >
        {!protocol && (
          <option value="" disabled>
            Protocol
          </option>
        )}
        {player.protocols.map((one) => (
          <option key={one.name} value={one.name}>
            {one.name}
          </option>
        ))}
      </select>
      <select
        aria-label="Scenario"
        disabled={!protocol}
        value={isFile ? "." : (run.scenario ?? "")}
        onChange={(event) => load({ protocol: trace.protocol, scenario: event.currentTarget.value })}
      >
        {isFile && (
          <option value="." disabled>
            From a file
          </option>
        )}
        <option value="">Free play</option>
        <option value="random">Random faults</option>
        {protocol?.scenarios.map((one) => (
          <option key={one.name} value={one.name} title={one.summary}>
            {one.name}
          </option>
        ))}
      </select>
      <select
        aria-label="Variant"
        class={trace.variant ? "wrong" : ""}
        disabled={!run}
        value={trace.variant || "none"}
        onChange={(event) => load(restarted(player, { variant: event.currentTarget.value }))}
      >
        <option value="none">No wrong variant</option>
        <optgroup label="Wrong variants">
          {protocol?.variants.map((one) => (
            <option key={one.name} value={one.name} title={one.summary}>
              {one.name}
            </option>
          ))}
        </optgroup>
      </select>
      <button class="quiet" disabled={!run} onClick={show("settings")}>
        Settings
      </button>
      <button class="quiet" disabled={!protocol} onClick={show("about")}>
        About
      </button>
      <span class="spacer" />
      <button class="quiet" title="Open a trace or a scenario file" onClick={() => chooser.current?.click()}>
        Open
      </button>
      <input ref={chooser} type="file" hidden onChange={choose} />
      <button
        class="quiet"
        title="Save a scenario file for quorate lab run"
        disabled={!run}
        onClick={() => void save(player)}
      >
        Save
      </button>
      <button class="quiet" disabled={!run} onClick={show("share")}>
        Share
      </button>
      {dialog === "settings" && protocol && (
        <Dialog title="Settings" onClose={close}>
          <Settings player={player} load={load} protocol={protocol} />
        </Dialog>
      )}
      {dialog === "about" && protocol && (
        <Dialog title={protocol.summary} onClose={close}>
          <About protocol={protocol} />
        </Dialog>
      )}
      {dialog === "share" && (
        <Dialog title="Share this run" onClose={close}>
          <Share player={player} />
        </Dialog>
      )}
    </>
  );
}
