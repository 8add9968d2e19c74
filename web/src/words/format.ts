// Numbers, sizes and times as the reader's language writes them.
import { computed } from "@preact/signals";
import { language } from "../settings";

const UNITS = {
  en: { d: "d", h: "h", min: "min", s: "s" },
  de: { d: "Tg.", h: "Std.", min: "Min.", s: "s" },
  zh: { d: "天", h: "小时", min: "分", s: "秒" },
};

const MOMENT = { dateStyle: "medium", timeStyle: "long", hourCycle: "h23" } as const;

const formats = computed(() => ({
  number: new Intl.NumberFormat(language.value, { maximumFractionDigits: 1 }),
  compact: new Intl.NumberFormat(language.value, { notation: "compact", maximumFractionDigits: 1 }),
  clock: new Intl.DateTimeFormat(language.value, { timeStyle: "medium", hourCycle: "h23" }),
  moment: new Intl.DateTimeFormat(language.value, MOMENT),
}));

/** With a decimal only below ten; a dash for what is not known. */
export const number = (value: number | undefined) =>
  value === undefined ? "–" : formats.value.number.format(value < 10 ? value : Math.round(value));

/** For where seven digits have no room: "1.2M". */
export const compact = (value: number) => (value < 1e6 ? number(value) : formats.value.compact.format(value));

export const clock = (time: string | number) => formats.value.clock.format(new Date(time));
export const moment = (time: string | number) => formats.value.moment.format(new Date(time));

/** Falls back to UTC if the browser does not know the zone. */
export function momentIn(timeZone: string, time: string): string {
  try {
    return new Date(time).toLocaleString(language.value, { ...MOMENT, timeZone });
  } catch {
    return time;
  }
}

export const timeUnits = () => UNITS[language.value];

/** The two largest units: "2 min 04 s". */
export function duration(seconds: number): string {
  const { d, h, min, s } = timeUnits();
  const pair = (count: number, per: number, large: string, small: string) =>
    `${Math.floor(count / per)} ${large} ${String(Math.floor(count % per)).padStart(2, "0")} ${small}`;
  if (seconds < 60) return `${Math.floor(seconds)} ${s}`;
  if (seconds < 3600) return pair(seconds, 60, min, s);
  if (seconds < 86_400) return pair(seconds / 60, 60, h, min);
  return pair(seconds / 3600, 24, d, h);
}

/** In the largest unit that divides it: "90 min". */
export function exactDuration(seconds: number): string {
  const { d, h, min, s } = timeUnits();
  const units: [number, string][] = [
    [86_400, d],
    [3600, h],
    [60, min],
  ];
  const [length, unit] = units.find(([length]) => seconds % length === 0) ?? [1, s];
  return `${(seconds / length).toLocaleString(language.value)} ${unit}`;
}

export const took = (seconds: number) => (seconds < 1 ? `${Math.round(seconds * 1000)} ms` : duration(seconds));

/** A percentile of waiting or running time: "8 ms", "1.4 s", or a dash if there is none. */
export function latency(seconds: number | undefined): string {
  if (seconds === undefined) return "–";
  if (seconds < 1) return took(seconds);
  const { h, min, s } = timeUnits();
  if (seconds < 60) return `${number(seconds)} ${s}`;
  return seconds < 3600 ? `${number(seconds / 60)} ${min}` : `${number(seconds / 3600)} ${h}`;
}

/** Rewrites the durations in one of the server's explanations ("for another 58m54s") in the page's form. */
export const withDurations = (sentence: string) =>
  sentence.replace(
    /(?<=\b(?:another|retried in) )(?=\d+[dhm])(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?\b/g,
    (_whole, d = 0, h = 0, m = 0, s = 0) => duration(d * 86_400 + h * 3600 + m * 60 + Number(s)),
  );

export function size(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
  return `${number(bytes / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export const counted = (count: number, one: string, many: string) => `${number(count)} ${count === 1 ? one : many}`;
