// One attempt at a handler that has steps: replays what is saved, saves what is new, and decides how the attempt ends.
//
// A wait enters the checkpoint only with the operation that suspends the task, and the cluster hands out a suspended
// task only when its wait is over. So an open wait in a claim has ended, and no clock is needed to tell.
import { AsyncLocalStorage } from "node:async_hooks";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { readRound, sendRound } from "./children.js";
import { BatonError, ChildFailed, ClaimLost, GiveUp, invalid, Postpone, Suspended } from "./errors.js";
import type { Client, Job } from "./job.js";
import type { Ending, Wait } from "./keeper/messages.js";
import type { WaitOptions } from "./run.js";
import { type Gather, type Step, Steps } from "./steps.js";
import type { Call } from "./task.js";
import { checkName, checkOptions, type Duration, seconds } from "./values.js";

export const EXCLUSIVE = "a task can use either steps, or job.save() and job.checkpoint, but not both";
const LOOK_INTERVAL_MS = 5;
const OUTAGE_PAUSE = 5;
const LATE_CALLS_MAX = 100;

/** The error that fails the attempt, or the open step and what it waits for. */
type Verdict = { error: unknown } | { step: Step; wait: Wait };

const inStep = new AsyncLocalStorage<{ workflow: Workflow; suffix: string }>();

/** @internal */
export class Workflow {
  readonly #job: Job;
  readonly #client: Client;
  readonly #steps: Steps;
  readonly #signals: Map<string | undefined, unknown>;
  #running = 0;
  #waiting: string | undefined;
  #saving: Promise<void> | undefined;
  #savedVersion = 0;
  /** The first verdict stands. */
  #verdict: Verdict | undefined;
  #finished = false;
  #lateCalls = 0;

  constructor(job: Job, client: Client) {
    this.#job = job;
    this.#client = client;
    this.#steps = new Steps(job.claim);
    this.#signals = new Map(Object.entries(job.claim.signals ?? {}));
  }

  /** Within a step's function, this is what was appended to the step's name: "", "#2" and so on. */
  get stepSuffix(): string | undefined {
    const current = inStep.getStore();
    return current?.workflow === this ? current.suffix : undefined;
  }

  /** Saves the outcome of the open wait. It comes before the handler, because any save lets the cluster forget the children. */
  async resume(): Promise<void> {
    for (const step of this.#steps.earlier.values()) {
      if ("children" in step) {
        await this.#resumeGather(step as Gather);
      } else if (step.end === undefined && step.kind !== "gather") {
        if (step.kind === "wait") step.value = structuredClone(this.#signals.get(step.signal) ?? null); // The handler may change it.
        await this.#end(step);
      }
    }
  }

  async #resumeGather(step: Gather): Promise<void> {
    try {
      if (!(await readRound(this.#client, step))) this.#stop({ step, wait: { children: true } }); // A dead child was redriven.
    } catch (error) {
      if (!(error instanceof BatonError && error.retryable)) throw error;
      this.#job.log(`[baton: postponed, because the children of '${step.name}' cannot be read: ${error.message}]`);
      throw new Postpone(OUTAGE_PAUSE);
    }
    await (step.value.length === step.total ? this.#end(step) : this.#save(step));
  }

  /** Call it after the handler. It returns the operation that suspends the task, or throws, if that overrules the handler. */
  async finish(returned: boolean): Promise<Ending | undefined> {
    if (returned && this.#waiting) this.#verdict ??= { error: new GiveUp(`the handler has returned without awaiting '${this.#waiting}'`) };
    this.#finished = true;
    await this.#awaitSteps();
    if (!this.#verdict) return undefined;
    if ("error" in this.#verdict) throw this.#verdict.error;
    this.#steps.put(this.#verdict.step);
    return { op: "release", ...this.#verdict.wait, ...this.#steps.toFields() };
  }

  checkActive(): void {
    if (this.#job.lost) this.#stop({ error: new ClaimLost("this attempt no longer holds its task") });
    if (this.#verdict || this.#finished) throw new Suspended();
  }

  /** Makes a call for the handler, and keeps two of its mistakes from harming the worker. */
  guard<T>(call: (workflow: Workflow) => Promise<unknown>): Promise<T> {
    // A loop that catches every error would spin for ever, so at last its call never returns.
    if ((this.#verdict || this.#finished) && ++this.#lateCalls > LATE_CALLS_MAX) return new Promise(() => this.#job.abandon?.());
    const outcome = call(this);
    outcome.catch(() => {}); // A rejection that nobody awaits would end the process.
    return outcome as Promise<T>;
  }

  async step(name: string, action: () => unknown): Promise<unknown> {
    if (typeof action !== "function") throw invalid(`the step '${name}' needs a function, such as () => pay(order)`);
    const step = this.#begin(name, "step");
    if (step.end !== undefined) return step.value;
    this.#running++;
    try {
      step.value = (await inStep.run({ workflow: this, suffix: step.name.slice(name.length) }, action)) ?? null;
      return (await this.#end(step)).value;
    } finally {
      this.#running--;
    }
  }

  async sleep(name: string, duration: Duration): Promise<void> {
    const delay = seconds(duration, "the duration");
    const step = this.#begin(name, "sleep");
    if (step.end === undefined) await this.#onlyWait(step, () => this.#suspend(step, {}, delay));
  }

  async wait(name: string, options: WaitOptions): Promise<unknown> {
    checkOptions(options, ["timeout"]);
    const delay = options.timeout === undefined ? undefined : seconds(options.timeout, "timeout");
    const step = this.#begin(name, "wait");
    if (step.end !== undefined) return step.value;
    return this.#onlyWait(step, async () => {
      step.signal = name;
      if (!this.#signals.has(name)) await this.#suspend(step, { signal: name }, delay);
      return (await this.#end({ ...step, value: this.#signals.get(name) })).value;
    });
  }

  async gather(name: string, calls: readonly Call[]): Promise<unknown[]> {
    const step = this.#begin(name, "gather") as Gather;
    if (step.end === undefined) {
      await this.#onlyWait(step, async () => {
        step.value ??= [];
        step.total ??= calls.length;
        if (step.total === 0) return this.#end(step);
        await sendRound(this.#client, this.#job, step, calls).catch((error) => this.#stop({ error }));
        return this.#suspend(step, { children: true });
      });
    }
    if (step.failed) throw new ChildFailed(step.name, step.failed, step.value);
    return step.value;
  }

  #begin(name: string, kind: Step["kind"]): Step {
    this.checkActive();
    try {
      if (this.#job.hasOwnCheckpoint) throw new GiveUp(EXCLUSIVE);
      if (this.stepSuffix !== undefined) {
        throw new GiveUp(`the ${kind} '${name}' is inside a step, which a replay skips: move it out of the step's function`);
      }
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
    await this.#job.store({ ...fields, step: true });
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

  async #awaitSteps(): Promise<void> {
    while (this.#running > 0 && !this.#job.lost) await sleep(LOOK_INTERVAL_MS);
  }

  #stop(verdict: Verdict): never {
    this.#verdict ??= verdict;
    throw new Suspended();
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
