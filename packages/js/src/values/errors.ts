// The errors that the package throws, and those that a handler throws to choose what becomes of its task.
import { shareClasses } from "./shared.js";

/** Seconds, or a text such as "250ms", "1h30m" or "2w". */
export type Duration = number | string;

/** `code` is stable. `retryable` says that the same call is safe to repeat, and may then succeed. */
export class BatonError extends Error {
  override name = "BatonError";
  constructor(
    readonly code: string,
    message: string,
    readonly retryable = false,
    /** The server's `cause`, such as "disk_full", which tells errors with the same code apart. Later releases may add values. */
    readonly causeCode?: string | undefined,
  ) {
    super(message);
  }
}

export class TaskFailed extends BatonError {
  override name = "TaskFailed";
  readonly reason: string;
  constructor(id: string, reason: string) {
    super("task_failed", `task ${id} has failed: ${reason}`);
    this.reason = reason;
  }
}

export type ChildFailure = { index: number; id: string; reason: string };

/** Children of a gather have failed. `results` has null in their places, and `reason` is that of the first. */
export class ChildFailed extends BatonError {
  override name = "ChildFailed";
  readonly reason: string;
  constructor(
    gather: string,
    readonly failures: ChildFailure[],
    readonly results: unknown[],
  ) {
    const { id, reason } = failures[0] as ChildFailure;
    super("child_failed", `${failures.length} of ${results.length} children of '${gather}' failed, first task ${id}: ${reason}`);
    this.reason = reason;
  }
}

/** What is saved of the error of a step. `fields` has its numbers and booleans, and the texts `code`, `causeCode` and `delay`. */
export type Raised = { name: string; message: string; fields: Record<string, unknown>; fingerprint?: string | undefined };

/** A step of an `app.workflow` has failed for good. It never has the original error as its cause, since a replay would not have that. */
export class StepFailed extends Error {
  override name = "StepFailed";
  /** The name of the original error's class. It is "Interrupted" if the worker has crashed in the step's last attempt. */
  readonly errorName: string;
  readonly fields: Record<string, unknown>;
  /** The same as `fields.code`. */
  readonly code: unknown;
  constructor(
    readonly step: string,
    readonly attempts: number,
    { name, message, fields }: Raised,
  ) {
    super(message);
    this.errorName = name;
    this.fields = fields;
    this.code = fields.code;
  }
}

/** No message has come before the timeout of `job.receive()`. */
export class WaitTimedOut extends Error {
  override name = "WaitTimedOut";
  constructor(readonly step: string) {
    super(`no message has come for '${step}' in time`);
  }
}

/** Somebody has called `run.requestCancel()`. The handler may clean up with further steps, and the task then ends as cancelled. */
export class CancelRequested extends Error {
  override name = "CancelRequested";
  constructor(readonly step: string) {
    super(`a cancel was requested, and has reached the workflow at '${step}'`);
  }
}

export class TaskCancelled extends BatonError {
  override name = "TaskCancelled";
  constructor(id: string) {
    super("task_cancelled", `task ${id} was cancelled`);
  }
}

export class ResultExpired extends BatonError {
  override name = "ResultExpired";
  constructor(id: string) {
    super("result_expired", `task ${id} has ended, but its result is no longer kept or was never stored`);
  }
}

export class OutcomeUnknown extends BatonError {
  override name = "OutcomeUnknown";
  constructor(what: string, reason: string, causeCode?: string) {
    super("outcome_unknown", `${what} may or may not have been stored: ${reason}`, false, causeCode);
  }
}

export class ClaimLost extends BatonError {
  override name = "ClaimLost";
  constructor(message: string, causeCode?: string) {
    super("claim_superseded", message, false, causeCode);
  }
}

export class TimeoutError extends BatonError {
  override name = "TimeoutError";
  constructor(message: string, causeCode?: string) {
    super("deadline_exceeded", message, true, causeCode);
  }
}

/** A search has ended without reading all payloads, so tasks may be missing from what it has found. */
export class PartialSearch extends BatonError {
  override name = "PartialSearch";
  constructor() {
    const advice = "search again later, or pass allowPartial: true";
    super("partial_search", `tasks may be missing, because a manager that has payloads cannot be reached: ${advice}`, true);
  }
}

/** Fails this attempt. The next one starts after `delay` instead of the task's backoff. */
export class Retry extends Error {
  override name = "Retry";
  constructor(
    readonly delay?: Duration,
    options?: { cause?: unknown },
  ) {
    super("the handler asked for another attempt", options);
  }
}

/** Runs the task again after `delay`, and counts neither a failure nor an attempt. */
export class Postpone extends Error {
  override name = "Postpone";
  constructor(
    readonly delay: Duration,
    options?: { cause?: unknown },
  ) {
    super("the handler postponed its task", options);
  }
}

/** Fails the task for good, however many attempts it has left. The message becomes its reason. */
export class GiveUp extends Error {
  override name = "GiveUp";
}

/** Leaves a handler whose workflow waits, or cannot go on. The attempt's outcome is already decided, so catching it changes nothing. */
export class Suspended extends Error {
  override name = "Suspended";
  constructor() {
    super("this attempt at the workflow is over: a catch block should throw this error again");
  }
}

shareClasses({ BatonError, TaskFailed, ChildFailed, TaskCancelled, ResultExpired, OutcomeUnknown, ClaimLost, TimeoutError });
shareClasses({ Retry, Postpone, GiveUp, Suspended, StepFailed, WaitTimedOut, CancelRequested, PartialSearch });

export const invalid = (message: string) => new BatonError("invalid_argument", message);
