import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { time, UNKNOWN } from "../lib/format";
import { timeTicks } from "../lib/ticks";
import { watchTheme } from "./theme";

const HEIGHT = 140;
const MIN_SPAN_S = 30;
const MAX_SPAN_MS = 60 * 60_000;
const POWERS_OF_TWO = Array.from({ length: 50 }, (_, power) => 2 ** power);

export interface Sample {
  atMs: number;
  /** One for each series. Null leaves a gap. */
  values: (number | null)[];
}

/** Adds a sample, and drops those that are too old for a plot. */
export function withSample<T extends { atMs: number }>(samples: T[], sample: T): T[] {
  return [...samples.filter(({ atMs }) => atMs > sample.atMs - MAX_SPAN_MS && atMs < sample.atMs), sample];
}

/** The points that the nodes have kept, followed by the samples that the page has taken. `convert` must not change. */
export function useHistory<Point extends { age_ms: number }, T extends { atMs: number }>(
  points: Point[] | undefined,
  convert: (point: Point, atMs: number) => T,
  live: T[],
): T[] {
  const past = useMemo(() => {
    const now = Date.now();
    return points?.map((point) => convert(point, now - point.age_ms)) ?? [];
  }, [points, convert]);
  const from = Date.now() - MAX_SPAN_MS;
  const until = live[0]?.atMs ?? Infinity;
  return [...past.filter(({ atMs }) => atMs > from && atMs < until), ...live];
}

interface PlotProps {
  /** The series' names. They, and `format`, must not change. */
  series: string[];
  format: (value: number) => string;
  /** Puts the grid lines at round numbers of KiB, MiB and so on. */
  binary?: boolean;
  samples: Sample[];
}

/** A sample between two gaps makes no line, so it gets a dot. */
function lonePoints(plot: uPlot, series: number): number[] {
  const values = Array.from<number | null | undefined>(plot.data[series] ?? []);
  const has = (i: number): boolean => typeof values[i] === "number";
  return [...values.keys()].filter((i) => has(i) && !has(i - 1) && !has(i + 1));
}

/** For a single sample, uPlot proposes a range that ends far in the future. */
function timeRange(plot: uPlot, min: number, max: number): [number, number] {
  const times = plot.data.at(0) ?? [];
  const end = times[times.length - 1] ?? max;
  return [Math.min(min, end - MIN_SPAN_S), end];
}

// A canvas cannot use CSS variables, so the colours are read from the elements that have them.
function options(
  figure: HTMLElement,
  { series, format, binary }: PlotProps,
  point: (index: number | null) => void,
): uPlot.Options {
  const style = (selector: string): CSSStyleDeclaration => getComputedStyle(figure.querySelector(selector) ?? figure);
  const axis: uPlot.Axis = {
    stroke: () => style(".canvas").color,
    font: `11px ${getComputedStyle(figure).fontFamily}`,
    ticks: { show: false },
  };
  return {
    width: figure.clientWidth,
    height: HEIGHT,
    padding: [14, 24, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
    scales: {
      x: { range: timeRange },
      y: { range: (_, _min, max) => [0, max > 0 ? max * 1.1 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 26,
        splits: (plot, _, from, to) => timeTicks(from, to, plot.bbox.width / devicePixelRatio),
        grid: { show: false },
        values: (_, at) => at.map((s) => time(s * 1000).slice(11, at.some((tick) => tick % 60) ? 19 : 16)),
      },
      {
        ...axis,
        size: 68,
        ...(binary && { size: 80, incrs: POWERS_OF_TWO }),
        space: 30,
        grid: { stroke: () => style(".canvas").borderTopColor, width: 1 },
        values: (_, at) => at.map(format),
      },
    ],
    series: [
      {},
      ...series.map((_, i) => ({
        stroke: () => style(`.series-${i}`).color,
        width: 2,
        points: { show: false, size: 5, filter: lonePoints },
      })),
    ],
    hooks: { setCursor: [(plot) => point(plot.cursor.idx ?? null)] },
  };
}

/** Lines over time. The legend has the latest values, or those under the pointer. */
export function Plot(props: PlotProps): VNode {
  const { series, format, samples } = props;
  const figure = useRef<HTMLElement>(null);
  const canvas = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const firstProps = useRef(props);
  const [pointed, setPointed] = useState<number | null>(null);

  useLayoutEffect(() => {
    if (!figure.current || !canvas.current) return undefined;
    const element = canvas.current;
    const made = new uPlot(options(figure.current, firstProps.current, setPointed), [], element);
    plot.current = made;
    const resizes = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: HEIGHT }));
    resizes.observe(element);
    const stopWatching = watchTheme(() => made.redraw());
    return () => {
      stopWatching();
      resizes.disconnect();
      made.destroy();
    };
  }, []);

  useEffect(() => {
    const lines = firstProps.current.series.map((_, i) => samples.map(({ values }) => values[i] ?? null));
    plot.current?.setData([samples.map(({ atMs }) => atMs / 1000), ...lines]);
  }, [samples]);

  const shown = samples.at(pointed ?? -1);
  return (
    <figure class="plot" ref={figure}>
      <figcaption>
        {series.map((name, i) => {
          const value = shown?.values[i] ?? null;
          return (
            <span key={name}>
              <i class={`series-${i}`} /> {name} <b>{value === null ? UNKNOWN : format(value)}</b>
            </span>
          );
        })}
      </figcaption>
      <div class="canvas" ref={canvas} aria-hidden="true" />
      {samples.length === 0 && <span class="collecting muted">Collecting…</span>}
    </figure>
  );
}
