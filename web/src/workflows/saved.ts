// Keeps a task's saved steps fresh, in either of their two formats.
import { useRef } from "preact/hooks";
import { contentUrl, readContent } from "../api/rest";
import type { Task } from "../api/types";
import { type Answer, usePoll } from "../live/poll";
import { type SavedStep, stepsIn } from "./checkpoint";
import { type Bytes, Journal } from "./journal";

export interface Saved {
  /** Joined, they are the checkpoint. */
  parts: Bytes[];
  /** Missing if the checkpoint has another format. */
  steps?: SavedStep[];
  restarts?: number;
  state?: { value: unknown };
}

/** A restart may leave the size and the token as they were, but then not the state. */
const versionOf = (task?: Task) =>
  task?.hasSteps && `${task.checkpointBytes} ${task.token} ${task.checkpointPieces && task.state}`;

async function readWhole({ taskId }: Task): Promise<Saved | null> {
  const bytes = await readContent(contentUrl(taskId, "checkpoint"));
  return bytes && { parts: [bytes], steps: stepsIn(bytes) };
}

/** Returns a function that reads only what is new since its last call. */
function journalReader() {
  let journal = new Journal();
  return async ({ taskId, checkpointBytes = 0 }: Task): Promise<Saved | null> => {
    const read = async (offset: number) =>
      (await readContent(contentUrl(taskId, "checkpoint", { offset }))) ?? new Uint8Array();
    journal = await (journal.foreign ? new Journal() : journal).readOn(read, checkpointBytes);
    const { parts, foreign, steps, restarts, state } = journal;
    if (!parts[0]?.length) return null;
    return foreign ? { parts } : { parts, steps, restarts, state };
  };
}

/** A checkpoint may have many megabytes, so it is read only when the task has changed. The data is null if it is not kept. */
export function useSaved(task?: Task): Answer<Saved | null | undefined> {
  const latest = useRef(task);
  latest.current = task;
  // Only the first `load` is ever called, so these two last as long as the component.
  const readJournal = journalReader();
  let last: { version?: unknown; saved?: Saved | null } = {};
  async function load() {
    const wanted = latest.current;
    const version = versionOf(wanted);
    if (wanted?.hasSteps && version !== last.version)
      last = { version, saved: await (wanted.checkpointPieces ? readJournal(wanted) : readWhole(wanted)) };
    return last.saved;
  }
  return usePoll(load, { every: Infinity }, versionOf(task));
}
