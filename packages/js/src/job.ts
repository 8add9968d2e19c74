// A job: one attempt at a task, as its handler sees it.
import { format, TextEncoder } from "node:util";
import type { Attempt } from "./running/attempt.js";
import { type Context, currentContext } from "./running/context.js";
import type { HandlerSends } from "./running/handler-sends.js";
import type { Run, WaitOptions } from "./sending/run.js";
import { type Call, mergeOptions, type SendOptions } from "./sending/task.js";
import { BatonError, type Duration, invalid } from "./values/errors.js";
import type { IfKnown, Json } from "./values/json.js";
import { checkName, digestOf } from "./values/values.js";
import type { Client, Step, StepOptions } from "./workflows/rules.js";
import type { TaskState } from "./workflows/task-state.js";
import type { WaitAnyOptions } from "./workflows/workflow.js";

const PROGRESS_BYTES_MAX = 200;

type ResultOf<Given> = Given extends Call<infer Result> ? Result : never;
type ResultsOf<Calls> = { -readonly [I in keyof Calls]: ResultOf<Calls[I]> };
type JsonResultsOf<Calls> = { -readonly [I in keyof Calls]: Json<ResultOf<Calls[I]>> };

type Action<Result> = (step: Step) => Result | PromiseLike<Result>;

/** What has ended a `job.waitAny()`. */
export type Arrival<Value = unknown> =
  { kind: "signal" | "message"; name: string; value: Value } | { kind: "timeout"; name: null; value: null };
/** The step that has won a `job.race()`, given the results of all its steps by name. */
export type Winner<Results> = { [Name in keyof Results]: { name: Name; value: Json<Results[Name]> } }[keyof Results];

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
  /** The task's input before a schema has read it, or the event of a topic. It is no copy, so it shows what the handler changes. */
  readonly input: unknown;
  readonly #attempt: Attempt;
  readonly #client: Client;
  readonly #state: TaskState;

  /** @internal */
  constructor(attempt: Attempt, client: Client, state: TaskState, input: unknown) {
    const { claim } = attempt;
    this.id = claim.taskId;
    this.name = claim.taskType ?? "";
    this.queue = claim.queue;
    this.attempt = claim.attempt;
    this.failures = claim.failures;
    this.token = claim.token;
    this.headers = claim.headers ?? {};
    this.input = input;
    this.#attempt = attempt;
    this.#client = client;
    this.#state = state;
  }

  /** @internal The sends of this attempt, and the step that the running code is in. Another copy of the package may call this. */
  currentSends(): { sends: HandlerSends; step: string | undefined } {
    return { sends: this.#attempt.sends, step: this.#state.rules?.names.current?.name };
  }

  /** @internal Takes over the last restart of a workflow whose handler this job has not run. */
  async recallRestart(): Promise<void> {
    Object.assign(this, { input: (await this.#state.readRestart()) ?? this.input });
  }

  /** @internal */
  get logging(): Context["logging"] {
    return this.#attempt.logging;
  }

  /** Identifies the task across clusters and restores, which `id` does not. It is the value to deduplicate by. */
  get uid(): string {
    const { uid } = this.#attempt.claim;
    if (uid) return uid;
    throw new BatonError("unsupported_version", "job.uid needs feature level 8: upgrade the daemons, and then raise the cluster's level");
  }

  /** The time for which a schedule has made this run, or null. It is read from the run's name, NAME@TIME. */
  get scheduledFor(): Date | null {
    const time = Date.parse(/.@(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{3})?Z)$/.exec(this.#attempt.claim.taskName ?? "")?.[1] ?? "");
    return Number.isNaN(time) ? null : new Date(time);
  }

  /** The value that this or an earlier attempt saved last, or null. */
  get checkpoint(): unknown {
    return this.#state.checkpoint;
  }

  /** True once this attempt no longer counts. It changes even inside a loop that never awaits. */
  get lost(): boolean {
    return this.#attempt.lost;
  }

  /** Aborts with TimeoutError at the time limit, and with ClaimLost when the claim is lost or the drain is over. */
  get signal(): AbortSignal {
    return this.#attempt.signal;
  }

  /** Adds a line to the task's log. The values are formatted as by `console.log`. */
  log(...values: unknown[]): void {
    this.#attempt.log(format(...values));
  }

  /** The text is cut to 200 bytes. */
  progress(percent: number, text = ""): void {
    if (!(percent >= 0 && percent <= 100)) throw invalid(`percent must be from 0 to 100, not ${percent}`);
    const masked = text && this.#attempt.logging.mask(text);
    const { read } = new TextEncoder().encodeInto(masked, new Uint8Array(PROGRESS_BYTES_MAX));
    this.#attempt.update({ op: "progress", percent: Math.round(percent), text: masked.slice(0, read) || undefined });
  }

  /** Saves a checkpoint for later attempts. Returns once it is durable, or throws ClaimLost. */
  save(value: unknown): Promise<void> {
    return this.#state.save(value);
  }

  /** Sends a child. In an `app.task`, `withCompletion` lets the child exist only if this attempt succeeds. In a workflow, it is a step. */
  spawn<Result>(call: Call<Result>, options: SendOptions = {}): Promise<Run<Result>> {
    try {
      const parent = this.token ? this : undefined; // A dead task's hook has no claim to be a parent with.
      const child = { ...call, options: mergeOptions(call.options, { ...options, parent }) };
      return (this.#state.rules?.spawn(child) ?? this.#client.send([child]).then(([run]) => run)) as Promise<Run<Result>>;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Calls the function and saves its result as JSON, or returns the result that is saved. A step runs at least once.
   * Only in an `app.workflow`, it takes options, passes its function a `Step`, and throws StepFailed after its last attempt.
   */
  step<Result>(this: Job & IfKnown<Result>, name: string, action: Action<Result>, options?: StepOptions): Promise<Json<Result>>;
  step<Result>(name: string, action: Action<Result>, options?: StepOptions): Promise<Result>;
  step(name: string, action: Action<unknown>, options?: StepOptions): Promise<unknown> {
    return this.#state.withSteps().step(name, action, options);
  }

  /** Runs the functions as parallel steps, and returns or throws the first outcome. The others finish their attempts. */
  race<Results>(actions: { [Name in keyof Results]: Action<Results[Name]> }, options?: StepOptions): Promise<Winner<Results>> {
    return this.#state.asWorkflow("job.race()").race(actions, options) as Promise<Winner<Results>>;
  }

  /** Gives up the slot for this long. The handler then runs again from its start, and skips the saved steps. */
  sleep(name: string, duration: Duration): Promise<void> {
    return this.#state.withSteps().sleep(name, duration) as Promise<void>;
  }

  /** Gives up the slot until the task has the signal of this name. Returns its value, or null at the timeout. */
  wait<Value = unknown>(name: string, options: WaitOptions = {}): Promise<Value | null> {
    return this.#state.withSteps().wait(name, options) as Promise<Value | null>;
  }

  /** Gives up the slot until there is a message of this name, and takes it. Throws WaitTimedOut at the timeout. */
  receive<Value = unknown>(name: string, options: WaitOptions = {}): Promise<Value> {
    return this.#state.asWorkflow("job.receive()").receive(name, options) as Promise<Value>;
  }

  /** Gives up the slot until the first of the signals, the messages and the timeout has come, and says which. */
  waitAny<Value = unknown>(name: string, options: WaitAnyOptions): Promise<Arrival<Value>> {
    return this.#state.asWorkflow("job.waitAny()").waitAny(name, options) as Promise<Arrival<Value>>;
  }

  /** Makes a child of each call, and gives up the slot until all have ended. Returns their results in order, or throws ChildFailed. */
  gather<const Calls extends readonly Call[]>(
    this: Job & IfKnown<ResultOf<Calls[number]>>,
    name: string,
    calls: Calls,
  ): Promise<JsonResultsOf<Calls>>;
  gather<const Calls extends readonly Call[]>(name: string, calls: Calls): Promise<ResultsOf<Calls>>;
  gather(name: string, calls: readonly Call[]): Promise<unknown> {
    return this.#state.withSteps().gather(name, calls);
  }

  /** Drops the saved steps, and runs the workflow from its start with this input. It never settles, so write `return job.restart(…)`. */
  restart(input: object = {}): Promise<never> {
    return this.#state.asWorkflow("job.restart()").restart(input);
  }

  /** Publishes a JSON value for `run.state()`, with the workflow's next save. */
  setState(value: unknown): void {
    this.#state.asWorkflow("job.setState()").setState(value);
  }

  /** An idempotency key for another service, which is the same in every attempt. Each repetition of a step has its own keys. */
  key(name: string): string {
    const unique = this.#state.rules?.keyName(name, currentJob() === this) ?? checkName(name);
    const { isWorkflow, runNumber } = this.#state;
    return digestOf(isWorkflow ? [this.uid, String(runNumber), unique] : [this.id, this.name, this.#attempt.claim.payload ?? "", unique]);
  }
}

/** The job whose handler has called this function, however indirectly. */
export function currentJob(): Job | undefined {
  return currentContext() as Job | undefined;
}
