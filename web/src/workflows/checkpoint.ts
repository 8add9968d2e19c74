// Reads the steps that an `app.task` saves as one checkpoint. Any worker may write anything into a checkpoint.
import { parseExactly } from "../parts/json.ts";

// The latest time that a Date can hold.
const TIME_MAX = 8.64e15;

/** Times are milliseconds since 1970, by the worker's clock. */
export interface SavedStep {
  name: string;
  kind: string;
  at: number;
  /** Missing while it waits. */
  end?: number;
  value?: unknown;
  /** It stands in place of a value. */
  error?: string;
  /** The number of a gather's children, and those that have failed. */
  total?: number;
  failed?: FailedChild[];
  // Only the journal of an `app.workflow` has the fields below.
  status?: "running" | "waiting" | "retrying" | "redriven" | "done" | "failed" | "cancelled" | "abandoned";
  attempts?: number;
  /** Of the last attempt that has failed, unless that failure is final. */
  lastError?: string;
  /** The end of its wait or backoff. */
  until?: number;
  /** The names that it waits for. */
  signals?: string[];
  messages?: string[];
  /** What has ended the wait. */
  from?: { kind: string; name?: string };
}

interface FailedChild {
  id: string;
  reason: string;
}

export const isTime = (value: unknown): value is number => typeof value === "number" && value >= 0 && value <= TIME_MAX;

export function isFailedChild(child: unknown): child is FailedChild {
  const { id, reason } = Object(child);
  return typeof id === "string" && /^\d*$/.test(id) && typeof reason === "string";
}

function isStep(step: unknown): step is SavedStep {
  const { name, kind, at, end = at, total = 0, failed = [], error = "" } = Object(step);
  return (
    typeof name === "string" &&
    typeof kind === "string" &&
    typeof error === "string" &&
    isTime(at) &&
    isTime(end) &&
    typeof total === "number" &&
    Array.isArray(failed) &&
    failed.every(isFailedChild)
  );
}

/** Undefined if the checkpoint has another format. */
export function stepsIn(checkpoint: Uint8Array): SavedStep[] | undefined {
  try {
    const { batonSteps, steps } = Object(parseExactly(new TextDecoder().decode(checkpoint)));
    if (batonSteps !== 1 || !Array.isArray(steps) || !steps.every(isStep)) return undefined;
    // Only the fields that were checked.
    return steps.map(({ name, kind, at, end, value, error, total, failed }) => {
      return { name, kind, at, end, value, error, total, failed };
    });
  } catch {
    return undefined;
  }
}
