// Reads the steps that the Python and JavaScript packages save. Any worker may write anything into a checkpoint.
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
  failed?: { id: string; reason: string }[];
}

const isTime = (value: unknown) => typeof value === "number" && value >= 0 && value <= TIME_MAX;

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
    failed.every((child) => typeof child?.id === "string" && /^\d*$/.test(child.id) && typeof child.reason === "string")
  );
}

/** Undefined if the checkpoint has another format. */
export function stepsIn(checkpoint: Uint8Array): SavedStep[] | undefined {
  try {
    const { batonSteps, steps } = Object(parseExactly(new TextDecoder().decode(checkpoint)));
    return batonSteps === 1 && Array.isArray(steps) && steps.every(isStep) ? steps : undefined;
  } catch {
    return undefined;
  }
}
