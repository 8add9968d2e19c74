// The errors of steps: what is saved of them, how a replay throws them again, and which of them a failed attempt forgets.

import { SendManyError } from "../sending/run.js";
import * as own from "../values/errors.js";
import type { Raised, Step, Steps } from "./steps.js";

const TEXT_MAX = 500;
/** The classes that a replay restores. Each comes before its base. */
const CLASSES = Object.entries({
  TaskFailed: own.TaskFailed,
  TaskCancelled: own.TaskCancelled,
  ResultExpired: own.ResultExpired,
  OutcomeUnknown: own.OutcomeUnknown,
  TimeoutError: own.TimeoutError,
  SendManyError,
  BatonError: own.BatonError,
  Retry: own.Retry,
  Postpone: own.Postpone,
  GiveUp: own.GiveUp,
  AggregateError,
  EvalError,
  RangeError,
  ReferenceError,
  SyntaxError,
  TypeError,
  URIError,
});

export class StepErrors {
  readonly #steps: Steps;
  readonly #thrown = new Map<string, unknown>();
  readonly #gathers: string[] = [];
  readonly #recent: Step[] = [];
  /** The first version of the steps that has each error. It is 0 for a replayed one. */
  readonly #versions = new Map<string, number>();

  constructor(steps: Steps) {
    this.#steps = steps;
  }

  add(step: Step, error: unknown): void {
    const raised = describe(error);
    this.#thrown.set(step.name, error);
    this.#recent.push({ ...step, end: Date.now(), error: `${raised.name}: ${raised.message}`.slice(0, TEXT_MAX), raised });
  }

  addGather(name: string, error: unknown): void {
    this.#thrown.set(name, error);
    this.#gathers.push(name);
  }

  /** The handler has gone on, so the next save includes the errors so far. */
  keep(): void {
    for (const step of this.#recent.splice(0)) {
      this.#steps.put(step);
      this.#versions.set(step.name, this.#steps.version);
    }
  }

  replay(stepName: string, { name, message, classes, fields }: Raised): Error {
    const kind = CLASSES.find(([known]) => classes.includes(known))?.[1] ?? Error;
    const error = Object.assign(Reflect.construct(Error, [message], kind), fields, { name });
    this.#thrown.set(stepName, error);
    this.#versions.set(stepName, 0);
    return error;
  }

  /** Returns the steps whose errors have caused the handler's failure. */
  behind(failure: unknown): Set<string> {
    const ofSteps = new Set(this.#thrown.values());
    const causes = new Set([failure]);
    for (const error of causes) {
      const { cause, errors } = Object(error);
      if (!ofSteps.has(error)) for (const inner of [cause, errors].flat()) if (inner) causes.add(inner);
    }
    return new Set([...this.#thrown.keys()].filter((name) => causes.has(this.#thrown.get(name))));
  }

  /** Lets the next attempt run those steps again, or read their failed children again. Returns whether that needs a save. */
  forget(failure: unknown, savedVersion: number): boolean {
    const names = this.behind(failure);
    const gathers = this.#gathers.filter((name) => names.has(name));
    for (const name of gathers) this.#steps.amend(name, { reread: true });
    let needsSave = gathers.length > 0;
    for (const [name, version] of this.#versions) {
      if (version <= savedVersion && !names.has(name)) continue;
      if (version === 0 && this.#steps.hasUnreachedRepeat(name)) {
        const problem = `the handler once caught the error of the step '${name}' and repeated the step, but its replay does not`;
        throw new own.GiveUp(`${problem}: test the error's name or code instead of its class`);
      }
      this.#steps.amend(name, { retry: true });
      needsSave ||= version <= savedVersion;
    }
    return needsSave;
  }
}

/** Most texts are left out, since they may hold a request with its secrets. */
function describe(error: unknown): Raised {
  const { name = "Error", message = typeof error === "object" ? "" : error, code } = Object(error);
  const fields: Raised["fields"] = {};
  for (const [field, value] of Object.entries({ ...Object(error), code })) {
    if (typeof value === "boolean" || Number.isFinite(value)) fields[field] = value;
    if (typeof value === "string" && ["code", "causeCode", "delay"].includes(field)) fields[field] = value.slice(0, TEXT_MAX);
  }
  const classes = CLASSES.filter(([, kind]) => error instanceof kind).map(([known]) => known);
  return { name: String(name), message: String(message).slice(0, TEXT_MAX), classes, fields };
}
