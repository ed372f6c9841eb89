// A line chart with one line for each member, and a mark at each leader change.

import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { dateTime } from "../shell/format";
import { colorOf } from "./model";
import { NONE } from "./survey";

const HEIGHT = 150;
const FONT = "11px Inter, system-ui, sans-serif";

export interface ChartProps {
  title: string;
  members: (string | null)[];
  seconds: number[];
  /** For each member, a value for each second; null where there is none. */
  lines: (number | null)[][];
  /** In seconds since 1970. */
  marks: number[];
  format: (value: number) => string;
}

const themed = (variable: string) => (): string =>
  getComputedStyle(document.documentElement).getPropertyValue(variable).trim();

function drawMarks(plot: uPlot, marks: number[]): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.strokeStyle = themed("--muted")();
  ctx.lineWidth = devicePixelRatio;
  ctx.setLineDash([3 * devicePixelRatio, 3 * devicePixelRatio]);
  ctx.beginPath();
  for (const x of marks.map((mark) => plot.valToPos(mark, "x", true))) {
    if (x < bbox.left || x > bbox.left + bbox.width) continue;
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
  }
  ctx.stroke();
  ctx.restore();
}

/** A label that the right edge would cut off is left out. */
const timeLabels = (plot: uPlot, ticks: number[]): string[] =>
  ticks.map((tick) =>
    plot.valToPos(tick, "x") > plot.bbox.width / devicePixelRatio - 24 ? "" : dateTime(tick * 1000).slice(11),
  );

function optionsOf(current: () => ChartProps, onPoint: (row: number | null) => void): uPlot.Options {
  const axis = { font: FONT, stroke: themed("--muted"), ticks: { show: false } };
  return {
    width: 300,
    height: HEIGHT,
    padding: [8, 4, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: "cluster" } },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(max ?? 0, 4) * 1.1] } },
    axes: [
      { ...axis, size: 24, space: 56, grid: { show: false }, values: timeLabels },
      {
        ...axis,
        size: 54,
        space: 28,
        grid: { stroke: themed("--line"), width: 1 },
        values: (_plot, ticks) => ticks.map((tick) => (tick === 0 ? "0" : current().format(tick))),
      },
    ],
    series: [
      {},
      ...current().members.map((_id, position): uPlot.Series => ({
        stroke: themed(colorOf(position)),
        width: 1.5,
        // A value between two gaps has no line, so it gets a dot.
        points: {
          show: false,
          size: 4,
          fill: themed(colorOf(position)),
          filter: (plot, series) => {
            const line = Array.from<number | null | undefined>(plot.data[series] ?? []);
            return line.flatMap((value, row) =>
              value != null && line[row - 1] == null && line[row + 1] == null ? [row] : [],
            );
          },
        },
      })),
    ],
    hooks: {
      draw: [(plot) => drawMarks(plot, current().marks)],
      setCursor: [(plot) => onPoint(plot.cursor.idx ?? null)],
    },
  };
}

export function Chart(props: ChartProps): JSX.Element {
  const frame = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const latest = useRef(props);
  latest.current = props;
  const [pointed, setPointed] = useState<number | null>(null);
  useLayoutEffect(() => {
    const element = frame.current;
    if (!element) return;
    const chart = new uPlot(
      optionsOf(() => latest.current, setPointed),
      [props.seconds, ...props.lines],
      element,
    );
    plot.current = chart;
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    const redraw = (): void => chart.redraw();
    addEventListener("themechange", redraw);
    return () => {
      removeEventListener("themechange", redraw);
      observer.disconnect();
      chart.destroy();
    };
  }, [props.members.join()]);
  useLayoutEffect(() => plot.current?.setData([props.seconds, ...props.lines]), [props.lines]);
  const row = pointed ?? props.seconds.length - 1;
  return (
    <figure class="card chart">
      <figcaption>{props.title}</figcaption>
      <div ref={frame} class="plot" aria-hidden="true" />
      <ul class="legend">
        {props.members.map((id, position) => {
          const value = props.lines[position]?.[row];
          return (
            <li aria-label={`Server ${id}`}>
              <Swatch position={position} />
              <span class="muted">{id}:</span> {value == null ? NONE : props.format(value)}
            </li>
          );
        })}
      </ul>
    </figure>
  );
}

export const Swatch = ({ position }: { position: number }): JSX.Element => (
  <span class="swatch" style={{ background: `var(${colorOf(position)})` }} />
);
