// The gathers of a workflow: the records that send a round of children, and those that say what has become of it.
import type { Attempt } from "../running/attempt.js";
import { JOURNAL_BYTES_MAX, type JournalRecord } from "../values/journal.js";
import type { GatherCall } from "./calls.js";
import { type Gather, readRound, rereadFailed, sendRound } from "./children.js";
import type { Entry } from "./history.js";
import type { Client } from "./rules.js";

function copyOf({ name, calls }: GatherCall, entry: Entry | undefined): Gather {
  const { value = [], failed, ...rest } = entry?.gather ?? { name, total: calls.length };
  return { ...rest, value: [...value], failed: failed && [...failed] };
}

/** Returns no record if there is nothing to read, or a child has not ended. */
export async function readGather(client: Client, attempt: Attempt, call: GatherCall, entry: Entry | undefined): Promise<JournalRecord[]> {
  const { name, kind } = call;
  const gather = copyOf(call, entry);
  const { value, total, failed = [] } = gather;
  const [valuesBefore, failedBefore] = [value.length, failed.length];
  let round: JournalRecord;
  if (total === 0) return [{ name, is: "done", kind, total }];
  if (gather.reread) {
    await rereadFailed(client, attempt, gather);
    round = { name, is: "round", value: [], failed: gather.failed, mended: failed.map(({ index }) => [index, value[index]]) };
  } else if (gather.children && (await readRound(client, attempt, gather, JOURNAL_BYTES_MAX))) {
    round = { name, is: "round", value: value.slice(valuesBefore), failed: gather.failed?.slice(failedBefore) };
  } else {
    return [];
  }
  if (value.length < total) return [round];
  return [
    round,
    gather.failed ? { name, is: "failed", error: `${gather.failed.length} of ${total} children failed` } : { name, is: "done" },
  ];
}

/** The children start only if the record is saved by a suspension. */
export async function sendGather(client: Client, attempt: Attempt, call: GatherCall, entry: Entry | undefined, run: number) {
  const gather = copyOf(call, entry);
  await sendRound(client, attempt, gather, call.calls, run);
  const { name, total, children, digest } = gather;
  return { name, is: "begun", kind: "gather", total, children, digest } as const;
}
