// A job: one attempt at a task, as its handler sees it.
import { AsyncLocalStorage } from "node:async_hooks";
import { format } from "node:util";
import { type BatonError, ClaimLost, errorOf, invalid, type Problem } from "./errors.js";
import type { Claim, Save, Update } from "./keeper/messages.js";
import type { Run, TaskInfo, WaitOptions } from "./run.js";
import { hasSteps } from "./steps.js";
import { type Call, mergeOptions, type SendOptions } from "./task.js";
import { checkName, type Duration, digestOf, fromStored, toStoredJson } from "./values.js";
import { EXCLUSIVE, Workflow } from "./workflow.js";

const PROGRESS_BYTES_MAX = 200;

type ResultOf<Given> = Given extends Call<infer Result> ? Result : never;
type ResultsOf<Calls> = { -readonly [I in keyof Calls]: ResultOf<Calls[I]> };

/** What a job needs of its app, to send children and to read them. */
export interface Client {
  send(calls: Call[]): Promise<Run[]>;
  outcome(id: string): Promise<TaskInfo>;
  maxTasks(queue: string): Promise<number>;
}

/** What runs jobs: a worker, or `app.testing()`. It answers each checkpoint with `job.saved()`, in their order. */
export interface JobHost extends Client {
  update(job: Job, update: Update): void;
  /** Takes in the news of lost claims without waiting for the event loop. */
  refresh?(): void;
}

export class Job {
  readonly id: string;
  /** The task's type. */
  readonly name: string;
  readonly queue: string;
  /** Counts from 1. */
  readonly attempt: number;
  readonly failures: number;
  /** The fencing token, which grows with each claim of the task. Compare tokens as BigInt. */
  readonly token: string;
  readonly headers: Readonly<Record<string, string>>;
  /** @internal */
  readonly claim: Claim;
  readonly #host: JobHost;
  readonly #saves: ((error?: BatonError) => void)[] = [];
  #checkpoint: unknown;
  #abort: AbortController | undefined;
  /** @internal */
  ended = false;
  /** @internal */
  hasOwnCheckpoint: boolean;
  /** @internal */
  workflow: Workflow | undefined;
  /** @internal Ends the attempt without waiting for its handler. */
  abandon: (() => void) | undefined;

  /** @internal */
  constructor(claim: Claim, host: JobHost) {
    this.id = claim.taskId;
    this.name = claim.taskType ?? "";
    this.queue = claim.queue;
    this.attempt = claim.attempt;
    this.failures = claim.failures;
    this.token = claim.token;
    this.headers = claim.headers ?? {};
    this.claim = claim;
    this.#host = host;
    this.hasOwnCheckpoint = Boolean(claim.checkpoint ?? claim.checkpointBase64) && !hasSteps(claim);
    this.#checkpoint = this.hasOwnCheckpoint ? fromStored(claim.checkpoint, claim.checkpointBase64) : null;
  }

  /** The time for which a schedule has made this run, or null. It is read from the run's name, NAME@TIME. */
  get scheduledFor(): Date | null {
    const time = Date.parse(/.@(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{3})?Z)$/.exec(this.claim.taskName ?? "")?.[1] ?? "");
    return Number.isNaN(time) ? null : new Date(time);
  }

  /** The value that this or an earlier attempt saved last, or null. */
  get checkpoint(): unknown {
    this.#refuseSteps();
    return this.#checkpoint;
  }

  /** True once this attempt no longer counts. It changes even inside a loop that never awaits. */
  get lost(): boolean {
    this.#host.refresh?.();
    return this.#abort?.signal.aborted ?? false;
  }

  /** Aborts when the claim is lost, with ClaimLost, or at the time limit with TimeoutError. */
  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    return this.#abort.signal;
  }

  /** Adds a line to the task's log. The values are formatted as by `console.log`. */
  log(...values: unknown[]): void {
    this.update({ op: "log", text: `${format(...values)}\n` });
  }

  /** The text is cut to 200 bytes. */
  progress(percent: number, text = ""): void {
    if (!(percent >= 0 && percent <= 100)) throw invalid(`percent must be from 0 to 100, not ${percent}`);
    const { read } = new TextEncoder().encodeInto(text, new Uint8Array(PROGRESS_BYTES_MAX));
    this.update({ op: "progress", percent: Math.round(percent), text: text.slice(0, read) || undefined });
  }

  /** Saves a checkpoint for later attempts. Returns once it is durable, or throws ClaimLost. */
  async save(value: unknown): Promise<void> {
    this.#refuseSteps();
    const checkpoint = toStoredJson(value, "the checkpoint");
    this.hasOwnCheckpoint = true;
    await this.store({ checkpoint });
    this.#checkpoint = JSON.parse(checkpoint);
  }

  /** Sends a child. With `withCompletion`, the child exists only if this attempt succeeds. */
  async spawn<Result>(call: Call<Result>, options: SendOptions = {}): Promise<Run<Result>> {
    const child = { ...call, options: mergeOptions(call.options, { ...options, parent: this }) };
    const inStep = this.workflow?.stepSuffix !== undefined;
    if (inStep && child.options.withCompletion) {
      throw invalid("a step cannot spawn withCompletion: a later failure would discard the child, and the step would stay saved");
    }
    if (!inStep) this.workflow?.checkActive();
    return (await this.#host.send([child]))[0] as Run<Result>;
  }

  /** Calls the function and saves its result as JSON, or returns the result that is saved. A step runs at least once. */
  step<Result>(name: string, action: () => Result | PromiseLike<Result>): Promise<Result> {
    return this.asWorkflow().guard((workflow) => workflow.step(name, action));
  }

  /** Gives up the slot for this long. The handler then runs again from its start, and skips the saved steps. */
  sleep(name: string, duration: Duration): Promise<void> {
    return this.asWorkflow().guard((workflow) => workflow.sleep(name, duration));
  }

  /** Gives up the slot until the task has the signal of this name. Returns its value, or null at the timeout. */
  wait<Value = unknown>(name: string, options: WaitOptions = {}): Promise<Value | null> {
    return this.asWorkflow().guard((workflow) => workflow.wait(name, options));
  }

  /** Makes a child of each call, and gives up the slot until all have ended. Returns their results in order, or throws ChildFailed. */
  gather<const Calls extends readonly Call[]>(name: string, calls: Calls): Promise<ResultsOf<Calls>> {
    return this.asWorkflow().guard((workflow) => workflow.gather(name, [...calls]));
  }

  /** An idempotency key for another service, which is the same in every attempt. Each repetition of a step has its own keys. */
  key(name: string): string {
    this.workflow?.noteKey(name, currentJob() === this);
    return digestOf([this.id, this.name, this.claim.payload ?? "", checkName(name) + (this.workflow?.stepSuffix ?? "")]);
  }

  /** @internal */
  asWorkflow(): Workflow {
    this.workflow ??= new Workflow(this, this.#host);
    return this.workflow;
  }

  /** @internal */
  warn(text: string): void {
    warn(`task ${this.id}: ${text}`);
  }

  #refuseSteps(): void {
    if (this.workflow || hasSteps(this.claim)) throw invalid(EXCLUSIVE);
  }

  /** @internal */
  async store(save: Save): Promise<void> {
    if (this.lost || this.ended) throw new ClaimLost(`this attempt at task ${this.id} has ended`);
    await new Promise<void>((resolve, reject) => {
      this.#saves.push((error) => (error ? reject(error) : resolve()));
      this.update({ op: "checkpoint", ...save });
    });
  }

  /** @internal */
  update(update: Update): void {
    if (!this.ended) this.#host.update(this, update);
  }

  /** @internal */
  saved(problem?: Problem): void {
    this.#saves.shift()?.(problem && errorOf(problem));
  }

  /** @internal */
  lose(reason: BatonError): void {
    for (const settle of this.#saves.splice(0)) settle(new ClaimLost(reason.message));
    this.#abort ??= new AbortController();
    running.run(this, () => this.#abort?.abort(reason));
  }

  /** @internal */
  get settled(): boolean {
    return this.ended && this.#saves.length === 0;
  }
}

/** @internal */
export const running = new AsyncLocalStorage<Job | undefined>();

/** The job whose handler has called this function, however indirectly. */
export const currentJob = (): Job | undefined => running.getStore();

export function warn(text: string): void {
  running.run(undefined, () => console.warn(`baton: ${text.replace(/\p{Cc}+/gu, " ")}`));
}

const copiers = new WeakSet<object>();

/** From now on, what a handler writes to the console also goes to its task's log. */
export function copyConsoleToLogs(): void {
  for (const method of ["debug", "log", "info", "warn", "error"] as const) {
    const print = console[method];
    if (copiers.has(print)) continue;
    console[method] = (...values: unknown[]) => {
      currentJob()?.log(...values);
      running.run(undefined, () => print.apply(console, values)); // A wrapper below may lead to a copier again.
    };
    copiers.add(console[method]);
  }
}
