// The drawing of the cluster: nodes with their timers, links, and messages in flight. All three can be selected.

import type { JSX, SVGAttributes } from "preact";
import { useMemo } from "preact/hooks";
import { type Box, boxAround, textWidth } from "./boxes";
import { Client, clientOf } from "./client";
import { useExplained } from "./explained";
import { shortLabelOf, withPaperName } from "./labels";
import { boxOf, circleOf, type Label, nodeLabelsOf, placeNear, shortNameOf } from "./lettering";
import { useInformed } from "./membership";
import { isRoutine } from "./pacing";
import type { Player, Selection } from "./player";
import { useSize } from "./size";
import { arrival, latest, type Message, type State, type Trace } from "./trace";
import { type Layout, layoutOf, type Place, termTone, termWord, toneOf } from "./views";
import { lastDigits } from "./words";

const MESSAGES_DRAWN_MAX = 400;
const MESSAGES_LABELLED_MAX = 6;

interface Props {
  player: Player;
  layout: Layout;
}

/** The class that colors a message. */
export function messageTone(message: Message, trace: Trace): string {
  if (message.isRefusal) return "bad";
  if (isRoutine(message, trace)) return "routine";
  if (message.ballot) return termTone(message.ballot);
  if (/vote|prepare|promise|notification/.test(message.type)) return "warn";
  return /reply|\back|^(accepted|yes|granted|stored|done|written|reserved|confirmed)$/.test(message.type)
    ? "good"
    : "accent";
}

// A message moves, so it is selected when the button goes down, and playback pauses.
function selectable(player: Player, selection: Selection, label: string): SVGAttributes<SVGGElement> {
  const select = (): void => {
    if ("message" in selection) player.pause();
    player.update({ selection });
  };
  return {
    role: "button",
    tabindex: 0,
    "aria-label": label,
    "aria-pressed": JSON.stringify(player.selection) === JSON.stringify(selection),
    onPointerDown: select,
    onClick: select,
    onKeyDown: (event) => {
      if (event.key !== "Enter" && event.key !== " ") return;
      event.preventDefault();
      select();
      requestAnimationFrame(() => document.querySelector<HTMLElement>(".selected button")?.focus());
    },
  };
}

function Link({ player, layout, link }: Props & { link: [number, number] }): JSX.Element | null {
  const { trace, cursor } = player;
  const [a, b] = [layout.places.get(link[0]), layout.places.get(link[1])];
  if (!a || !b) return null;
  const isCut = trace.isCut(link[0], link[1], cursor.frame) || trace.isCut(link[1], link[0], cursor.frame);
  const ends = { x1: a.x, y1: a.y, x2: b.x, y2: b.y };
  const label = `Link between ${a.node.name} and ${b.node.name}${isCut ? ", cut" : ""}`;
  // The keyboard reaches links through their nodes.
  return (
    <g class={isCut ? "link cut" : "link"} {...selectable(player, { link }, label)} tabindex={-1}>
      <line class="target" {...ends} />
      <line class="wire" {...ends} />
    </g>
  );
}

function TimerArc({ state, radius, us }: { state: State; radius: number; us: number }): JSX.Element | null {
  const timer =
    state.timers.find((one) => one.name === "election") ?? [...state.timers].sort((a, b) => a.deadline - b.deadline)[0];
  if (!timer) return null;
  const left = Math.max(0, Math.min(1, (timer.deadline - us) / Math.max(1, timer.deadline - timer.set)));
  return (
    <g class={`timer ${timer.name === "election" ? "election" : ""}`}>
      <circle class="track" r={radius} />
      <circle class="left" r={radius} pathLength={1} stroke-dasharray={`${left} 1`} transform="rotate(-90)" />
    </g>
  );
}

function NodeMark({ player, layout, place, labels }: Props & { place: Place; labels: Label[] }): JSX.Element {
  const { trace, cursor } = player;
  const { node, x, y } = place;
  const isExplained = useExplained();
  const { radius, isCrowded } = layout;
  const state = trace.state(node.id, cursor.frame);
  const isInformed =
    trace.protocol === "gossip" &&
    state.status !== "down" &&
    state.own.value === latest(trace.writes, cursor.frame)?.value;
  const isViolated = trace.violations.some(
    (violation) => violation.node === node.id && violation.frame <= cursor.frame,
  );
  const hasTerm = state.term !== undefined && !isCrowded;
  const showsTerm = hasTerm && isExplained(termWord(trace));
  const shortName = shortNameOf(node.name);
  const nameSize = Math.min(radius * (isCrowded ? 0.9 : 0.68), ((1.8 * radius) / textWidth(shortName, 10)) * 10);
  const name = `Node ${node.name}: ${state.status === "up" ? state.role || "up" : state.status}`;
  return (
    <g
      class={`node ${isInformed ? "informed" : toneOf(state)} ${state.status === "paused" ? "paused" : ""}`}
      transform={`translate(${x} ${y})`}
      {...selectable(
        player,
        { node: node.id },
        `${name}${hasTerm ? `, term ${state.term}` : ""}${isViolated ? ", violation" : ""}`,
      )}
    >
      <circle class={isViolated ? "halo violated" : "halo"} r={radius + (isCrowded ? 4 : 10)} />
      {!isCrowded && isExplained("timer") && <TimerArc state={state} radius={radius + 5} us={cursor.us} />}
      <circle class="body" r={radius} />
      <text class="name" y={showsTerm ? 0 : nameSize * 0.36} font-size={nameSize}>
        {shortName}
      </text>
      {showsTerm && (
        <text class="term" y={radius * 0.52}>
          {trace.protocol === "multi-paxos" ? state.own.promised : `${termWord(trace)} ${lastDigits(state.term, 3)}`}
        </text>
      )}
      {labels.map((label, index) => (
        <text key={index} class={index === 0 ? "label" : "label fact"} x={label.x - x} y={label.y - y}>
          {label.text}
        </text>
      ))}
    </g>
  );
}

/** Where a message is on its link. `angle` is its direction in degrees. */
interface Flight {
  message: Message;
  x: number;
  y: number;
  angle: number;
  progress: number;
  isDoomed: boolean;
  tone: string;
  size: number;
}

function flightOf({ player: { trace, cursor }, layout }: Props, message: Message): Flight | undefined {
  const [from, to] = [layout.places.get(message.from), layout.places.get(message.to)];
  if (!from || !to) return undefined;
  const isDoomed = !!message.end && message.end.frame <= cursor.frame;
  const progress = Math.min(
    isDoomed ? 0.45 : 1,
    (cursor.us - message.sent) / Math.max(1, arrival(message) - message.sent),
  );
  const length = Math.max(1, Math.hypot(to.x - from.x, to.y - from.y));
  const [dx, dy] = [(to.x - from.x) / length, (to.y - from.y) / length];
  const margin = Math.min(length / 2, layout.radius + (layout.isCrowded ? 5 : 15));
  const along = margin + progress * (length - 2 * margin);
  const tone = messageTone(message, trace);
  const size = tone === "routine" || layout.isCrowded ? 4 : message.type === "snapshot" ? 10 : 6.5;
  // Messages keep to the right, so that the two directions do not hide each other.
  const [x, y] = [from.x + dx * along - dy * 5, from.y + dy * along + dx * 5];
  return { message, x, y, angle: (Math.atan2(dy, dx) * 180) / Math.PI, progress, isDoomed, tone, size };
}

/** Labels the oldest notable message of each link, if there is room next to it that is not `taken`. */
function labelFlights(
  { player: { trace, protocol }, layout }: Props,
  flights: Flight[],
  taken: Box[],
): Map<Flight, Label | undefined> {
  const notable = flights.filter(({ message }) => !isRoutine(message, trace));
  const linkOf = ({ message }: Flight): string => [message.from, message.to].sort().join();
  const oldest = new Map([...notable].reverse().map((flight) => [linkOf(flight), flight]));
  if (oldest.size > MESSAGES_LABELLED_MAX) return new Map();
  const boxes = [...taken, ...notable.map(({ x, y, size }) => boxAround(x, y, 2 * size))];
  return new Map(
    [...oldest.values()]
      .filter(({ progress, isDoomed }) => !isDoomed && progress > 0.2 && progress < 0.8)
      .map((flight) => {
        const text = withPaperName(shortLabelOf(trace.protocol, flight.message), protocol?.legend);
        return [flight, placeNear(text, flight, flight.size + 6, boxes, layout)];
      }),
  );
}

function MessageMark({ player, flight, label }: { player: Player; flight: Flight; label?: Label }): JSX.Element {
  const { message, x, y, angle, progress, isDoomed, tone, size } = flight;
  const transform = `translate(${x} ${y})`;
  const dot = (
    <path
      d={`M${size * 1.7} 0L${size * 0.45} ${size * 0.9}A${size} ${size} 0 1 1 ${size * 0.45} ${-size * 0.9}Z`}
      transform={`rotate(${angle})`}
    />
  );
  if (isDoomed) {
    return (
      <g class={`message doomed ${tone}`} transform={transform}>
        {progress < 0.45 ? dot : <path class="cross" d="M-4 -4L4 4M4 -4L-4 4" />}
      </g>
    );
  }
  const name = `Message ${message.type} from ${player.trace.name(message.from)} to ${player.trace.name(message.to)}`;
  return (
    <g class={`message ${tone}`} transform={transform} {...selectable(player, { message: message.id }, name)}>
      <circle class="halo" r={13} />
      {dot}
      {label && (
        <text class="label" x={label.x - x} y={label.y - y}>
          {label.text}
        </text>
      )}
    </g>
  );
}

// Gossip: the messages that brought the latest write to each member, which form a tree.
function Rumour({ player: { trace, cursor }, layout }: Props): JSX.Element {
  const informed = useInformed(trace, cursor.frame);
  const carriers = useMemo(
    () => trace.messages.filter(({ to, end, isLost }) => end && !isLost && informed.get(to) === end.frame),
    [informed],
  );
  return (
    <g class="rumour">
      {carriers.map(({ id, from, to, end }) => {
        const [a, b] = [layout.places.get(from), layout.places.get(to)];
        return end && end.frame <= cursor.frame && <line key={id} x1={a?.x} y1={a?.y} x2={b?.x} y2={b?.y} />;
      })}
    </g>
  );
}

export function Stage({ player }: { player: Player }): JSX.Element {
  const { trace, cursor } = player;
  const [element, size] = useSize();
  const layout = useMemo(() => layoutOf(trace, size), [trace, size]);
  const links = useMemo(() => {
    const cut = trace.cutLinks(cursor.frame).slice(0, MESSAGES_DRAWN_MAX);
    const all = [...layout.links, ...cut.map(([a, b]): [number, number] => [Math.min(a, b), Math.max(a, b)])];
    return [...new Map(all.map((link) => [link.join(), link]))];
  }, [layout, cursor.frame]);
  const common = { player, layout };
  const isExplained = useExplained();
  // The resource that a lock protects plays no part until a tour has introduced it.
  const places = [...layout.places.values()].filter(({ node }) => node.kind !== "resource" || isExplained(node.kind));
  const isShown = (id: number): boolean =>
    places.length === layout.places.size || places.some(({ node }) => node.id === id);
  const labels = places.map((place) => nodeLabelsOf(trace, cursor.frame, layout, place, isExplained));
  const client = clientOf(trace, cursor, layout);
  const flights = trace
    .travelling(cursor)
    .slice(-MESSAGES_DRAWN_MAX)
    .flatMap((message) => flightOf(common, message) ?? []);
  const flightLabels = labelFlights(common, flights, [
    ...places.map((place) => circleOf(place, layout)),
    ...labels.flat().map(boxOf),
    ...(client ? [client.box] : []),
  ]);
  const deselect = (event: Event): void => {
    if (event.target === event.currentTarget) player.update({ selection: undefined });
  };
  return (
    <svg class="stage" ref={element} role="group" aria-label="The cluster" onPointerDown={deselect}>
      <g>
        {links
          .filter(([, link]) => link.every(isShown))
          .map(([key, link]) => (
            <Link key={key} {...common} link={link} />
          ))}
      </g>
      {trace.protocol === "gossip" && <Rumour {...common} />}
      {client && <Client {...client} trace={trace} cursor={cursor} layout={layout} />}
      <g>
        {places.map((place, index) => (
          <NodeMark key={place.node.id} {...common} place={place} labels={labels[index] ?? []} />
        ))}
      </g>
      <g>
        {flights.map((flight) => (
          <MessageMark key={flight.message.id} player={player} flight={flight} label={flightLabels.get(flight)} />
        ))}
      </g>
    </svg>
  );
}
