// Fetches the calls of the tasks that are on the screen: in batches, at most two requests a second.
// They are kept in memory only, and forgotten when the user is logged out.
import { effect, type Signal, signal } from "@preact/signals";
import { useLayoutEffect, useMemo } from "preact/hooks";
import { api, noneIfRefused } from "../api/rest";
import { loggedOut, maySome } from "./caller";
import { visible } from "./clock";
import { suspended } from "./poll";

const GATHER_MS = 30;
const PAUSE_MS = 500;
const BATCH_MAX = 100;
const KEPT_MAX = 2000;
const TRIES_MAX = 3;

interface Entry {
  call: Signal<string | undefined>;
  /** How many components show it. */
  shown: number;
  triesLeft: number;
}

/** By task id. The one that was shown last is at the end. */
const entries = new Map<string, Entry>();
let busy = false;

const wanted = () => [...entries].filter(([, { shown, triesLeft }]) => shown > 0 && triesLeft > 0);

async function fetchBatch(batch: [string, Entry][]): Promise<void> {
  for (const [, entry] of batch) entry.triesLeft--;
  const calls = await api.calls(batch.map(([id]) => id)).catch(noneIfRefused);
  if (loggedOut.peek()) return;
  for (const [id, entry] of batch) {
    const found = calls.find(({ taskId }) => taskId === id);
    entry.call.value = found?.call;
    if (!found?.unread) entry.triesLeft = 0;
  }
}

async function fetchWanted(): Promise<void> {
  if (busy) return;
  busy = true;
  for (let pause = GATHER_MS; ; pause = PAUSE_MS) {
    await new Promise((resolve) => setTimeout(resolve, pause));
    const batch = visible.peek() && !suspended.peek() && maySome("look") ? wanted() : [];
    if (batch.length === 0) break;
    // Of a long list that has just been drawn, the top comes first.
    await fetchBatch(batch.slice(0, BATCH_MAX)).catch(() => {});
  }
  busy = false;
}

effect(() => {
  if (visible.value && !suspended.value && !loggedOut.value) fetchWanted();
});

effect(() => {
  if (!loggedOut.value) return;
  for (const { call } of entries.values()) call.value = undefined;
  entries.clear();
});

/** Returns a function to call when the task is no longer shown. */
function show(id: string, entry: Entry): () => void {
  entry.shown++;
  for (const [other, { shown }] of entries) {
    if (entries.size <= KEPT_MAX) break;
    if (shown === 0) entries.delete(other);
  }
  entries.set(id, entry);
  fetchWanted();
  return () => {
    entry.shown--;
  };
}

function entryOf(id: string): Entry {
  const entry = entries.get(id) ?? { call: signal(undefined), shown: 0, triesLeft: TRIES_MAX };
  entries.delete(id);
  entries.set(id, entry);
  return entry;
}

/** The task as a call, and `type(…)` until its arguments are known. An empty `type` says that the task has none. */
export function useCall(taskId: string, type?: string): string | undefined {
  const entry = useMemo(() => (type === "" ? undefined : entryOf(taskId)), [taskId, type === ""]);
  useLayoutEffect(() => entry && show(taskId, entry), [entry]);
  return entry?.call.value ?? (type ? `${type}(…)` : undefined);
}
