// The errors of steps in an `app.task`: what is saved of them, how a replay throws them again, and which of them a failed attempt forgets.

import { fingerprintOf, withFingerprint } from "../../running/fingerprints.js";
import { SendManyError } from "../../sending/run.js";
import * as own from "../../values/errors.js";
import { causesOf, raisedOf, TEXT_MAX } from "../rules.js";
import type { Raised, Step, Steps } from "./steps.js";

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
    const classes = CLASSES.filter(([, kind]) => error instanceof kind).map(([known]) => known);
    const raised = { ...raisedOf(error), classes, fingerprint: fingerprintOf(error) };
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

  replay(stepName: string, { name, message, classes, fields, fingerprint }: Raised): Error {
    const kind = CLASSES.find(([known]) => classes.includes(known))?.[1] ?? Error;
    const error = Object.assign(Reflect.construct(Error, [message], kind), fields, { name });
    this.#thrown.set(stepName, error);
    this.#versions.set(stepName, 0);
    return withFingerprint(error, fingerprint);
  }

  /** Returns the steps whose errors have caused the handler's failure. */
  behind(failure: unknown): Set<string> {
    const ofSteps = new Set(this.#thrown.values());
    const causes = new Set(causesOf(failure, (error) => ofSteps.has(error)));
    return new Set([...this.#thrown.keys()].filter((name) => causes.has(this.#thrown.get(name))));
  }

  /** Returns the errors that this attempt's functions have thrown, and that are not part of the handler's failure. */
  besides(failure: unknown): [step: string, error: unknown][] {
    const names = this.behind(failure);
    return [...this.#thrown].filter(([name]) => !names.has(name) && this.#versions.get(name) !== 0 && !this.#gathers.includes(name));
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
