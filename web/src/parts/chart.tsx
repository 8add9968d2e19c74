// Lines over the last hour or day, drawn by uPlot in the colours of the states.
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import type { Past, State } from "../api/types";
import { language, theme } from "../settings";
import { clock, compact } from "../words/format";

// The time axis is at least so many steps long, also while the center has seen fewer.
const STEPS_MIN = 12;

export interface Line {
  state: State;
  /** One for each step. */
  values: number[];
  dashed?: boolean;
}

interface ChartProps {
  label: string;
  past?: Past;
  lines: Line[];
  /** Without axes, to stand beside a number. */
  small?: boolean;
}

function options(box: HTMLElement, lines: Line[], small: boolean): uPlot.Options {
  const colour = (name: string) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
  const axis = { show: !small, stroke: colour("muted"), ticks: { show: false } };
  return {
    width: box.clientWidth,
    height: box.clientHeight,
    padding: small ? [2, 0, 2, 0] : [16, 28, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: {
        range: ({ data: [times] }) => {
          const last = times[times.length - 1] ?? Date.now() / 1000;
          const [first = last - 1, second = last] = times;
          return [Math.min(first, last - STEPS_MIN * Math.max(second - first, 10)), last];
        },
      },
      y: { range: (_plot, _min, max) => [0, small ? max * 1.1 || 1 : Math.max(4, max * 1.1)] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 100,
        grid: { show: false },
        values: (_plot, ticks) => ticks.map((tick) => clock(tick * 1000)),
      },
      { ...axis, size: 56, grid: { stroke: colour("line"), width: 1 }, values: (_plot, ticks) => ticks.map(compact) },
    ],
    series: [
      {},
      ...lines.map(({ state, dashed }) => ({
        stroke: colour(state),
        width: 1.5,
        points: { show: false },
        ...(dashed ? { dash: [6, 4] } : { fill: `${colour(state)}1a` }),
      })),
    ],
  };
}

/** The start of the first step, and the end of each. */
function timesOf({ end, step, lastStep, done: { length } }: Past): number[] {
  const now = Date.parse(end) / 1000;
  return [...Array.from({ length }, (_, index) => now - lastStep - (length - 1 - index) * step), now];
}

export function Chart({ label, past, lines, small = false }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const look = `${theme.value} ${language.value}`;

  useEffect(() => {
    const element = box.current;
    if (!element) return;
    const made = new uPlot(options(element, lines, small), undefined, element);
    const observer = new ResizeObserver(() =>
      made.setSize({ width: element.clientWidth, height: element.clientHeight }),
    );
    observer.observe(element);
    plot.current = made;
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, [look]);

  useEffect(() => {
    if (past) plot.current?.setData([timesOf(past), ...lines.map(({ values }) => [values[0], ...values])]);
  }, [past, look]);

  return <div ref={box} class={small ? "chart small" : "chart"} role="img" aria-label={label} />;
}
