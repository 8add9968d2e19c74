// Turns the counts of GET /past into rates. A rate takes the window and the unit in which it says something.
import type { Past } from "../api/types.ts";

export const UNIT_SECONDS = { second: 1, minute: 60, hour: 3600 };
export type Unit = keyof typeof UNIT_SECONDS;
export type Counter = "created" | "done" | "failed";

// Below these, the figure would jump with every task, so the next larger unit is taken.
const PER_SECOND_MIN = 5;
const PER_MINUTE_MIN = 3;
// No rate is taken over less.
const SECONDS_MIN = 10;

export const sum = <T>(items: T[], value: (item: T) => number) => items.reduce((total, item) => total + value(item), 0);

/** The seconds that the last `steps` cover. */
const span = (past: Past, steps: number) => (steps - 1) * past.step + past.lastStep;

/** The count of the last `seconds`, in whole steps. A window that the center has not seen in full is not scaled up. */
function within(past: Past, counter: Counter, seconds: number): number {
  const steps = past[counter].slice(-Math.ceil(seconds / past.step) - 1);
  return (sum(steps, (count) => count) * seconds) / Math.max(seconds, span(past, steps.length));
}

/** The center has seen less than the unit's window. */
export const isYounger = (past: Past, unit: Unit) =>
  past.done.length * past.step < Math.max(UNIT_SECONDS[unit], 2 * past.step);

/** Takes the past of the last hour. */
export function rate(past: Past, counter: Counter): { count: number; unit: Unit } {
  const second = within(past, counter, past.step) / past.step;
  if (second >= PER_SECOND_MIN) return { count: Math.round(second), unit: "second" };
  const minute = Math.round(within(past, counter, UNIT_SECONDS.minute));
  const hour = Math.round(within(past, counter, UNIT_SECONDS.hour));
  // A busy hour must not hide that the work has stopped.
  const byMinute = minute >= PER_MINUTE_MIN || hour >= PER_MINUTE_MIN * 60 || isYounger(past, "minute");
  return byMinute ? { count: minute, unit: "minute" } : { count: hour, unit: "hour" };
}

/** The seconds for which nothing was counted, at least. Undefined if nothing ever was. */
export function quietFor(past: Past, counter: Counter): number | undefined {
  const last = past[counter].findLastIndex((count) => count > 0);
  if (last < 0) return undefined;
  return Math.max(0, span(past, past[counter].length - 1 - last));
}

/** Each step's count per second. The last step may be very short, so it is joined with the one before it. */
export const perSecond = (past: Past, counter: Counter) =>
  past[counter].map((count, index, all) =>
    index < all.length - 1
      ? count / past.step
      : (count + (all[index - 1] ?? 0)) / Math.max(SECONDS_MIN, span(past, Math.min(2, all.length))),
  );

export const unitFor = (perSecondMax: number): Unit => (perSecondMax >= PER_SECOND_MIN ? "second" : "minute");
