// Turns what a handler returns or throws into the operation that ends its claim.
import { inspect } from "node:util";
import { ChildFailed, GiveUp, Postpone, Retry } from "../values/errors.js";
import type { Warn } from "../values/json.js";
import { type Ending, hasSteps } from "../values/records.js";
import { isError, secondsLeft, toStoredJson } from "../values/values.js";
import type { Attempt } from "./attempt.js";
import { fingerprintOf } from "./fingerprints.js";
import { isPublic, labelOf, stacksOf } from "./stacks.js";

const DAY = 86400;
/** A postponed task returns to the front of its queue. This is long enough for the worker to reach the tasks behind the refused ones. */
const MEMORY_FULL_DELAY = 60;

export function endingOfResult(result: unknown): Ending & { op: "complete" } {
  try {
    return { op: "complete", result: toStoredJson(result, "the result"), resultType: "application/json" };
  } catch (error) {
    throw new GiveUp((error as Error).message);
  }
}

/** Returns the member of an AggregateError that decides how the attempt ends. Any other error is returned as it is. */
export function decisive(thrown: unknown, attempt: Attempt): unknown {
  if (!(thrown instanceof AggregateError && thrown.errors?.length > 0)) return thrown;
  const errors = thrown.errors.map((error) => decisive(error, attempt));
  const fails = (error: unknown) => !(error instanceof Postpone || attempt.sends.postponesForMemory(error));
  return errors.find(isFinal) ?? errors.find(fails) ?? errors[0];
}

/** Children stay failed until somebody redrives them. */
const isFinal = (error: unknown): error is Error => error instanceof GiveUp || error instanceof ChildFailed;

/** `prefixOf` returns the start of the reason, which names the step that an error came from. Throws for an invalid delay. */
export function endingOfError(
  thrown: unknown,
  attempt: Attempt,
  prefixOf: (error: unknown) => string,
): Exclude<Ending, { op: "complete" }> {
  const error = decisive(thrown, attempt);
  if (error instanceof Postpone) return { op: "release", delay: Math.max(0.001, secondsLeft(error.delay, "the delay")) };
  if (attempt.sends.postponesForMemory(error)) {
    attempt.log(`[baton: postponed by ${MEMORY_FULL_DELAY} s, because a send was refused: ${(error as Error).message}]`);
    return { op: "release", delay: MEMORY_FULL_DELAY, memoryFull: true };
  }
  const delay = error instanceof Retry && error.delay !== undefined ? secondsLeft(error.delay, "the delay") : undefined;
  const dead = isFinal(error);
  const summary = isError(error) ? String(error) : stacksOf(thrown);
  const reason = prefixOf(error) + ((dead && error.message) || summary);
  const withheld = isPublic(error) ? undefined : `${prefixOf(error)}${labelOf(error)} (the message is in the application's log)`;
  return { op: "fail", reason, withheld, delay, dead, fingerprint: fingerprintOf(error) };
}

/** During a deployment, a newer worker may soon know the type. */
export function endingOfUnknown(attempt: Attempt, warn: Warn): Ending {
  const { taskId, taskType = "", runAt, createdAt, delay = 0 } = attempt.claim;
  const dueAt = Math.max(Date.parse(runAt ?? createdAt), Date.parse(createdAt) + delay * 1000);
  const dueFor = (Date.now() - dueAt) / 1000 || 0;
  const reason = `the worker has no handler for the unknown type ${inspect(taskType)}`;
  // A workflow may have slept for most of that time.
  const isWorkflow = hasSteps(attempt.claim) || attempt.claim.checkpointPieces;
  if (dueFor >= DAY && !isWorkflow) return { op: "fail", reason: `${reason}, and the task has waited for a day`, dead: true };
  const pause = Math.min(Math.max(Math.round(dueFor) / 10, 1), 300);
  const warning = `${reason}, so task ${taskId} is postponed by ${pause} s`;
  warn(warning);
  attempt.log(warning, "stderr");
  return { op: "release", delay: pause };
}
