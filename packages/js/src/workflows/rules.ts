// What the steps of an `app.workflow` and those of an `app.task` have in common: how a job calls them, and how values and errors are saved.
import type { Attempt, HandlerOutcome } from "../running/attempt.js";
import type { Run, WaitOptions } from "../sending/run.js";
import type { Call } from "../sending/task.js";
import { type Duration, GiveUp, invalid, Postpone, type Raised } from "../values/errors.js";
import { type Warn, warnOfLargeIntegers } from "../values/json.js";
import type { Ending, TaskInfo, WorkflowView } from "../values/records.js";
import { keepErrors, toJson } from "../values/values.js";
import type { Names } from "./names.js";

export const TEXT_MAX = 500;
/** Gives a task back at once, and counts no attempt. */
export const HAND_OVER: Ending = { op: "release", started: false };

/** What a job needs of its app. */
export interface Client {
  send(calls: Call[]): Promise<Run[]>;
  run(id: string): Run;
  outcome(id: string): Promise<TaskInfo>;
  maxTasks(queue: string): Promise<number>;
  workflow(id: string, token: string): Promise<WorkflowView>;
  checkpointFrom(id: string, offset: number, token?: string): Promise<Uint8Array>;
  readonly warn: Warn;
}

/** What the function of a step in an `app.workflow` gets. */
export interface Step {
  /** An idempotency key for another service. It is the same in every attempt of the step, and after a redrive. */
  readonly key: string;
  /** Counts from 1. */
  readonly attempt: number;
  /** Aborts at the step's timeout, and together with `job.signal`. */
  readonly signal: AbortSignal;
}

export interface StepOptions {
  /** How many attempts of the step may fail. The default is the task's `attempts`. */
  attempts?: number | undefined;
  /** The pause after a failure: a growing one such as "10s..1h", or a fixed one. The default is the task's `backoff`. */
  backoff?: Duration | undefined;
  /** The time limit of one attempt of the step. */
  timeout?: Duration | undefined;
}

/** An `ending` overrules whatever the handler has done. To the hooks it looks like a return. */
export type Outcome = HandlerOutcome | { ending: Ending };

/** One attempt at a handler with steps. */
export interface Rules {
  readonly names: Names;
  step(name: string, action: (step: Step) => unknown, options?: StepOptions): Promise<unknown>;
  sleep(name: string, duration: Duration): Promise<unknown>;
  wait(name: string, options: WaitOptions): Promise<unknown>;
  gather(name: string, calls: readonly Call[]): Promise<unknown>;
  spawn(child: Call): Promise<Run>;
  /** Returns the name from which `job.key()` makes a key. */
  keyName(name: string, hasContext: boolean): string;
  /** Says which operation ends the attempt after this error. */
  endingOf(error: unknown): Ending;
}

export function checkAction(name: string, action: unknown): void {
  if (typeof action !== "function") throw invalid(`the step '${name}' needs a function, such as () => pay(order)`);
}

export function checkKind(name: string, saved: string | undefined, kind: string): void {
  if (saved && saved !== kind) throw new GiveUp(`'${name}' was saved as a ${saved}, and is now a ${kind}: give it another name`);
}

export function outgrown(name: string, size: number, limit: number): GiveUp {
  return new GiveUp(
    `the step '${name}' does not fit into the checkpoint: the steps need at least ${size} bytes, and the limit is ${limit}`,
  );
}

/** Throws GiveUp if the value is not JSON. */
export function encodeResult(name: string, value: unknown): string {
  try {
    return toJson(value, `the result of the step '${name}'`, keepErrors);
  } catch (error) {
    throw new GiveUp((error as Error).message);
  }
}

/** Most texts are left out, since they may hold a request with its secrets. */
export function raisedOf(error: unknown): Raised {
  const { name = "Error", message = typeof error === "object" ? "" : error, code } = Object(error);
  const fields: Raised["fields"] = {};
  for (const [field, value] of Object.entries({ ...Object(error), code })) {
    if (typeof value === "boolean" || Number.isFinite(value)) fields[field] = value;
    if (typeof value === "string" && ["code", "causeCode", "delay"].includes(field)) fields[field] = value.slice(0, TEXT_MAX);
  }
  return { name: String(name), message: String(message).slice(0, TEXT_MAX), fields };
}

/** An error with its causes and members, the outermost first. It does not look inside the errors for which `isLeaf` is true. */
export function causesOf(failure: unknown, isLeaf = (_error: unknown) => false): unknown[] {
  const found = new Set([failure]);
  for (const error of found) {
    const { cause, errors } = Object(error);
    if (!isLeaf(error)) for (const inner of [cause, errors].flat()) if (inner) found.add(inner);
  }
  return [...found];
}

/** The value of a signal or message came as part of an answer, so its own text is gone. */
export function copyOfMail(value: unknown, what: string, warn: Warn): unknown {
  const capped = JSON.stringify(value, (_, part) => (Number.isInteger(part) ? Math.min(Math.abs(part), 2 ** 53) : part));
  warnOfLargeIntegers(capped, what, warn);
  return JSON.parse(JSON.stringify(value));
}

export function postponed(attempt: Attempt, delay: number, why: string): Postpone {
  attempt.log(`[baton: postponed, because ${why}]`);
  return new Postpone(delay);
}

export function warnOfLateStep({ claim, logging }: Attempt, step: string, wait: string, kind = "step"): void {
  const late = `the ${kind} '${step}' was reached after the task began to wait for '${wait}'`;
  logging.warn(`task ${claim.taskId}: ${late}, and cannot run until that is over`);
}
