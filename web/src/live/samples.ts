// Keeps the last minutes of a polled response and derives rates from its counters.
import { useMemo, useRef } from "preact/hooks";
import type { Answer } from "./poll";

const WINDOW_SECONDS = 120;
const RATE_SECONDS = 4;

export interface Sample<T> {
  seconds: number;
  data: T;
}

export function withSample<T>(samples: Sample<T>[], { data, time, error }: Answer<T>): Sample<T>[] {
  if (!data || !time || error) return samples;
  const seconds = time / 1000;
  return [
    ...samples.filter((old) => old.seconds < seconds && old.seconds > seconds - WINDOW_SECONDS),
    { seconds, data },
  ];
}

export function useSamples<T>(answer: Answer<T>): Sample<T>[] {
  const samples = useRef<Sample<T>[]>([]);
  samples.current = useMemo(() => withSample(samples.current, answer), [answer]);
  return samples.current;
}

type Counter<T> = (data: T) => number | undefined;

/** How much the counter grew per second just before a sample; undefined when that cannot be told. */
export function rate<T>(samples: Sample<T>[], counter: Counter<T>, last = samples.at(-1)): number | undefined {
  if (!last) return undefined;
  const first = samples.findLast((sample) => sample.seconds <= last.seconds - RATE_SECONDS) ?? samples[0];
  if (!first || first === last) return undefined;
  const [from, to] = [counter(first.data), counter(last.data)];
  return from === undefined || to === undefined || to < from ? undefined : (to - from) / (last.seconds - first.seconds);
}

export const rates = <T>(samples: Sample<T>[], counter: Counter<T>) =>
  samples.map((sample) => rate(samples, counter, sample));

export const sum = <T>(items: T[], value: (item: T) => number) => items.reduce((total, item) => total + value(item), 0);
