// Reads the state that a workflow has published, which is the last record of that kind in its saved steps.
import { BatonError } from "../values/errors.js";
import { lastState } from "../values/journal.js";
import type { WorkflowView } from "../values/records.js";

const FIRST_WINDOW_BYTES = 64 << 10;
const WINDOW_GROWTH = 16;
const TRIES_MAX = 10;

/** With `token`, these reads are answered only for the task's current claim. */
export interface WorkflowAccess {
  workflow(id: string, token?: string): Promise<WorkflowView>;
  /** The bytes from this offset of the joined pieces to the end of the piece that has it. They are empty at or past the end. */
  checkpointFrom(id: string, offset: number, token?: string): Promise<Uint8Array>;
}

/** Returns null if the workflow has published no state. */
export async function readState(broker: WorkflowAccess, id: string): Promise<unknown> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const state = await search(broker, id);
    if (state) return state.value;
  }
  throw new BatonError("unavailable", `the saved steps of task ${id} have changed during each of ${TRIES_MAX} reads`, true);
}

/** Looks in ever larger windows at the end. Returns nothing if the steps were replaced meanwhile, as by a restart. */
async function search(broker: WorkflowAccess, id: string): Promise<{ value: unknown } | undefined> {
  const end = (await broker.workflow(id)).pieces.reduce((sum, size) => sum + size, 0);
  for (let size = FIRST_WINDOW_BYTES; ; size *= WINDOW_GROWTH) {
    const start = Math.max(0, end - size);
    const parts: Uint8Array[] = [];
    for (let offset = start; offset < end;) {
      const part = await broker.checkpointFrom(id, offset);
      if (part.length === 0) return undefined;
      parts.push(part);
      offset += part.length;
    }
    try {
      const state = lastState(Buffer.concat(parts));
      if (state || start === 0) return state ?? { value: null };
    } catch (error) {
      if (error instanceof SyntaxError) return undefined;
      throw error;
    }
  }
}
