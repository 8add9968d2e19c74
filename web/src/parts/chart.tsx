// Lines over the last hour or day, in the colours of the states. uPlot draws all but the bars for tables.
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import type { Past, State, TypeFigures } from "../api/types";
import { language, theme } from "../settings";
import { clock, compact, latency } from "../words/format";
import { Mark } from "./state";

// The time axis is at least so many steps long, also while the center has seen fewer.
const STEPS_MIN = 12;

export interface Line {
  state: State;
  /** One for each step. Null leaves a gap. */
  values: (number | null)[];
  dashed?: boolean;
}

type Steps = Pick<Past, "end" | "step" | "lastStep">;

interface ChartProps {
  label: string;
  past?: Steps;
  lines: Line[];
  /** Without axes, to stand beside a number. */
  small?: boolean;
  /** The values are durations. */
  seconds?: boolean;
}

function options(box: HTMLElement, lines: Line[], small: boolean, seconds: boolean): uPlot.Options {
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
      y: { range: (_plot, _min, max) => [0, small ? max * 1.1 || 1 : Math.max(seconds ? 0.005 : 4, max * 1.1)] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 100,
        grid: { show: false },
        values: (_plot, ticks) => ticks.map((tick) => clock(tick * 1000)),
      },
      {
        ...axis,
        size: seconds ? 80 : 56,
        grid: { stroke: colour("line"), width: 1 },
        values: (_plot, ticks) => ticks.map(seconds ? latency : compact),
      },
    ],
    series: [
      {},
      ...lines.map(({ state, dashed }) => ({
        stroke: colour(state),
        width: 1.5,
        // A value between two gaps has no line.
        points: { show: seconds, size: 3 },
        ...(dashed ? { dash: [6, 4] } : { fill: `${colour(state)}1a` }),
      })),
    ],
  };
}

/** The start of the first step, and the end of each. */
function timesOf({ end, step, lastStep }: Steps, length: number): number[] {
  const now = Date.parse(end) / 1000;
  return [...Array.from({ length }, (_, index) => now - lastStep - (length - 1 - index) * step), now];
}

export function Chart({ label, past, lines, small = false, seconds = false }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const look = `${theme.value} ${language.value}`;

  useEffect(() => {
    const element = box.current;
    if (!element) return;
    const made = new uPlot(options(element, lines, small, seconds), undefined, element);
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
    if (past)
      plot.current?.setData([
        timesOf(past, lines[0]?.values.length ?? 0),
        ...lines.map(({ values }) => [values[0], ...values]),
      ]);
  }, [past, look]);

  return <div ref={box} class={small ? "chart small" : "chart"} role="img" aria-label={label} />;
}

interface PanelProps extends Pick<ChartProps, "past" | "seconds"> {
  title: string;
  lines: (Line & { name: string; now: string })[];
}

/** A chart with its legend. */
export function ChartPanel({ title, past, lines, seconds }: PanelProps) {
  return (
    <div class="panel">
      <p class="legend">
        {lines.map(({ state, name, now, dashed }) => (
          <span key={name}>
            {seconds ? <span class={dashed ? "stroke dashed" : "stroke"} data-state={state} /> : <Mark state={state} />}{" "}
            {name} <strong>{now}</strong>
          </span>
        ))}
      </p>
      <Chart label={title} past={past} lines={lines} seconds={seconds} />
      <small>{title}</small>
    </div>
  );
}

/** The attempts of each step, with the failed ones on top. A table has hundreds of these, so they are plain SVG. */
export function Bars({ steps }: { steps: TypeFigures[] }) {
  const width = Math.max(STEPS_MIN, steps.length);
  const height = Math.max(1, ...steps.map(({ done, failed }) => done + failed));
  const bars = (from: (step: TypeFigures) => number, counter: "done" | "failed") =>
    steps
      .map(
        (step, index) =>
          `M${width - steps.length + index} ${height - from(step)}v${-step[counter]}h1v${step[counter]}z`,
      )
      .join("");
  return (
    <svg class="bars" viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" aria-hidden="true">
      <path data-state="done" d={bars(() => 0, "done")} />
      <path data-state="dead" d={bars(({ done }) => done, "failed")} />
    </svg>
  );
}
