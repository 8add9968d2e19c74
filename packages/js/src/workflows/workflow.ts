// One attempt at a handler that has steps: replays what is saved, saves what is new, and decides how the attempt ends.
//
// A wait enters the checkpoint only with the operation that suspends the task, and the cluster hands out a suspended
// task only when its wait is over. So an open wait in a claim has ended, and no clock is needed to tell.
import { AsyncLocalStorage } from "node:async_hooks";
import type { Attempt } from "../running/attempt.js";
import type { WaitOptions } from "../sending/run.js";
import type { Call } from "../sending/task.js";
import { BatonError, ChildFailed, ClaimLost, type Duration, GiveUp, invalid, Suspended } from "../values/errors.js";
import { warnOfLargeIntegers } from "../values/json.js";
import type { Ending, Wait } from "../values/records.js";
import { nextTurn, sleep } from "../values/timers.js";
import { checkName, checkOptions, secondsLeft } from "../values/values.js";
import { type Client, postponed, readRound, rereadFailed, sendRound } from "./children.js";
import { StepErrors } from "./step-errors.js";
import { type Gather, type Step, Steps } from "./steps.js";
import { newSuspended } from "./suspended.js";

export const EXCLUSIVE = "a task can use either steps, or job.save() and job.checkpoint, but not both";
const NO_RACE = "a wait cannot be raced, as by Promise.race(): use job.wait() with a timeout";
const LOOK_INTERVAL_MS = 5;
const LATE_CALLS_MAX = 100;

/** The error that fails the attempt, or the open step and what it waits for. */
type Verdict = { error: unknown } | { step: Step; wait: Wait };

/** Steps that are called without an `await` between them. It is `alone` if no step was running at its start. */
type Batch = { alone: boolean };

const inStep = new AsyncLocalStorage<{ workflow: Workflow; name: string; suffix: string }>();

export class Workflow {
  readonly #attempt: Attempt;
  readonly #client: Client;
  readonly #hasOwnCheckpoint: boolean;
  readonly #steps: Steps;
  readonly #signals: Map<string | undefined, unknown>;
  readonly #errors: StepErrors;
  /** The suffix of each running step. */
  readonly #running = new Map<string, string>();
  /** The batch that has used each name last. */
  readonly #batches = new Map<string, Batch>();
  #batch: Batch | undefined;
  /** The keys that were made outside of steps since the last step of their name began. */
  readonly #outsideKeys = new Set<string>();
  #resuming = false;
  #waiting: string | undefined;
  #saving: Promise<void> | undefined;
  #savedVersion = 0;
  /** The first verdict stands. */
  #verdict: Verdict | undefined;
  #finished = false;
  #lateCalls = 0;

  constructor(attempt: Attempt, client: Client, hasOwnCheckpoint: boolean) {
    this.#attempt = attempt;
    this.#client = client;
    this.#hasOwnCheckpoint = hasOwnCheckpoint;
    this.#steps = new Steps(attempt.claim);
    this.#errors = new StepErrors(this.#steps);
    this.#signals = new Map(Object.entries(attempt.claim.signals ?? {}));
  }

  /** Within a step's function, this is what was appended to the step's name: "", "#2" and so on. */
  get stepSuffix(): string | undefined {
    const current = inStep.getStore();
    return current?.workflow === this ? current.suffix : undefined;
  }

  /** Within a step's function, this is the step's name with its suffix. */
  get stepName(): string | undefined {
    const current = inStep.getStore();
    return current?.workflow === this ? current.name : undefined;
  }

  /** Saves the outcome of the open wait. It comes before the handler, because any save lets the cluster forget the children. */
  async resume(): Promise<void> {
    this.#resuming = true;
    for (const step of this.#steps.earlier.values()) {
      if ("children" in step) {
        await this.#resumeGather(step as Gather);
      } else if (step.end === undefined && step.kind !== "gather") {
        if (step.kind === "wait") step.value = this.#signalOf(step);
        await this.#end(step);
      }
    }
    this.#resuming = false;
  }

  async #resumeGather(step: Gather): Promise<void> {
    try {
      if (!(await readRound(this.#client, step))) this.#stop({ step, wait: { children: true } }); // A dead child was redriven.
      if (step.value.length === step.total) step.end = Date.now();
      this.#steps.put(step);
    } catch (error) {
      if (error instanceof GiveUp) {
        // The results do not fit. That must not stop a handler which no longer asks for them.
        await this.#end(Object.assign(step, { children: undefined, value: undefined, failed: undefined, error: error.message }));
        return;
      }
      if (!(error instanceof BatonError && error.retryable)) throw error;
      throw postponed(this.#attempt, step, `cannot be read: ${error.message}`);
    }
    await this.#save(step);
  }

  /** Call it after the handler. It returns the operation that suspends the task, or throws, if that overrules the handler. */
  async finish(failure?: { error: unknown }): Promise<Ending | undefined> {
    if (!failure && this.#waiting) {
      this.#verdict ??= { error: new GiveUp(`the handler has returned without awaiting '${this.#waiting}'; ${NO_RACE}`) };
    }
    this.#finished = true;
    await this.#awaitSteps();
    if (!this.#verdict) {
      if (failure && this.#errors.forget(failure.error, this.#savedVersion)) await this.#attempt.store(this.#steps.toFields());
      return undefined;
    }
    if ("error" in this.#verdict) throw this.#verdict.error;
    this.#errors.keep();
    this.#steps.put(this.#verdict.step);
    return { op: "release", ...this.#verdict.wait, ...this.#steps.toFields() };
  }

  reasonPrefix(failure: unknown): string {
    const [name] = this.#errors.behind(failure);
    return name && !(failure instanceof ChildFailed) ? `step '${name}': ` : "";
  }

  checkActive(): void {
    if (this.#attempt.lost) this.#stop({ error: new ClaimLost("this attempt no longer holds its task") });
    if (this.#verdict || this.#finished) throw newSuspended();
  }

  /** Makes a call for the handler, and keeps two of its mistakes from harming the worker. */
  guard<T>(call: (workflow: Workflow) => Promise<unknown>): Promise<T> {
    // A loop that catches every error would spin for ever, so at last its call never returns.
    if ((this.#verdict || this.#finished) && ++this.#lateCalls > LATE_CALLS_MAX) return new Promise(() => this.#attempt.abandon());
    const outcome = call(this);
    outcome.catch(() => {}); // A rejection that nobody awaits would end the process.
    return outcome as Promise<T>;
  }

  async step(name: string, action: () => unknown): Promise<unknown> {
    if (typeof action !== "function") throw invalid(`the step '${name}' needs a function, such as () => pay(order)`);
    if (this.#verdict && "step" in this.#verdict) {
      const late = `the step '${name}' was reached after the task began to wait for '${this.#verdict.step.name}'`;
      this.#client.warn(`task ${this.#attempt.claim.taskId}: ${late}, and cannot run until that is over`);
    }
    const step = this.#begin(name, "step");
    const suffix = step.name.slice(name.length);
    this.#checkNumbering(name);
    if (this.#outsideKeys.delete(name) && suffix) this.#refuseKey(name);
    this.#running.set(step.name, suffix);
    try {
      // Each step returns in a turn of its own, even in a replay, so that the next steps of two branches never look like one batch.
      return await this.#runStep(step, suffix, action).finally(nextTurn);
    } catch (error) {
      // A passing shortage must not become the step's saved outcome, even if the handler catches it.
      if (!step.raised && this.#attempt.sends.postponesForMemory(error)) this.#stop({ error });
      if (!step.raised && !(error instanceof Suspended)) this.#errors.add(step, error);
      throw error;
    } finally {
      this.#running.delete(step.name);
    }
  }

  async #runStep(step: Step, suffix: string, action: () => unknown): Promise<unknown> {
    if (step.raised) throw this.#errors.replay(step.name, step.raised);
    if (step.end !== undefined) return step.value;
    step.value = (await inStep.run({ workflow: this, name: step.name, suffix }, action)) ?? null;
    const saved = await this.#end(step);
    this.#attempt.sends.forget(step.name);
    return saved.value;
  }

  #checkNumbering(name: string): void {
    if (!this.#batch) {
      this.#batch = { alone: this.#running.size === 0 };
      void Promise.resolve().then(() => {
        this.#batch = undefined;
      });
    }
    const previous = this.#batches.get(name) ?? this.#batch;
    if (previous !== this.#batch && !(previous.alone && this.#batch.alone)) {
      this.#stop({
        error: new GiveUp(`the step '${name}' is repeated in parallel branches, so a replay could swap results: put an id into the name`),
      });
    }
    this.#batches.set(name, this.#batch);
  }

  noteKey(name: string, hasContext: boolean): void {
    if (this.stepSuffix !== undefined) return;
    this.#outsideKeys.add(name);
    if (!hasContext && [...this.#running.values()].some(Boolean)) this.#refuseKey(name);
  }

  #refuseKey(name: string): never {
    this.#stop({
      error: new GiveUp(`job.key('${name}') cannot tell the rounds of a repeated step apart: call it directly in the step's function`),
    });
  }

  async sleep(name: string, duration: Duration): Promise<void> {
    const delay = secondsLeft(duration, "the duration");
    const step = this.#begin(name, "sleep");
    if (step.end === undefined) await this.#onlyWait(step, () => this.#suspend(step, {}, delay));
  }

  async wait(name: string, options: WaitOptions): Promise<unknown> {
    checkOptions(options, ["timeout"]);
    const delay = options.timeout === undefined ? undefined : secondsLeft(options.timeout, "timeout");
    const step = this.#begin(name, "wait");
    if (step.end !== undefined) return step.value;
    return this.#onlyWait(step, async () => {
      step.signal = name;
      if (!this.#signals.has(name)) await this.#suspend(step, { signal: name }, delay);
      return (await this.#end({ ...step, value: this.#signalOf(step) })).value;
    });
  }

  /** Returns a copy, since the handler may change it. The value came as part of the claim, so its own text is gone. */
  #signalOf({ signal }: Step): unknown {
    const value = this.#signals.get(signal) ?? null;
    const capped = JSON.stringify(value, (_, part) => (Number.isInteger(part) ? Math.min(Math.abs(part), 2 ** 53) : part));
    warnOfLargeIntegers(capped, `the signal '${signal}' of task ${this.#attempt.claim.taskId}`, this.#client.warn);
    return JSON.parse(JSON.stringify(value));
  }

  async gather(name: string, calls: readonly Call[]): Promise<unknown[]> {
    const step = this.#begin(name, "gather") as Gather;
    if (step.end === undefined) {
      await this.#onlyWait(step, async () => {
        step.value ??= [];
        step.total ??= calls.length;
        if (step.total === 0) return this.#end(step);
        await sendRound(this.#client, this.#attempt, step, calls).catch((error) => this.#stop({ error }));
        return this.#suspend(step, { children: true });
      });
    }
    if (step.reread) await this.#reread(step).catch((error) => this.#stop({ error }));
    if (step.error) this.#stop({ error: new GiveUp(step.error) });
    if (!step.failed) return step.value;
    const error = new ChildFailed(step.name, step.failed, step.value);
    this.#errors.addGather(step.name, error);
    throw error;
  }

  async #reread(gather: Gather): Promise<void> {
    const failedBefore = gather.failed?.length;
    await rereadFailed(this.#client, this.#attempt, gather);
    // A save resets the count of failures, so it needs progress.
    if (gather.failed?.length === failedBefore) this.#steps.put(gather);
    else await this.#end(gather);
  }

  #begin(name: string, kind: Step["kind"]): Step {
    this.checkActive();
    try {
      if (this.#hasOwnCheckpoint) throw new GiveUp(EXCLUSIVE);
      if (this.stepSuffix !== undefined) {
        throw new GiveUp(`the ${kind} '${name}' is inside a step, which a replay skips: move it out of the step's function`);
      }
      this.#errors.keep();
      return this.#steps.begin(checkName(name), kind);
    } catch (error) {
      this.#stop({ error });
    }
  }

  #end(step: Step): Promise<Step> {
    step.end = Date.now();
    return this.#save(step);
  }

  /** One save is under way at a time. The steps that end meanwhile share the next one. */
  async #save(step: Step): Promise<Step> {
    try {
      const stored = this.#steps.put(step);
      const needed = this.#steps.version;
      while (this.#savedVersion < needed) {
        this.#saving ??= this.#saveAll();
        await this.#saving;
      }
      return stored;
    } catch (error) {
      const tooLarge = error instanceof BatonError && error.code === "too_large";
      this.#stop({ error: tooLarge ? new GiveUp(`the step '${step.name}' cannot be saved: ${error.message}`) : error });
    }
  }

  async #saveAll(): Promise<void> {
    const fields = this.#steps.toFields();
    // A step resets the count of failures. One whose name differs in each attempt must not do so for ever.
    await this.#attempt.store({ ...fields, step: this.#resuming || this.#steps.hasAdvanced() });
    this.#savedVersion = fields.sequence;
    this.#saving = undefined;
  }

  async #suspend(step: Step, wait: Wait, delay?: number): Promise<never> {
    await nextTurn(); // The steps that are started together with this wait run first.
    await this.#awaitSteps();
    if (delay !== undefined) {
      wait.delay = Math.max(delay, 0.001);
      step.until = Date.now() + Math.round(delay * 1000);
    }
    this.checkActive();
    this.#stop({ step, wait });
  }

  /** After a stop, the `finally` of each step still runs under the claim. */
  async #awaitSteps(): Promise<void> {
    while (this.#running.size > 0 && this.#attempt.holdsClaim) await sleep(LOOK_INTERVAL_MS);
  }

  #stop(verdict: Verdict): never {
    this.#verdict ??= verdict;
    throw newSuspended();
  }

  async #onlyWait<T>({ name }: Step, action: () => Promise<T>): Promise<T> {
    if (this.#waiting) {
      this.#stop({ error: new GiveUp(`a task cannot wait for '${this.#waiting}' and '${name}' at once: put one after the other`) });
    }
    this.#waiting = name;
    try {
      return await action();
    } finally {
      this.#waiting = undefined;
    }
  }
}
