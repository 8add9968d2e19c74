// An app's handlers: finds the handler for a claim, and calls it with a job, inside the hooks.
import { inspect } from "node:util";
import { Job } from "./job.js";
import type { Attempt, Runner } from "./running/attempt.js";
import { warn } from "./running/context.js";
import { endingOfError, endingOfResult, endingOfUnknown } from "./running/endings.js";
import { traceRun } from "./running/tracing.js";
import { type Schema, validate } from "./sending/task.js";
import { GiveUp, invalid } from "./values/errors.js";
import { type Claim, decodeEvent, type Ending, hasSteps } from "./values/records.js";
import { fromStored, isRecord } from "./values/values.js";
import type { Client } from "./workflows/children.js";
import { TaskState } from "./workflows/task-state.js";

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

export class Handlers implements Runner {
  readonly hooks: Hook<Job, unknown>[] = [];
  readonly queues = new Set<string>();
  readonly workers = new Set<object>();
  readonly #tasks = new Map<string, Served | undefined>();
  readonly #subscribers: Served[] = [];
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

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

  /** To the hooks, a suspension looks like a return. */
  async run(attempt: Attempt): Promise<Ending> {
    const { claim } = attempt;
    const state = new TaskState(attempt, this.#client);
    const job = new Job(attempt, this.#client, state);
    try {
      const { served, event } = this.#find(claim);
      if (!served) return endingOfUnknown(attempt);
      let suspension: Ending | undefined;
      const call = async () => {
        let input = event ?? fromStored(claim.payload || undefined, claim.payloadBase64) ?? {};
        if (!isRecord(input)) throw new GiveUp("the payload is not a JSON object");
        if (served.schema) input = (await validate(served.schema, input, (reason) => new GiveUp(reason))) as object;
        const outcome = await attempt.call(async () => {
          if (hasSteps(claim)) await state.asWorkflow().resume();
          return await served.handler(input as never, job);
        });
        if (state.workflow) suspension = await state.workflow.finish("error" in outcome ? outcome : undefined);
        if (suspension) return undefined;
        if ("error" in outcome) throw outcome.error;
        return outcome.value;
      };
      const hooked = this.hooks.length > 0 ? () => through(this.hooks, job, call) : call;
      const result = await attempt.enter(job, () => traceRun(claim, hooked));
      if (suspension) return suspension;
      return served.keepsResult ? endingOfResult(result) : { op: "complete" };
    } catch (error) {
      return endingOfError(error, attempt, (decisive) => state.workflow?.reasonPrefix(decisive) ?? "");
    } finally {
      attempt.end();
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
