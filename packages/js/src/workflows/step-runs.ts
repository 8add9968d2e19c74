// Runs the functions of a workflow's steps, enforces their timeouts, and turns what they return or throw into records.
import type { Attempt } from "../running/attempt.js";
import { decisive, endingOfError } from "../running/endings.js";
import { withFingerprint } from "../running/fingerprints.js";
import { classNameOf, labelOf } from "../running/stacks.js";
import { GiveUp, type Raised, TimeoutError } from "../values/errors.js";
import type { JournalRecord } from "../values/journal.js";
import { describe, type Ending } from "../values/records.js";
import { clearTimeout, setTimeout } from "../values/timers.js";
import type { StepCall } from "./calls.js";
import type { Inbox } from "./inbox.js";
import type { Names } from "./names.js";
import { encodeResult, raisedOf, TEXT_MAX } from "./rules.js";

const DEFAULT_GRACE = 5;
const TIMER_MS_MAX = 2 ** 31 - 1;

/**
 * An attempt of a step that has ended and is not saved yet. With `verdict`, the task's attempt cannot go on.
 * `stepFailure` is the reason of a failure that only the save can tell to the cluster's figures.
 */
export type Ended = { record: JournalRecord; clock: number; stepFailure?: string; verdict?: { error: unknown } | { ending: Ending } };
type Running = { abort: AbortController; isOverdue?: boolean };

class Interrupted extends Error {
  override name = "Interrupted";
}

export class StepRuns {
  /** In the order in which they have ended. */
  readonly ended: Ended[] = [];
  readonly #running = new Map<string, Running>();
  readonly #attempt: Attempt;
  readonly #names: Names;
  readonly #inbox: Inbox;
  readonly #wake: () => void;
  #overdue = 0;

  constructor(attempt: Attempt, names: Names, inbox: Inbox, wake: () => void) {
    this.#attempt = attempt;
    this.#names = names;
    this.#inbox = inbox;
    this.#wake = wake;
    attempt.signal.addEventListener("abort", () => {
      for (const { abort } of this.#running.values()) abort.abort(attempt.signal.reason);
      wake();
    });
  }

  get isIdle(): boolean {
    return this.#running.size === 0 && this.ended.length === 0;
  }

  /** A function has reached its timeout, and has not ended yet. */
  get hasOverdue(): boolean {
    return this.#overdue > 0;
  }

  runs(name: string): boolean {
    return this.#running.has(name);
  }

  start(call: StepCall, attempt: number, key: string): void {
    const { base, name, timeout, action } = call;
    const run: Running = { abort: new AbortController() };
    const after = (seconds: number, then: () => void) => setTimeout(then, Math.min(1000 * seconds, TIMER_MS_MAX));
    let timer: NodeJS.Timeout | undefined;
    const end = (ended: () => Omit<Ended, "clock">) => {
      if (this.#running.get(name) !== run) return;
      clearTimeout(timer);
      this.#running.delete(name);
      if (run.isOverdue) this.#overdue--;
      if (!this.#attempt.lost) this.ended.push({ ...ended(), clock: this.#inbox.clock });
      this.#wake();
    };
    const timedOut = (isCutOff: boolean) => ({
      ...this.#failure(call, attempt, run.abort.signal.reason),
      ...(isCutOff && { verdict: { ending: { op: "release", cutOff: true } as const } }),
    });
    const giveUp = () => {
      this.#attempt.logging.warn(`the step '${name}' of task ${this.#attempt.claim.taskId} ignores its timeout, so the attempt is cut off`);
      return timedOut(true);
    };
    if (timeout !== undefined) {
      timer = after(timeout, () => {
        run.isOverdue = true;
        this.#overdue++;
        timer = after(this.#attempt.host.grace ?? DEFAULT_GRACE, () => end(giveUp));
        run.abort.abort(new TimeoutError(`timeout after ${timeout} s`));
      });
    }
    this.#running.set(name, run);
    const holds = this.#inbox.view.onUncertain === "hold";
    call.caller
      .runInAsyncScope(() => this.#names.run(base, name, () => action({ key, attempt, signal: run.abort.signal })))
      .then(
        (value) => end(() => (run.isOverdue ? timedOut(holds) : this.#success(name, value))),
        (error) => end(() => (run.isOverdue ? timedOut(holds) : this.#failure(call, attempt, error))),
      );
  }

  /** An earlier claim has begun this attempt, and has not saved its end. */
  interrupted(call: StepCall, attempt: number): void {
    const error = withFingerprint(new Interrupted("its worker has crashed, was stopped, or has lost the task"), undefined);
    const { record, stepFailure } = this.#failure({ ...call, backoffMin: 0 }, attempt, error);
    const isCounted = this.#attempt.claim.failures > 0; // The task's own timeout has ended the attempt.
    this.ended.push({ record, stepFailure: isCounted ? undefined : stepFailure, clock: this.#inbox.clock });
  }

  #success(name: string, value: unknown): Omit<Ended, "clock"> {
    try {
      return { record: { name, is: "done", value: JSON.parse(encodeResult(name, value)) } };
    } catch (error) {
      return { record: uncounted(name, error), verdict: { error } };
    }
  }

  #failure(call: StepCall, attempt: number, thrown: unknown): Omit<Ended, "clock"> {
    const { name, attempts, backoffMin, backoffMax } = call;
    const { ending, raised } = this.#read(thrown);
    const pause = (seconds: number) => (seconds > 0 ? timeAfter(this.#inbox.clock, seconds) : {});
    if (ending.op === "release") return { record: { name, is: "retry", error: "postponed", counts: false, ...pause(ending.delay ?? 0) } };
    const text = `the step '${name}' of ${describe(this.#attempt.claim)} failed in attempt ${attempt} of ${attempts}`;
    const isOpen = this.#attempt.logError(text, thrown, ending.reason);
    const error = this.#attempt.logging.mask((!isOpen && ending.withheld) || ending.reason).slice(0, TEXT_MAX);
    if (ending.dead || attempt >= attempts)
      return { record: { name, is: "failed", error, raised: { ...raised, fingerprint: ending.fingerprint } } };
    const delay = ending.delay ?? Math.min(backoffMin * 2 ** (attempt - 1), backoffMax);
    return { record: { name, is: "retry", error, ...pause(delay) }, stepFailure: error };
  }

  /** An error means for a step what it would mean for a task. */
  #read(thrown: unknown): { ending: Exclude<Ending, { op: "complete" }>; raised: Raised } {
    try {
      const error = decisive(thrown, this.#attempt);
      const cause = error instanceof GiveUp ? error : thrown;
      return { ending: endingOfError(thrown, this.#attempt, () => ""), raised: { ...raisedOf(cause), name: classNameOf(cause) } };
    } catch (mistake) {
      return { ending: { op: "fail", reason: String(mistake), withheld: labelOf(mistake) }, raised: raisedOf(mistake) };
    }
  }
}

/** Closes an attempt whose result cannot be saved, so that a redrive does not take it for a crash. */
export const uncounted = (name: string | undefined, error: unknown): JournalRecord => ({
  name,
  is: "retry",
  error: String(error),
  counts: false,
});

export const timeAfter = (clock: number, seconds: number) => ({
  due: Math.ceil(clock + 1000 * seconds),
  until: Date.now() + Math.round(1000 * seconds),
});
