// Lines over the last minutes, drawn by uPlot in the colours of the states.
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import type { State } from "../api/types";
import type { Sample } from "../live/samples";
import { language, theme } from "../settings";
import { clock, number } from "../words/format";

const SECONDS_MIN = 20;

interface Line {
  state: State;
  /** One for each sample. */
  values: (number | undefined)[];
  dashed?: boolean;
}

interface ChartProps {
  label: string;
  samples: Sample<unknown>[];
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
          return [Math.min(times[0] ?? last, last - SECONDS_MIN), last];
        },
      },
      y: { range: (_plot, _min, max) => [0, Math.max(4, max * 1.1)] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 100,
        grid: { show: false },
        values: (_plot, ticks) => ticks.map((tick) => clock(tick * 1000)),
      },
      { ...axis, size: 64, grid: { stroke: colour("line"), width: 1 }, values: (_plot, ticks) => ticks.map(number) },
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

export function Chart({ label, samples, lines, small = false }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>();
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
    plot.current?.setData([samples.map((sample) => sample.seconds), ...lines.map((line) => line.values)]);
  }, [samples, look]);

  return <div ref={box} class={small ? "chart small" : "chart"} role="img" aria-label={label} />;
}
