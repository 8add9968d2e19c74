// One attempt at an `app.task` that has steps, by the rules of 0.4.0: replays what is saved, saves what is new, and decides how it ends.
//
// A wait enters the checkpoint only with the operation that suspends the task, and the cluster hands out a suspended
// task only when its wait is over. So an open wait in a claim has ended, and no clock is needed to tell.
import type { Attempt } from "../../running/attempt.js";
import { endingOfError } from "../../running/endings.js";
import type { Run, WaitOptions } from "../../sending/run.js";
import type { Call } from "../../sending/task.js";
import { BatonError, ChildFailed, ClaimLost, type Duration, GiveUp, invalid, Postpone, Suspended } from "../../values/errors.js";
import { describe, type Ending, type Wait } from "../../values/records.js";
import { nextTurn, sleep } from "../../values/timers.js";
import { checkOptions, isRecord, STORED_BYTES_MAX, secondsLeft } from "../../values/values.js";
import { readRound, rereadFailed, sendRound } from "../children.js";
import { Names } from "../names.js";
import { type Step as Argument, type Client, checkAction, copyOfMail, type Rules, warnOfLateStep } from "../rules.js";
import { tolerated } from "../unhandled.js";
import { StepErrors } from "./step-errors.js";
import { type Gather, type Step, Steps } from "./steps.js";

export const EXCLUSIVE = "a task can use either steps, or job.save() and job.checkpoint, but not both";
const NO_RACE = "a wait cannot be raced, as by Promise.race(): use job.wait() with a timeout";
const LOOK_INTERVAL_MS = 5;
const LATE_CALLS_MAX = 100;

/** The error that fails the attempt, or the open step and what it waits for. */
type Verdict = { error: unknown } | { step: Step; wait: Wait };

export const onlyInWorkflow = (what: string) =>
  new GiveUp(`${what} needs a workflow: define the task with app.workflow() instead of app.task()`);

export class TaskSteps implements Rules {
  readonly names = new Names(() => this.#running > 0);
  readonly #attempt: Attempt;
  readonly #client: Client;
  readonly #hasOwnCheckpoint: boolean;
  readonly #steps: Steps;
  readonly #signals: Map<string | undefined, unknown>;
  readonly #errors: StepErrors;
  #running = 0;
  #resuming = false;
  #waiting: string | undefined;
  #saving: Promise<void> | undefined;
  #savedVersion = 0;
  /** The first verdict stands. */
  #verdict: Verdict | undefined;
  #finished = false;
  #lateCalls = 0;

  constructor(attempt: Attempt, client: Client, hasOwnCheckpoint: boolean, input: string | undefined) {
    this.#attempt = attempt;
    this.#client = client;
    this.#hasOwnCheckpoint = hasOwnCheckpoint;
    this.#steps = new Steps(attempt.claim, this.names, input);
    this.#errors = new StepErrors(this.#steps);
    this.#signals = new Map(Object.entries(attempt.claim.signals ?? {}));
  }

  /** The output of the handler's schema, as the first attempt has saved it. */
  get savedInput(): string | undefined {
    return this.#steps.input;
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
      if (!(await readRound(this.#client, this.#attempt, step, STORED_BYTES_MAX))) this.#stop({ step, wait: { children: true } }); // A dead child was redriven.
      if (step.value.length === step.total) step.end = Date.now();
      this.#steps.put(step);
    } catch (error) {
      if (!(error instanceof GiveUp)) throw error;
      // The results do not fit. That must not stop a handler which no longer asks for them.
      await this.#end(Object.assign(step, { children: undefined, value: undefined, failed: undefined, error: error.message }));
      return;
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
    this.#logErrors(this.#verdict && "error" in this.#verdict ? this.#verdict.error : failure?.error);
    if (!this.#verdict) {
      if (failure && this.#errors.forget(failure.error, this.#savedVersion)) await this.#attempt.store(this.#steps.toFields());
      return undefined;
    }
    if ("error" in this.#verdict) throw this.#verdict.error;
    this.#errors.keep();
    this.#steps.put(this.#verdict.step);
    return { op: "release", ...this.#verdict.wait, ...this.#steps.toFields() };
  }

  /** The handler's own failure is logged with its causes. */
  #logErrors(failure: unknown): void {
    for (const [name, error] of this.#attempt.lost ? [] : this.#errors.besides(failure)) {
      if (!(error instanceof Postpone)) this.#attempt.logError(`the step '${name}' of ${describe(this.#attempt.claim)} failed`, error);
    }
  }

  endingOf(thrown: unknown): Ending {
    return endingOfError(thrown, this.#attempt, (failure) => {
      const [name] = this.#errors.behind(failure);
      return name && !(failure instanceof ChildFailed) ? `step '${name}': ` : "";
    });
  }

  #checkActive(): void {
    if (this.#attempt.lost) this.#stop({ error: new ClaimLost("this attempt no longer holds its task") });
    if (this.#verdict || this.#finished) throw tolerated(new Suspended());
  }

  /** Makes a call for the handler, and keeps three of its mistakes from harming the worker. */
  #guard<T>(call: () => Promise<T>): Promise<T> {
    // A loop that catches every error would spin for ever, so at last its call never returns.
    if ((this.#verdict || this.#finished) && ++this.#lateCalls > LATE_CALLS_MAX) return new Promise(() => this.#attempt.abandon());
    const isInStep = this.names.current !== undefined;
    const outcome = call().catch((error) => {
      // Once the handler has ended, nobody awaits its other branches. Their rejection would end Bun, and fail a test of Jest.
      if (error instanceof Suspended && this.#finished && !isInStep && !this.#attempt.runsHooks) return new Promise<never>(() => {});
      throw error;
    });
    outcome.catch(() => {}); // A rejection that nobody awaits would end the process.
    return outcome;
  }

  step(name: string, action: (step: Argument) => unknown, options?: object): Promise<unknown> {
    return this.#guard(() => this.#step(name, action as () => unknown, options));
  }

  sleep(name: string, duration: Duration): Promise<void> {
    return this.#guard(() => this.#sleep(name, duration));
  }

  wait(name: string, options: WaitOptions): Promise<unknown> {
    return this.#guard(() => this.#wait(name, options));
  }

  gather(name: string, calls: readonly Call[]): Promise<unknown[]> {
    return this.#guard(() => this.#gather(name, [...calls]));
  }

  async spawn(child: Call): Promise<Run> {
    if (!this.names.current) await this.#guard(async () => this.#checkActive());
    else if (child.options.withCompletion) {
      throw invalid("a step cannot spawn withCompletion: a later failure would discard the child, and the step would stay saved");
    }
    return (await this.#client.send([child]))[0] as Run;
  }

  keyName(name: string, hasContext: boolean): string {
    try {
      return this.names.keyName(name, hasContext, ({ message }) => this.#client.warn(`${describe(this.#attempt.claim)}: ${message}`));
    } catch (error) {
      if (error instanceof GiveUp) this.#stop({ error });
      throw error;
    }
  }

  async #step(name: string, action: () => unknown, options: unknown): Promise<unknown> {
    checkAction(name, action);
    if (isRecord(options)) this.#stop({ error: onlyInWorkflow(`an option of the step '${name}'`) });
    if (this.#verdict && "step" in this.#verdict) warnOfLateStep(this.#attempt, name, this.#verdict.step.name);
    const step = this.#begin(name, "step");
    this.#running++;
    try {
      // Each step returns in a turn of its own, even in a replay, so that the next steps of two branches never look like one batch.
      return await this.#runStep(step, name, action).finally(nextTurn);
    } catch (error) {
      if (!step.raised && action.length > 0 && error instanceof TypeError) {
        this.#client.warn(`the function of the step '${name}' takes an argument, which only a step in an app.workflow gets`);
      }
      // A passing shortage must not become the step's saved outcome, even if the handler catches it.
      if (!step.raised && this.#attempt.sends.postponesForMemory(error)) this.#stop({ error });
      if (!step.raised && !(error instanceof Suspended)) this.#errors.add(step, error);
      throw error;
    } finally {
      this.#running--;
    }
  }

  async #runStep(step: Step, base: string, action: () => unknown): Promise<unknown> {
    if (step.raised) throw this.#errors.replay(step.name, step.raised);
    if (step.end !== undefined) return step.value;
    step.value = (await this.names.run(base, step.name, action)) ?? null;
    const saved = await this.#end(step);
    this.#attempt.sends.forget(step.name);
    return saved.value;
  }

  async #sleep(name: string, duration: Duration): Promise<void> {
    const delay = secondsLeft(duration, "the duration");
    const step = this.#begin(name, "sleep");
    if (step.end === undefined) await this.#onlyWait(step, () => this.#suspend(step, {}, delay));
  }

  async #wait(name: string, options: WaitOptions): Promise<unknown> {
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

  #signalOf({ signal }: Step): unknown {
    return copyOfMail(this.#signals.get(signal) ?? null, `the signal '${signal}' of task ${this.#attempt.claim.taskId}`, this.#client.warn);
  }

  async #gather(name: string, calls: readonly Call[]): Promise<unknown[]> {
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
    this.#checkActive();
    try {
      if (this.#hasOwnCheckpoint) throw new GiveUp(EXCLUSIVE);
      this.#errors.keep();
      return this.#steps.begin(name, kind);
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
    this.#checkActive();
    this.#stop({ step, wait });
  }

  /** After a stop, the `finally` of each step still runs under the claim. */
  async #awaitSteps(): Promise<void> {
    while (this.#running > 0 && this.#attempt.holdsClaim) await sleep(LOOK_INTERVAL_MS);
  }

  #stop(verdict: Verdict): never {
    this.#verdict ??= verdict;
    throw tolerated(new Suspended());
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
