// A znode's value, stat and ACL.

import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { bytes, count, counted, dateTime, duration } from "../shell/format";
import { link } from "../shell/route";
import { Segments } from "../shell/widgets";
import { unpack, type Unpacked } from "./compression";
import { bytesOf, hexDump, indentJson, isJson, toText } from "./encoding";
import { type AclEntry, type Permission, VALUE_BYTES_MAX, type Znode } from "./znode";

function useUnpacked(stored: Uint8Array): Unpacked | undefined {
  const [result, setResult] = useState<[Uint8Array, Unpacked | undefined]>();
  useEffect(() => {
    let isCurrent = true;
    void unpack(stored).then((unpacked) => isCurrent && setResult([stored, unpacked]));
    return () => void (isCurrent = false);
  }, [stored]);
  return result?.[0] === stored ? result[1] : undefined;
}

/** The cut does not divide a character of UTF-8. */
function beginningOf(value: Uint8Array): Uint8Array {
  let end = VALUE_BYTES_MAX;
  while (end > VALUE_BYTES_MAX - 3 && (value[end] ?? 0) >> 6 === 0b10) --end;
  return value.subarray(0, end);
}

export function Value({ znode }: { znode: Znode }): JSX.Element {
  const [chosen, choose] = useState<string>();
  const [layer, setLayer] = useState("Unpacked");
  const stored = useMemo(() => bytesOf(znode), [znode.data, znode.data_hex]);
  const unpacked = useUnpacked(stored);
  const value = (layer === "Unpacked" && unpacked?.bytes) || stored;
  const views = useMemo(() => {
    const beginning = beginningOf(value);
    const text = toText(beginning);
    const all = new Map<string, () => string>();
    if (text !== undefined) all.set("Text", () => text);
    if (text !== undefined && isJson(text)) all.set("JSON", () => indentJson(text));
    return all.set("Hex", () => hexDump(beginning));
  }, [value]);
  const view = [chosen, "JSON", "Text"].find((each) => each && views.has(each)) ?? "Hex";
  const shown = useMemo(() => views.get(view)?.(), [views, view]);
  const absence = !znode.granted.includes("read")
    ? "You may not read this value."
    : znode.stat.data_length === 0 && `The value is ${znode.data_null ? "null" : "empty"}.`;
  return (
    <section class="card stack" aria-label="Value">
      <div class="row">
        <h2>Value</h2>
        <span class="muted">{bytes(znode.stat.data_length)}</span>
        {unpacked?.bytes && (
          <span class="badge accent">{`${unpacked.format}, ${unpacked.isCut ? "more than " : ""}${bytes(unpacked.bytes.length)} unpacked`}</span>
        )}
        {unpacked && !unpacked.bytes && <span class="badge bad">damaged gzip</span>}
        <span class="spacer" />
        {unpacked?.bytes && (
          <Segments label="Layer" options={["Unpacked", "Stored"]} value={layer} onChange={setLayer} />
        )}
        {!absence && (
          <Segments
            label="Show as"
            options={["Text", "JSON", "Hex"]}
            enabled={[...views.keys()]}
            value={view}
            onChange={choose}
          />
        )}
      </div>
      {value === stored && stored.length > VALUE_BYTES_MAX && (
        <p class="notice warn">Only the first 1 MiB is shown, and the value cannot be edited here.</p>
      )}
      {unpacked?.isCut && value !== stored && (
        <p class="notice warn">Only the first 1 MiB of the unpacked value is shown.</p>
      )}
      {absence ? (
        <p class="muted">{absence}</p>
      ) : (
        <pre class={view === "Hex" ? "value hex" : "value"} tabIndex={0}>
          {shown}
        </pre>
      )}
    </section>
  );
}

function Lifetime({ znode }: { znode: Znode }): JSX.Element {
  const owner = znode.stat.ephemeral_owner;
  if (owner !== null) {
    return (
      <>
        Until session{" "}
        <a class="mono" href={link("sessions", { id: owner })}>
          {owner}
        </a>{" "}
        ends
      </>
    );
  }
  if (znode.ttl_ms !== null)
    return (
      <>
        Until it has no children and is unchanged for{" "}
        {znode.ttl_ms < 1000 ? `${znode.ttl_ms} ms` : duration(znode.ttl_ms)}
      </>
    );
  return <>{znode.kind === "container" ? "Until its last child is deleted" : "Until it is deleted"}</>;
}

export function Stat({ znode }: { znode: Znode }): JSX.Element {
  const { stat } = znode;
  const when = (ms: number): string =>
    ms === 0 ? "With the cluster" : `${dateTime(ms)}, ${duration(znode.now_ms - ms)} ago`;
  const below =
    znode.descendants !== null && znode.descendants > stat.num_children
      ? `, ${counted(znode.descendants, "descendant")} in all`
      : "";
  const fact = (name: string, words: JSX.Element | string, fields?: string): JSX.Element => (
    <>
      <dt>{name}</dt>
      <dd>
        {words}
        {fields && <div class="mono muted">{fields}</div>}
      </dd>
    </>
  );
  return (
    <section class="card stack" aria-label="Stat">
      <h2>Stat</h2>
      <dl class="facts">
        {fact("Created", when(stat.ctime_ms), `czxid ${stat.czxid}`)}
        {fact(
          "Modified",
          stat.mzxid === stat.czxid ? "Never" : when(stat.mtime_ms),
          `version ${stat.version} · mzxid ${stat.mzxid}`,
        )}
        {fact(
          "Children",
          stat.num_children === 0 ? "None" : count(stat.num_children) + below,
          `cversion ${stat.cversion} · pzxid ${stat.pzxid}`,
        )}
        {fact("Exists", <Lifetime znode={znode} />)}
      </dl>
    </section>
  );
}

const PERMISSION_WORDS: Record<Permission, string> = {
  read: "read",
  write: "change the value",
  create: "add children",
  delete: "delete children",
  admin: "change the ACL",
};

export function allowed(permissions: Permission[]): string {
  if (permissions.length === 0) return "do nothing";
  return permissions.length === 5
    ? "do everything"
    : new Intl.ListFormat("en-GB").format(permissions.map((each) => PERMISSION_WORDS[each]));
}

function who({ scheme, id }: AclEntry): string {
  const words: Record<string, string> = {
    world: "Anyone",
    auth: "Your login",
    digest: `User ${id}`,
    sasl: `SASL user ${id}`,
    x509: `Certificate ${id}`,
    ip: `Clients at ${id}`,
  };
  return words[scheme] ?? `${scheme}:${id}`;
}

const letters = (permissions: Permission[]): string =>
  [..."cdrwa"].filter((letter) => permissions.some((each) => each.startsWith(letter))).join("");

export const aclText = (entry: AclEntry): string => `${entry.scheme}:${entry.id}:${letters(entry.permissions)}`;

export function AclSentence({ entry }: { entry: AclEntry }): JSX.Element {
  return (
    <li>
      <strong>{who(entry)}</strong> may {allowed(entry.permissions)}.<div class="mono muted">{aclText(entry)}</div>
    </li>
  );
}

export function Acl({ znode, onEdit }: { znode: Znode; onEdit: () => void }): JSX.Element {
  return (
    <section class="card stack" aria-label="Access">
      <div class="row">
        <h2>Access</h2>
        <span class="mono muted">aversion {znode.stat.aversion}</span>
        <span class="spacer" />
        <button onClick={onEdit}>Edit ACL</button>
      </div>
      <ul class="acl">
        {znode.acl.map((entry) => (
          <AclSentence entry={entry} />
        ))}
        {znode.acl_entries > znode.acl.length && (
          <li class="muted">{count(znode.acl_entries - znode.acl.length)} more entries are not shown.</li>
        )}
      </ul>
      <p class="muted">This ACL allows you to {allowed(znode.granted)}.</p>
    </section>
  );
}
