// The input of a handler with a schema. A check that has passed once may fail in a replay, for example if it demands a time in
// the future. So an output that differs from the input is saved with the steps.
import { isDeepStrictEqual } from "node:util";
import { type Schema, validate } from "../sending/task.js";
import { GiveUp } from "../values/errors.js";
import type { Warn } from "../values/json.js";

const SAVED_LENGTH_MAX = 64 << 10;

export const checkInput = (schema: Schema, input: unknown) => validate(schema, input, (reason) => new GiveUp(reason));

/** Returns the input for a replay, whatever the schema says now. */
export async function replayInput(schema: Schema, input: unknown, saved: string | undefined, warn: Warn): Promise<unknown> {
  try {
    return await checkInput(schema, input);
  } catch (error) {
    if (!(error instanceof GiveUp)) throw error;
    if (saved !== undefined) return decodeInput(saved);
    warn(`the schema refuses the input of a task that has begun, so its replay gets the input as it was sent: ${error.message}`);
    return input;
  }
}

/** Returns nothing if the output is the input, or is large, or would not come back the same. */
export function encodeInput(input: unknown, output: unknown): string | undefined {
  if (isDeepStrictEqual(input, output)) return undefined;
  try {
    const text = JSON.stringify(output, function (this: Record<string, unknown>, field, value) {
      const original = this[field];
      return original instanceof Date ? { $date: value } : typeof original === "bigint" ? { $bigint: String(original) } : value;
    });
    return text.length <= SAVED_LENGTH_MAX && isDeepStrictEqual(decodeInput(text), output) ? text : undefined;
  } catch {
    return undefined;
  }
}

export function decodeInput(text: string): unknown {
  return JSON.parse(text, (_, value) => (value?.$date ? new Date(value.$date) : value?.$bigint ? BigInt(value.$bigint) : value));
}
