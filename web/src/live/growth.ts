// Rates of counters for which the center keeps no past, measured between the answers that a view has received.
import { useMemo, useRef } from "preact/hooks";
import { words } from "../words";
import { number } from "../words/format";

const WINDOW_MS = 60_000;
const SPAN_MIN_MS = 1000;

type Count = [key: string | number, count: number | undefined];

/** Takes the counts of the answer at `time`. The result gives a counter's growth per second, once that is known. */
export function useGrowth(time = 0, counts: Count[] = []): (key: Count[0]) => number | undefined {
  const samples = useRef<{ time: number; counts: Map<Count[0], Count[1]> }[]>([]);
  return useMemo(() => {
    const latest = new Map(counts);
    const earlier = samples.current.filter((sample) => time - sample.time <= WINDOW_MS);
    samples.current = [...earlier, { time, counts: latest }];
    return (key) => {
      const count = latest.get(key);
      if (count === undefined) return undefined;
      // A counter that was missing or higher has begun anew since.
      const first = earlier[earlier.findLastIndex((sample) => (sample.counts.get(key) ?? Infinity) > count) + 1];
      if (!first || time - first.time < SPAN_MIN_MS) return undefined;
      return ((count - (first.counts.get(key) ?? 0)) * 1000) / (time - first.time);
    };
  }, [time]);
}

export function rateText(perSecond?: number): string {
  if (perSecond === undefined) return "–";
  const { second, minute } = words().rates;
  return perSecond > 0 && perSecond < 0.1 ? `${number(perSecond * 60)} ${minute}` : `${number(perSecond)} ${second}`;
}
