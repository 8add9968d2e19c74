// An app's handlers: finds the handler for a claim, and calls it with a job, inside the hooks.
import { AsyncResource } from "node:async_hooks";
import { inspect } from "node:util";
import { Definitions } from "./definitions.js";
import { Job } from "./job.js";
import { Attempt, type Runner } from "./running/attempt.js";
import { endingOfError, endingOfResult, endingOfUnknown } from "./running/endings.js";
import { cutFingerprint } from "./running/fingerprints.js";
import { Hooks } from "./running/hooks.js";
import { ERROR_LENGTH_MAX, type Log } from "./running/log.js";
import { isPublic } from "./running/stacks.js";
import { traceRun } from "./running/tracing.js";
import { WorkerHooks } from "./running/worker-hooks.js";
import type { Schema } from "./sending/task.js";
import { ClaimLost, GiveUp, invalid, TaskFailed, TimeoutError } from "./values/errors.js";
import { warnOfLargeIntegers } from "./values/json.js";
import { type Claim, decodeEvent, describe, type Ending, type Notice } from "./values/records.js";
import { fromStored, isRecord } from "./values/values.js";
import type { Client } from "./workflows/rules.js";
import { TaskState } from "./workflows/task-state.js";

const EVENT_NAME = /^(.+)@(\d+)( deleted)?$/;
const DEFAULT_ATTEMPTS = 5;

export type Handler<Input, Result> = (input: Input, job: Job) => Result | PromiseLike<Result>;
/** A hook must call `next` once. What `next` returns is passed on, whatever the hook returns. */
export type Hook<Subject, Value> = (subject: Subject, next: () => Promise<Value>) => unknown;
/** `queueSettings` asks for what a claim does not tell. It returns nothing if the cluster does not answer. */
type AppAccess = Client & { queueSettings(queue: string): Promise<QueueSettings | undefined> };
export type QueueSettings = { maxAttempts: number; onUncertain: string };
type Definition = { name: string; queue: string; keepsResult: boolean; schema?: Schema; isWorkflow?: boolean };
type Served = Definition & { handler: Handler<never, unknown> };

export async function through<S, V>(hooks: Hook<S, V>[], subject: S, action: () => Promise<V>): Promise<V> {
  const [hook, ...inner] = hooks;
  if (!hook) return action();
  let outcome: Promise<V> | undefined;
  await hook(subject, () => {
    outcome ??= through(inner, subject, action);
    outcome.catch(() => {}); // The error is thrown below, even if the hook does not await it.
    return outcome;
  });
  if (!outcome) throw invalid("a hook has returned without calling next()");
  return outcome;
}

export class Handlers implements Runner {
  readonly hooks = new Hooks<Hook<Job, unknown>>();
  readonly workerHooks = new WorkerHooks();
  readonly lastFailureHooks = new Hooks<(job: Job, error: unknown) => unknown>();
  readonly definitions = new Definitions();
  readonly log: Log;
  readonly queues = new Set<string>();
  readonly workers = new Set<object>();
  readonly offerListeners = new Set<() => void>();
  readonly #tasks = new Map<string, Served | undefined>();
  readonly #subscribers = new Map<string, Served>();
  readonly #client: AppAccess;

  constructor(log: Log, client: AppAccess) {
    this.#client = client;
    this.log = log;
  }

  addTask(task: Definition, handler?: Served["handler"]): void {
    if (typeof task.name !== "string" || !task.name) throw invalid("a task needs a name");
    this.definitions.add(`a task named ${inspect(task.name)}`, task.queue);
    this.#tasks.set(task.name, handler && { ...task, handler });
    if (handler) this.#addQueue(task.queue);
  }

  addSubscriber(subscriber: Served): void {
    const what = `a handler of topic ${subscriber.name} for queue ${subscriber.queue}`;
    this.definitions.add(what, subscriber.queue);
    this.#subscribers.set(what, subscriber);
    this.#addQueue(subscriber.queue);
  }

  #addQueue(queue: string): void {
    const late = this.workers.size > 0 && !this.queues.has(queue);
    if (late) this.log.warn(`the running worker does not serve queue ${queue}: define its tasks before app.work()`);
    this.queues.add(queue);
    for (const listener of this.offerListeners) listener();
  }

  queueOf(name: string): string | undefined {
    return this.#tasks.get(name)?.queue;
  }

  serves(name: string): boolean {
    return this.#tasks.get(name) !== undefined;
  }

  offer(): { types: string[]; subscribed: string[] } {
    const types = [...this.#tasks.keys()].filter((name) => this.serves(name));
    return { types, subscribed: [...this.#subscribers.values()].map(({ queue }) => queue) };
  }

  async run(attempt: Attempt): Promise<Ending> {
    const { served, state, job } = this.#prepare(attempt);
    let ending: Ending;
    let error: unknown;
    try {
      ending = served ? await this.#call(served, attempt, state, job) : endingOfUnknown(attempt, this.log.warn);
    } catch (thrown) {
      error = thrown;
      try {
        ending = state.rules?.endingOf(thrown) ?? endingOfError(thrown, attempt, () => "");
      } catch (mistake) {
        ending = { op: "fail", reason: String(mistake), withheld: isPublic(mistake) ? undefined : "an error that cannot be read" };
        error = new Error(ending.reason, { cause: thrown });
      }
    }
    if (attempt.lost && attempt.stopped) {
      const { reason } = attempt.signal;
      // What the handler has thrown instead may be a fault of its `finally`.
      error = error && error !== reason ? Object.assign(new reason.constructor(reason.message), { cause: error }) : reason;
      ending = attempt.stopped;
    }
    if (ending.op === "fail" && !ending.cancelled && (attempt.stopped || !attempt.lost)) {
      await this.report(attempt, ending, error ?? new Error(ending.reason), job);
    }
    attempt.end();
    return ending;
  }

  #prepare(attempt: Attempt): { served: Served | undefined; state: TaskState; job: Job } {
    const { claim } = attempt;
    const { served, event } = this.#find(claim);
    const state = new TaskState(attempt, this.#client, served?.isWorkflow === true);
    const job = new Job(attempt, this.#client, state, event ?? fromStored(claim.payload || undefined, claim.payloadBase64) ?? {});
    return { served, state, job };
  }

  /** To the hooks, a suspension looks like a return. */
  async #call(served: Served, attempt: Attempt, state: TaskState, job: Job): Promise<Ending> {
    const { claim } = attempt;
    warnOfLargeIntegers(claim.payload, `the input of ${describe(claim)}`, this.log.warn);
    const workflow = served.isWorkflow || claim.checkpointPieces ? await state.load() : undefined;
    if (workflow) Object.assign(job, { input: workflow.restartedWith ?? job.input });
    let suspension: Ending | undefined;
    const call = async () => {
      attempt.scope = new AsyncResource("BatonHandler");
      if (!isRecord(job.input)) throw new GiveUp("the payload is not a JSON object");
      const input = served.schema ? await state.parse(served.schema, job.input) : job.input;
      const outcome = await state.run(async () => await served.handler(input as never, job));
      if ("ending" in outcome) {
        suspension = outcome.ending;
        return undefined;
      }
      if ("error" in outcome) throw outcome.error;
      if (attempt.stopped) throw attempt.signal.reason;
      return outcome.value;
    };
    const hooks = this.hooks.all;
    const hooked = hooks.length > 0 ? () => through(hooks, job, call) : call;
    const result = await attempt.enter(job, () => traceRun(claim, hooked));
    if (suspension) return suspension;
    const ending = served.keepsResult ? endingOfResult(result) : ({ op: "complete" } as const);
    return workflow ? { ...ending, news: workflow.news } : ending;
  }

  async report(attempt: Attempt, ending: Ending, error: unknown, job?: Job): Promise<void> {
    if (ending.op !== "fail") return;
    const report = () => this.#report(attempt, ending, error, job ?? this.#prepare(attempt).job);
    attempt.reported ??= attempt.scope?.runInAsyncScope(report) ?? report();
    await attempt.reported;
  }

  async #report(attempt: Attempt, ending: Ending & { op: "fail" }, error: unknown, job: Job): Promise<void> {
    const when = attempt.stopped && error instanceof TimeoutError ? " at its time limit" : "";
    const isOpen = attempt.logError(`${describe(attempt.claim)} failed${when}`, error, ending.reason);
    ending.reason = this.log.mask((!isOpen && ending.withheld) || ending.reason).slice(0, ERROR_LENGTH_MAX);
    delete ending.withheld;
    // Older managers refuse the field.
    ending.fingerprint &&= attempt.claim.attemptLimit === undefined ? undefined : cutFingerprint(this.log.mask(ending.fingerprint));
    attempt.host.decide?.(attempt, ending);
    if (this.lastFailureHooks.all.length === 0 || !(ending.dead || (await this.#isLast(attempt)))) return;
    const isHeld = ending.cutOff && (await this.#client.queueSettings(attempt.claim.queue))?.onUncertain === "hold";
    if (!isHeld) await this.#callHooks(attempt, job, error);
  }

  async reportDeath({ reason, ...task }: Notice, isWorker: boolean): Promise<void> {
    const attempt = new Attempt({ ...task, token: "", lease: 0 }, { isWorker, update() {} }, this.log);
    const { job } = this.#prepare(attempt);
    attempt.lose(new ClaimLost(`task ${task.taskId} is dead`));
    const error = new TaskFailed(task.taskId, reason);
    this.log.error(`${describe(attempt.claim)} is dead`, error, { reason, ifAsked: !isWorker });
    await this.#callHooks(attempt, job, error);
  }

  async #callHooks(attempt: Attempt, job: Job, error: unknown): Promise<void> {
    attempt.runsHooks = true;
    if (this.lastFailureHooks.all.length > 0) await job.recallRestart();
    for (const hook of this.lastFailureHooks.all) {
      try {
        await attempt.enter(job, () => hook(job, error));
      } catch (mistake) {
        attempt.logError(`a hook of onLastFailure failed for ${describe(attempt.claim)}`, mistake);
      }
    }
    attempt.runsHooks = false;
  }

  async #isLast({ claim, counts: { failures, expiries = 0 } }: Attempt): Promise<boolean> {
    const known = claim.attemptLimit ?? claim.maxAttempts ?? claim.maxTotalAttempts;
    const limit = known ?? (await this.#client.queueSettings(claim.queue))?.maxAttempts ?? DEFAULT_ATTEMPTS;
    return failures + 1 >= limit || failures + expiries + 1 >= (claim.maxTotalAttempts ?? Infinity);
  }

  #find(claim: Claim): { served?: Served; event?: object } {
    const [title = "", topic, offset] = EVENT_NAME.exec(claim.taskName ?? "") ?? [];
    // A long name of a topic is cut, so that the task's name fits into 200 bytes.
    const isTopic = (name: string) => name === topic || (Buffer.byteLength(title) > 196 && name.startsWith(`${topic}`));
    const served = [...this.#subscribers.values()].find(({ name, queue }) => queue === claim.queue && isTopic(name));
    if (!served) return { served: this.#tasks.get(claim.taskType ?? "") };
    const { taskType: subject, orderKey: entity, tombstone: deleted, payload, payloadBase64 } = claim;
    return { served, event: decodeEvent({ offset: Number(offset), subject, entity, deleted, payload, payloadBase64 }) };
  }
}
