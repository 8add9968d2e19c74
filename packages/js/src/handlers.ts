// An app's handlers: finds the one for a claim, runs it, and turns its return or its error into the claim's ending.
import { inspect, types } from "node:util";
import { ChildFailed, GiveUp, invalid, Postpone, Retry } from "./errors.js";
import { type Job, running, warn } from "./job.js";
import type { Claim, Ending } from "./keeper/messages.js";
import { hasSteps } from "./steps.js";
import { type Schema, validate } from "./task.js";
import { decodeEvent } from "./topic.js";
import { traceRun } from "./tracing.js";
import { fromStored, isRecord, seconds, toStoredJson } from "./values.js";

const DAY = 86400;
const ERROR_LENGTH_MAX = 65536;
const CAUSES_MAX = 32;
const EVENT_NAME = /^(.+)@(\d+)( deleted)?$/;

export type Handler<Input, Result> = (input: Input, job: Job) => Result | PromiseLike<Result>;
/** A hook must call `next` once. What `next` returns is passed on, whatever the hook returns. */
export type Hook<Subject, Value> = (subject: Subject, next: () => Promise<Value>) => unknown;
type Definition = { name: string; queue: string; keepsResult: boolean; schema?: Schema };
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

export class Handlers {
  readonly hooks: Hook<Job, unknown>[] = [];
  readonly queues = new Set<string>();
  /** The running workers that took `queues` as it was at their start. */
  readonly workers = new Set<object>();
  readonly #tasks = new Map<string, Served | undefined>();
  readonly #subscribers: Served[] = [];

  addTask(task: Definition, handler?: Served["handler"]): void {
    if (typeof task.name !== "string" || !task.name) throw invalid("a task needs a name");
    if (this.#tasks.has(task.name)) throw invalid(`this app already has a task named ${inspect(task.name)}`);
    this.#tasks.set(task.name, handler && { ...task, handler });
    if (handler) this.#addQueue(task.queue);
  }

  addSubscriber(subscriber: Served): void {
    if (this.#subscribers.some(({ name, queue }) => name === subscriber.name && queue === subscriber.queue)) {
      throw invalid(`topic ${subscriber.name} already has a handler for queue ${subscriber.queue}`);
    }
    this.#subscribers.push(subscriber);
    this.#addQueue(subscriber.queue);
  }

  #addQueue(queue: string): void {
    const late = this.workers.size > 0 && !this.queues.has(queue);
    if (late) warn(`the running worker does not serve queue ${queue}: define its tasks before app.work()`);
    this.queues.add(queue);
  }

  serves(name: string): boolean {
    return this.#tasks.get(name) !== undefined;
  }

  /** Never throws. To the hooks, a suspension looks like a return. */
  async run(job: Job): Promise<Ending> {
    try {
      const { served, event } = this.#find(job.claim);
      if (!served) return endingOfUnknown(job);
      let suspension: Ending | undefined;
      const call = async () => {
        let input = event ?? fromStored(job.claim.payload || undefined, job.claim.payloadBase64) ?? {};
        if (!isRecord(input)) throw new GiveUp("the payload is not a JSON object");
        if (served.schema) input = (await validate(served.schema, input, (reason) => new GiveUp(reason))) as object;
        const outcome = await outcomeOf(served.handler, input, job);
        if (job.workflow) suspension = await job.workflow.finish("error" in outcome ? outcome : undefined);
        if (suspension) return undefined;
        if ("error" in outcome) throw outcome.error;
        return outcome.value;
      };
      const hooked = this.hooks.length > 0 ? () => through(this.hooks, job, call) : call;
      const result = await running.run(job, traceRun, job.claim, hooked);
      if (suspension) return suspension;
      return served.keepsResult ? endingOfResult(result) : { op: "complete" };
    } catch (error) {
      return endingOfError(error, job);
    } finally {
      job.ended = true;
    }
  }

  #find(claim: Claim): { served?: Served; event?: object } {
    const [title = "", topic, offset] = EVENT_NAME.exec(claim.taskName ?? "") ?? [];
    // A long name of a topic is cut, so that the task's name fits into 200 bytes.
    const isTopic = (name: string) => name === topic || (Buffer.byteLength(title) > 196 && name.startsWith(`${topic}`));
    const served = this.#subscribers.find(({ name, queue }) => queue === claim.queue && isTopic(name));
    if (!served) return { served: this.#tasks.get(claim.taskType ?? "") };
    const { taskType: subject, orderKey: entity, tombstone: deleted, payload, payloadBase64 } = claim;
    return { served, event: decodeEvent({ offset: Number(offset), subject, entity, deleted, payload, payloadBase64 }) };
  }
}

function outcomeOf(handler: Served["handler"], input: unknown, job: Job): Promise<{ value: unknown } | { error: unknown }> {
  return new Promise((settle) => {
    job.abandon = () => settle({ value: undefined });
    const run = async () => {
      try {
        if (hasSteps(job.claim)) await job.asWorkflow().resume();
        settle({ value: await handler(input as never, job) });
      } catch (error) {
        settle({ error });
      }
    };
    void run();
  });
}

function endingOfResult(result: unknown): Ending {
  try {
    return { op: "complete", result: toStoredJson(result, "the result"), resultType: "application/json" };
  } catch (error) {
    throw new GiveUp((error as Error).message);
  }
}

/** Returns the member of an AggregateError that decides how the attempt ends. Any other error is returned as it is. */
function decisive(thrown: unknown): unknown {
  if (!(thrown instanceof AggregateError && thrown.errors?.length > 0)) return thrown;
  const errors = thrown.errors.map(decisive);
  return errors.find(isFinal) ?? errors.find((error) => !(error instanceof Postpone)) ?? errors[0];
}

/** Children stay failed until somebody redrives them. */
const isFinal = (error: unknown): error is Error => error instanceof GiveUp || error instanceof ChildFailed;

function endingOfError(thrown: unknown, job: Job): Ending {
  try {
    const error = decisive(thrown);
    if (error instanceof Postpone) return { op: "release", delay: Math.max(0.001, seconds(error.delay, "the delay")) };
    const delay = error instanceof Retry && error.delay !== undefined ? seconds(error.delay, "the delay") : undefined;
    const trace = stacksOf(thrown).slice(0, ERROR_LENGTH_MAX);
    job.update({ op: "log", text: `${trace}\n`, stream: "stderr" });
    const dead = isFinal(error);
    const summary = error instanceof Error || types.isNativeError(error) ? String(error) : trace;
    const reason = (job.workflow?.reasonPrefix(error) ?? "") + ((dead && error.message) || summary);
    return { op: "fail", reason: reason.slice(0, ERROR_LENGTH_MAX), delay, dead };
  } catch (mistake) {
    return { op: "fail", reason: String(mistake) };
  }
}

/** Leaves out an error's other fields, since those of an HTTP client hold the request with its secrets. */
function stacksOf(thrown: unknown): string {
  const found = new Set([thrown]);
  const stacks: string[] = [];
  for (const error of found) {
    const { stack, message, cause, errors } = Object(error);
    stacks.push([stack, message].find((text) => typeof text === "string") ?? inspect(error, { depth: -1, customInspect: false }));
    for (const inner of [cause, errors].flat()) if (inner && found.size < CAUSES_MAX) found.add(inner);
  }
  return stacks.join("\nCaused by: ");
}

/** During a deployment, a newer worker may soon know the type. */
function endingOfUnknown(job: Job): Ending {
  const { taskId, taskType = "", runAt, createdAt, delay = 0 } = job.claim;
  const dueAt = Math.max(Date.parse(runAt ?? createdAt), Date.parse(createdAt) + delay * 1000);
  const dueFor = (Date.now() - dueAt) / 1000 || 0;
  const reason = `the worker has no handler for the unknown type ${inspect(taskType)}`;
  // A workflow may have slept for most of that time.
  if (dueFor >= DAY && !hasSteps(job.claim)) return { op: "fail", reason: `${reason}, and the task has waited for a day`, dead: true };
  const pause = Math.min(Math.max(Math.round(dueFor) / 10, 1), 300);
  const warning = `${reason}, so task ${taskId} is postponed by ${pause} s`;
  warn(warning);
  job.update({ op: "log", text: `${warning}\n`, stream: "stderr" });
  return { op: "release", delay: pause };
}
