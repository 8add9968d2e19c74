// The children of a gather: sending the next round of them, and reading what has become of a round.
import { hasEnded } from "./broker.js";
import { BatonError, errorOf, GiveUp } from "./errors.js";
import type { Client, Job } from "./job.js";
import type { TaskInfo } from "./run.js";
import { type Gather, outgrown } from "./steps.js";
import type { Call } from "./task.js";
import { digestOf, fromStored, STORED_BYTES_MAX } from "./values.js";

const ROUND = 1000;
const READS_AT_ONCE = 16;
/** These two keep the failures of 10,000 children within a checkpoint. */
const REASONS_MAX = 100;
const REASON_LENGTH_MAX = 500;

type Outcome = { value?: unknown; reason?: string };

/** The children start only if this attempt ends by suspending. After an error it must fail, which discards them. */
export async function sendRound(client: Client, parent: Job, gather: Gather, calls: readonly Call[]): Promise<void> {
  if (gather.total > ROUND) {
    const digest = digestOf(calls.flatMap(({ name, input }) => [name, JSON.stringify(input)]));
    gather.digest ??= digest;
    if (gather.digest !== digest) {
      throw new GiveUp(`the list of the gather '${gather.name}' has changed since its first children ran: build it from a step`);
    }
  }
  const round = calls.slice(gather.value.length, gather.value.length + ROUND);
  const children = round.map((call) => ({ ...call, options: { ...call.options, parent, withCompletion: true, awaited: true } }));
  try {
    gather.children = (await client.send(children)).map((run) => run.id);
  } catch (error) {
    const final = error instanceof BatonError && ["invalid_argument", "too_large"].includes(error.code);
    throw final ? new GiveUp(`a child of the gather '${gather.name}' was refused: ${error.message}`) : error;
  }
}

/** Adds the children's outcomes to the gather. Returns false, and changes nothing, if a child has not ended. */
export async function readRound(client: Client, gather: Gather): Promise<boolean> {
  const { children = [] } = gather;
  const outcomes = new Map<string, Outcome>();
  let size = 0;
  for (let start = 0; start < children.length; start += READS_AT_ONCE) {
    for (const task of await Promise.all(children.slice(start, start + READS_AT_ONCE).map(client.outcome))) {
      if (!hasEnded(task)) return false;
      size += task.result?.length ?? 0;
      if (size > STORED_BYTES_MAX) throw outgrown(gather.name, size);
      outcomes.set(task.taskId, outcomeOf(task));
    }
  }
  for (const [id, { value = null, reason }] of outcomes) {
    if (reason !== undefined) {
      gather.failed ??= [];
      const kept = gather.failed.length < REASONS_MAX ? reason.slice(0, REASON_LENGTH_MAX) : "";
      gather.failed.push({ index: gather.value.length, id, reason: kept });
    }
    gather.value.push(value);
  }
  delete gather.children;
  return true;
}

function outcomeOf({ status, queue, reason = "its reason is not kept", result, resultBase64, resultError }: TaskInfo): Outcome {
  if (status === "CANCELLED") return { reason: "it was cancelled" };
  if (status === "FAILED") return { reason };
  if (resultError && !["not_found", "data_loss"].includes(resultError.code)) throw errorOf(resultError);
  if (resultError || !queue) return { reason: "its result is lost" };
  return resultBase64 === undefined ? { value: fromStored(result) } : { reason: "its result is not JSON" };
}
