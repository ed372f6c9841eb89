// The tree of znodes. It reads a znode's children when it is opened, a page at a time.

import { createContext, type CSSProperties, type JSX } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { type Schema, usePoll } from "../shell/api";
import { count } from "../shell/format";
import { visibleName } from "../shell/visible";
import { type Child, childPath, lineage, nameOf, parentOf } from "./znode";

// Each page makes the server read all names, so long lists are not read again and again.
const FOLLOWED_CHILDREN_MAX = 1000;

interface TreeProps {
  selected: string;
  /** What is known about the selected znode, for when it is not on the pages that were read. Undefined if it does not exist. */
  selectedChild?: Child;
  /** Lists are read again when it changes. */
  revision: number;
  onSelect: (path: string) => void;
}

interface TreeState extends TreeProps {
  open: Set<string>;
  setOpen: (path: string, isOpen: boolean) => void;
}

const Context = createContext<TreeState>(undefined as never);
const indent = (level: number): CSSProperties => ({ paddingLeft: `${4 + 16 * (level - 1)}px` });

function Row({ path, child, level }: { path: string; child: Child; level: number }): JSX.Element {
  const tree = useContext(Context);
  const element = useRef<HTMLDivElement>(null);
  const isSelected = tree.selected === path;
  const hasChildren = child.readable && child.num_children !== 0;
  const isOpen = hasChildren && tree.open.has(path);
  useEffect(() => {
    // Only the tree scrolls: on a phone, the page should stay at the znode's details.
    const [row, box] = [element.current, element.current?.parentElement];
    if (!isSelected || !row || !box) return;
    const isVisible =
      row.offsetTop >= box.scrollTop && row.offsetTop + row.offsetHeight <= box.scrollTop + box.clientHeight;
    if (!isVisible) box.scrollTop = row.offsetTop - box.clientHeight / 2;
  }, [isSelected]);
  const select = (): void => {
    tree.onSelect(path);
    if (hasChildren) tree.setOpen(path, !(isSelected && isOpen));
  };
  const toggle = (event: Event): void => {
    event.stopPropagation();
    tree.setOpen(path, !isOpen);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (hasChildren && event.key === (isOpen ? "ArrowLeft" : "ArrowRight")) toggle(event);
  };
  return (
    <>
      <div
        ref={element}
        role="treeitem"
        aria-label={child.name}
        aria-level={level}
        aria-selected={isSelected}
        aria-expanded={hasChildren ? isOpen : undefined}
        tabIndex={-1}
        style={indent(level)}
        onClick={select}
        onKeyDown={onKeyDown}
      >
        <span class="twisty" onClick={hasChildren ? toggle : undefined} />
        <bdi class="name" title={visibleName(child.name)}>
          {visibleName(child.name)}
        </bdi>
        {child.ephemeral && <span class="badge warn">ephemeral</span>}
        {!child.readable && <span class="badge">no access</span>}
        {!!child.num_children && <span class="muted">{count(child.num_children)}</span>}
      </div>
      {isOpen && <Children path={path} level={level + 1} />}
    </>
  );
}

interface ChildrenProps {
  path: string;
  level: number;
  after?: string;
  /** The children on the pages before this one. */
  before?: Child[];
}

function Children({ path, level, after, before = [] }: ChildrenProps): JSX.Element {
  const tree = useContext(Context);
  const [showsMore, setShowsMore] = useState(false);
  const pause = (page: Schema<"Children">): number => (page.total <= FOLLOWED_CHILDREN_MAX ? 4000 : Infinity);
  const { data, error, reload } = usePoll("children", { path, after }, pause);
  const revision = useRef(tree.revision);
  useEffect(() => {
    if (revision.current !== tree.revision) reload();
    revision.current = tree.revision;
  }, [tree.revision]);
  const note = (text: string, onClick?: (event: Event) => void): JSX.Element => (
    <div
      role="treeitem"
      class={onClick ? "more" : "muted"}
      aria-level={level}
      tabIndex={-1}
      style={indent(level)}
      onClick={onClick}
    >
      <span class="twisty" />
      {text}
    </div>
  );
  if (!data && !error) return note("Loading…");
  const shown = [...before, ...(data?.children ?? [])];
  // The way to the selected znode is shown even if it is on a later page, or the list cannot be read.
  const way = lineage(tree.selected).find((each) => each !== "/" && parentOf(each) === path);
  const isWayHidden =
    way && tree.selectedChild && data?.next !== null && !shown.some((child) => child.name === nameOf(way));
  const showMore = (event: Event): void => {
    ((event.currentTarget as Element).previousElementSibling as HTMLElement).focus();
    setShowsMore(true);
  };
  const rest = (): JSX.Element => (
    <>
      {!data && note(error?.code === "NoAuth" ? "You may not list this znode" : "The list is unavailable")}
      {data?.next && note(`Show more (${count(Math.max(1, data.total - shown.length))} left)`, showMore)}
      {isWayHidden && (
        <Row
          path={way}
          level={level}
          child={(way === tree.selected && tree.selectedChild) || { name: nameOf(way), readable: true }}
        />
      )}
    </>
  );
  return (
    <>
      {data?.children.map((child) => (
        <Row key={child.name} path={childPath(path, child.name)} child={child} level={level} />
      ))}
      {data?.complete === false && note("The list changes too fast to be complete")}
      {data?.next && showsMore ? <Children path={path} level={level} after={data.next} before={shown} /> : rest()}
    </>
  );
}

function moveFocus(event: KeyboardEvent): void {
  const rows = [...(event.currentTarget as Element).querySelectorAll<HTMLElement>("[role=treeitem]")];
  const row = event.target as HTMLElement;
  const at = rows.indexOf(row);
  const levelOf = (each?: HTMLElement): number => Number(each?.getAttribute("aria-level"));
  const actions: Record<string, () => void> = {
    ArrowDown: () => rows[at + 1]?.focus(),
    ArrowUp: () => rows[at - 1]?.focus(),
    Home: () => rows[0]?.focus(),
    End: () => rows.at(-1)?.focus(),
    ArrowRight: () => levelOf(rows[at + 1]) > levelOf(row) && rows[at + 1]?.focus(),
    ArrowLeft: () =>
      rows
        .slice(0, at)
        .reverse()
        .find((each) => levelOf(each) < levelOf(row))
        ?.focus(),
    Enter: () => row.click(),
    " ": () => row.click(),
  };
  const action = event.altKey || event.ctrlKey || event.metaKey ? undefined : actions[event.key];
  if (action) event.preventDefault();
  action?.();
}

export function Tree(props: TreeProps): JSX.Element {
  const [open, setOpenPaths] = useState(() => new Set(lineage(props.selected)));
  const [hasFocus, setHasFocus] = useState(false);
  useEffect(() => setOpenPaths((old) => new Set([...old, ...lineage(props.selected)])), [props.selected]);
  const setOpen = (path: string, isOpen: boolean): void =>
    setOpenPaths((old) => new Set(isOpen ? [...old, path] : [...old].filter((each) => each !== path)));
  // The tree is one stop for the Tab key, and passes the focus on to the selected row.
  const enter = (event: FocusEvent): void => {
    const box = event.currentTarget as HTMLElement;
    setHasFocus(true);
    if (event.target !== box || !box.matches(":focus-visible")) return;
    (
      box.querySelector<HTMLElement>("[aria-selected=true]") ?? box.querySelector<HTMLElement>("[role=treeitem]")
    )?.focus();
  };
  return (
    <Context.Provider value={{ ...props, open, setOpen }}>
      <div
        class="tree"
        role="tree"
        aria-label="Znodes"
        tabIndex={hasFocus ? -1 : 0}
        onFocusIn={enter}
        onFocusOut={() => setHasFocus(false)}
        onKeyDown={moveFocus}
      >
        <Row path="/" child={{ name: "/", readable: true }} level={1} />
      </div>
    </Context.Provider>
  );
}
