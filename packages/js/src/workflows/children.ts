// The children of a gather: sending the next round of them, and reading what has become of a round.
import type { Attempt } from "../running/attempt.js";
import { type Call, overLimitFor } from "../sending/task.js";
import { BatonError, type ChildFailure, GiveUp, OutcomeUnknown, type Postpone } from "../values/errors.js";
import { type Warn, warnOfLargeIntegers } from "../values/json.js";
import { errorOf } from "../values/problems.js";
import { hasEnded, type TaskInfo } from "../values/records.js";
import { digestOf, fromStored } from "../values/values.js";
import { type Client, outgrown, postponed } from "./rules.js";

const PAUSE = 5;
const ROUND = 1000;
/** It fits beside 1,000 spawned children, so asking for their number is not worth a request. */
const SMALL_ROUND = 24;
const UNFINISHED_CHILDREN_MAX = 1024;
const READS_AT_ONCE = 16;
/** These two keep the failures of 10,000 children within a checkpoint. */
const REASONS_MAX = 100;
const REASON_LENGTH_MAX = 500;

/** `value` has the results so far, and `children` the ids of the round that is running. */
export interface Gather {
  name: string;
  value: unknown[];
  total: number;
  reread?: boolean;
  digest?: string;
  children?: string[];
  failed?: ChildFailure[];
}

type Outcome = { value?: unknown; reason?: string };

const delayed = (parent: Attempt, { name }: Gather, why: string): Postpone => postponed(parent, PAUSE, `the children of '${name}' ${why}`);

/** The codes do not tell a full disk from a missing right, or an outage from a queue that may never have room. */
function isOutage(error: BatonError): boolean {
  const isTransient = error.retryable || error instanceof OutcomeUnknown;
  return error.causeCode === "disk_full" || (isTransient && error.causeCode !== "queue_has_limit");
}

/** The children start only if this attempt ends by suspending. After an error it must fail or be postponed, which discards them. */
export async function sendRound(client: Client, parent: Attempt, gather: Gather, calls: readonly Call[], run = 0): Promise<void> {
  const round = calls.slice(gather.value.length, gather.value.length + ROUND);
  round.splice(await roomFor(client, parent, round));
  if (gather.digest || round.length < gather.total) {
    const digest = digestOf(calls.flatMap(({ name, input }) => [name, JSON.stringify(input)]));
    gather.digest ??= digest;
    if (gather.digest !== digest) {
      throw new GiveUp(`the list of the gather '${gather.name}' has changed since its first children ran: build it from a step`);
    }
  }
  const asChild = { parent: { id: parent.claim.taskId, token: parent.claim.token }, withCompletion: true, awaited: true };
  // After a restore, a child may be sent again under another id. Its uid stays the same, unless the list now has other work there.
  const ofRun = run > 0 ? [String(run)] : [];
  const uidOf = ({ name, input }: Call, index: number) =>
    parent.claim.uid && {
      uid: digestOf([parent.claim.uid, ...ofRun, gather.name, `${gather.value.length + index}`, name, JSON.stringify(input)]),
    };
  const children = round.map((call, index) => ({
    ...call,
    options: { ...call.options, ...asChild, ...overLimitFor(parent.claim, call.options), ...uidOf(call, index) },
  }));
  try {
    gather.children = (await client.send(children)).map((run) => run.id);
  } catch (error) {
    if (parent.sends.postponesForMemory(error)) throw error;
    if (error instanceof BatonError && isOutage(error)) throw delayed(parent, gather, `cannot be sent: ${error.message}`);
    const final = error instanceof BatonError && ["invalid_argument", "too_large"].includes(error.code);
    throw final ? new GiveUp(`a child of the gather '${gather.name}' was refused: ${error.message}`) : error;
  }
}

/** No child starts before its whole round is stored. If a limit cannot be read, the send reports it. */
async function roomFor(client: Client, parent: Attempt, calls: Call[]): Promise<number> {
  const task = calls.length > SMALL_ROUND ? await client.outcome(parent.claim.taskId).catch(() => undefined) : undefined;
  let room = Math.min(calls.length, UNFINISHED_CHILDREN_MAX - Number(task?.childrenOpen ?? 0));
  for (const queue of new Set(calls.map(({ options }) => options.queue ?? "default"))) {
    const limit = room > 1 && (await client.maxTasks(queue).catch(() => 0));
    if (limit) room = Math.min(room, Math.max(Math.floor(limit / 2), 1)); // The other half is for the parent and for other senders.
  }
  return room;
}

/** Adds the children's outcomes to the gather. Returns false, and changes nothing, if a child has not ended. */
export async function readRound(client: Client, parent: Attempt, gather: Gather, bytesMax: number): Promise<boolean> {
  const { children = [] } = gather;
  const outcomes = new Map<string, Outcome>();
  let size = 0;
  try {
    for (let start = 0; start < children.length; start += READS_AT_ONCE) {
      for (const task of await Promise.all(children.slice(start, start + READS_AT_ONCE).map(client.outcome))) {
        if (!hasEnded(task)) return false;
        size += task.result?.length ?? 0;
        if (size > bytesMax) throw outgrown(gather.name, size, bytesMax);
        outcomes.set(task.taskId, outcomeOf(task, client.warn));
      }
    }
  } catch (error) {
    throw error instanceof BatonError && error.retryable ? delayed(parent, gather, `cannot be read: ${error.message}`) : error;
  }
  for (const [id, { value = null, reason }] of outcomes) {
    if (reason !== undefined) addFailure(gather, gather.value.length, id, reason);
    gather.value.push(value);
  }
  delete gather.children;
  return true;
}

/** Takes in the results of failed children that have been redriven since. */
export async function rereadFailed(client: Client, parent: Attempt, gather: Gather): Promise<void> {
  const { failed = [] } = gather;
  delete gather.failed;
  delete gather.reread;
  for (const { index, id } of failed) {
    const task = await client.outcome(id);
    if (!hasEnded(task)) throw delayed(parent, gather, "are running again");
    const { value = null, reason } = outcomeOf(task, client.warn);
    gather.value[index] = value;
    if (reason !== undefined) addFailure(gather, index, id, reason);
  }
}

function addFailure(gather: Gather, index: number, id: string, reason: string): void {
  gather.failed ??= [];
  gather.failed.push({ index, id, reason: gather.failed.length < REASONS_MAX ? reason.slice(0, REASON_LENGTH_MAX) : "" });
}

function outcomeOf(task: TaskInfo, warn: Warn): Outcome {
  const { status, queue, reason = "its reason is not kept", result, resultBase64, resultError } = task;
  warnOfLargeIntegers(result, `the result of task ${task.taskId}`, warn);
  if (status === "CANCELLED") return { reason: "it was cancelled" };
  if (status === "FAILED") return { reason };
  if (resultError && !["not_found", "data_loss"].includes(resultError.code)) throw errorOf(resultError);
  if (resultError || !queue) return { reason: "its result is lost" };
  return resultBase64 === undefined ? { value: fromStored(result) } : { reason: "its result is not JSON" };
}
