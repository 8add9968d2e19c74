// An app: the tasks that a program knows, and its way to a cluster.

import { type Handler, Handlers, type Hook, type QueueSettings, through } from "./handlers.js";
import { currentJob, type Job } from "./job.js";
import { Hooks } from "./running/hooks.js";
import { Log, type LogOptions } from "./running/log.js";
import { MemoryBroker, type Testing } from "./running/memory.js";
import { traceSend } from "./running/tracing.js";
import { Worker, type WorkOptions } from "./running/worker.js";
import { type Broker, RestBroker } from "./sending/broker.js";
import { byKey } from "./sending/by-key.js";
import { Run, runInOutbox, SendManyError } from "./sending/run.js";
import { type ScheduleChange, Schedules } from "./sending/schedules.js";
import { Search, type SearchOptions } from "./sending/search.js";
import {
  type Call,
  encode,
  mergeOptions,
  type Outgoing,
  type Schema,
  type SendOptions,
  type Task,
  type TaskOptions,
  validate,
} from "./sending/task.js";
import { forOutbox, transactionOf } from "./sending/transaction.js";
import { Topic } from "./topic.js";
import { CLOSED } from "./transport/cluster.js";
import { type AppOptions as ConnectOptions, settingsOf } from "./transport/settings.js";
import { BatonError, invalid, OutcomeUnknown } from "./values/errors.js";
import { errorOf } from "./values/problems.js";
import type { NewTask } from "./values/records.js";
import { checkOptions, segment } from "./values/values.js";

export interface AppOptions extends ConnectOptions, LogOptions {}

type NoInput = Record<string, never>;
type WithSchema<Input, Output> = TaskOptions & { input: Schema<Input, Output> };
type RunsOf<Calls> = { -readonly [I in keyof Calls]: Calls[I] extends Call<infer Result> ? Run<Result> : never };
type AnyHandler = Handler<never, unknown>;
type Definition = [name: string | AnyHandler, options?: TaskOptions | AnyHandler, handler?: AnyHandler];

export class App {
  readonly name: string | undefined;
  readonly #rest: RestBroker;
  readonly #schedules: Schedules;
  readonly #sendHooks = new Hooks<Hook<readonly Outgoing[], Run[]>>();
  readonly #sends = new Set<Promise<unknown>>();
  readonly #workers: Worker[] = [];
  readonly #handlers: Handlers;
  #broker: Broker;
  #closed = false;

  /** Opens nothing: connections are made when they are needed. */
  constructor(options: AppOptions = {}) {
    const log = new Log(options);
    this.#broker = this.#rest = new RestBroker(settingsOf(options), log.warn);
    this.#handlers = new Handlers(log, {
      send: (calls) => this.#send(calls, false),
      outcome: (id) => this.#broker.info(id, 0),
      run: (id) => this.run(id),
      workflow: (id, token) => this.#broker.workflow(id, token),
      checkpointFrom: (id, offset, token) => this.#broker.checkpointFrom(id, offset, token),
      maxTasks: (queue) => this.#broker.maxTasks(queue),
      queueSettings: (queue) => this.#queueSettings(queue).catch(() => undefined),
      warn: log.warn,
    });
    this.name = options.name;
    this.#schedules = new Schedules(options.name);
  }

  /** Defines a task with input I and result R. A schema in `input` checks I, and turns it into the handler's O. */
  task<I extends object, O, R>(name: string, options: WithSchema<I, O>, handler: Handler<O, R>): Task<I, R>;
  task<I extends object = NoInput, R = unknown>(name: string, options: TaskOptions, handler: Handler<I, R>): Task<I, R>;
  task<I extends object = NoInput, R = unknown>(name: string, handler: Handler<I, R>): Task<I, R>;
  /** Defines a task with its function's name. A minifier may change that name. */
  task<I extends object = NoInput, R = unknown>(handler: Handler<I, R>): Task<I, R>;
  task(...definition: Definition): unknown {
    return this.#defineServed(false, ...definition);
  }

  /** Defines a task whose steps have their own attempts, and which can receive messages, be cancelled gently, and restart. */
  workflow<I extends object, O, R>(name: string, options: WithSchema<I, O>, handler: Handler<O, R>): Task<I, R>;
  workflow<I extends object = NoInput, R = unknown>(name: string, options: TaskOptions, handler: Handler<I, R>): Task<I, R>;
  workflow<I extends object = NoInput, R = unknown>(name: string, handler: Handler<I, R>): Task<I, R>;
  /** Defines a workflow with its function's name. A minifier may change that name. */
  workflow<I extends object = NoInput, R = unknown>(handler: Handler<I, R>): Task<I, R>;
  workflow(...definition: Definition): unknown {
    return this.#defineServed(true, ...definition);
  }

  /** Declares a task that another program runs. */
  declare<I extends object = object, R = unknown>(name: string, options?: Partial<WithSchema<I, unknown>>): Task<I, R> {
    return this.#define(name, options ?? {}) as Task<I, R>;
  }

  /** Sends any number of calls of any tasks in their order. Throws SendManyError if some are refused. */
  async sendMany<const Calls extends readonly Call[]>(calls: Calls): Promise<RunsOf<Calls>> {
    return (await this.#send([...calls], true)) as RunsOf<Calls>;
  }

  run<Result = unknown>(id: string): Run<Result> {
    return new Run(this.#broker, id);
  }

  /** The run that was sent to the queue with this key, or null. */
  async find<Result = unknown>(queue: string, key: string): Promise<Run<Result> | null> {
    const id = await this.#broker.find(queue, key);
    return id === undefined ? null : this.run(id);
  }

  /**
   * Finds the tasks for which all filters hold, while you iterate over it with `for await`.
   * If some payloads are out of reach, the loop ends with PartialSearch, unless you pass `allowPartial`.
   */
  tasks<Result = unknown>(options: SearchOptions<Result> = {}): Search<Result> {
    return new Search(this.#broker, options);
  }

  /** Sets the app's schedules, and with `prune` removes its others. Returns what became of each, by its name. */
  async syncSchedules(options: { prune?: boolean | undefined } = {}): Promise<Record<string, ScheduleChange>> {
    checkOptions(options, ["prune"]);
    const changes: Record<string, ScheduleChange> = {};
    for await (const [name, change] of this.syncEachSchedule(options.prune === true)) changes[name] = change;
    return changes;
  }

  /** @internal Like `syncSchedules`, but yields each name with its change as soon as the change is made. */
  syncEachSchedule(prune: boolean): AsyncIterable<[string, ScheduleChange]> {
    return this.#schedules.sync(this.#broker.cluster, prune, this.#handlers.log.warn);
  }

  topic<Payload = unknown>(name: string): Topic<Payload> {
    return new Topic(name, () => this.#broker, this.#handlers);
  }

  /** Wraps each `send`, `sendMany`, `spawn` and round of a `gather`. The hook that was added first is the outermost. */
  aroundSend(hook: Hook<readonly Outgoing[], Run[]>): void {
    this.#sendHooks.add(hook);
  }

  /** Wraps each call of a handler. The hook that was added first is the outermost. */
  aroundRun(hook: Hook<Job, unknown>): void {
    this.#handlers.hooks.add(hook);
  }

  /** These hooks are awaited before the app's first worker starts. If one throws, no worker starts, and `done` rejects. */
  onWorkerStart(hook: () => unknown): void {
    this.#handlers.workerHooks.start.add(hook);
  }

  /** These hooks are awaited after the app's last worker has stopped. */
  onWorkerStop(hook: () => unknown): void {
    this.#handlers.workerHooks.stop.add(hook);
  }

  /** The hook is called after a task's last failed attempt, or with TaskFailed after the cluster has made the task dead. */
  onLastFailure(hook: (job: Job, error: unknown) => unknown): void {
    this.#handlers.lastFailureHooks.add(hook);
  }

  /** Starts a worker, which runs until `stop()`, `app.close()`, SIGTERM or SIGINT. */
  work(options: WorkOptions = {}): Worker {
    if (this.#closed) throw errorOf(CLOSED);
    this.#handlers.definitions.beforeWork();
    const worker = new Worker(options, this.#broker.cluster.settings, this.#handlers, this.#schedules);
    this.#workers.push(worker);
    return worker;
  }

  /** Until the returned object is closed, tasks are recorded instead of sent, and run on its `drain()`. */
  testing(options: { strict?: boolean | undefined } = {}): Testing {
    checkOptions(options, ["strict"]);
    if (this.#broker !== this.#rest) throw invalid("close the previous app.testing() first");
    this.#handlers.definitions.check();
    const memory: MemoryBroker = new MemoryBroker(this.#handlers, options.strict === true, () => {
      if (this.#broker === memory) this.#broker = this.#rest;
    });
    this.#broker = memory;
    return memory;
  }

  /** Drains the app's workers, finishes the sends that have begun, and closes all connections. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#workers.map((worker) => worker.stop()));
    this.#closed = true;
    await Promise.allSettled(this.#sends);
    this.#rest.cluster.close();
  }

  #defineServed(isWorkflow: boolean, ...[name, options = {}, handler]: Definition): unknown {
    if (typeof name === "function") return this.#define(name.name, options as TaskOptions, name, isWorkflow);
    if (typeof options === "function") return this.#define(name, (handler ?? {}) as TaskOptions, options, isWorkflow);
    if (typeof handler !== "function") throw invalid(`task ${name} needs a handler; app.declare() takes none`);
    return this.#define(name, options, handler, isWorkflow);
  }

  #define(name: string, options: TaskOptions & { input?: Schema }, handler?: AnyHandler, isWorkflow = false): unknown {
    const { input: schema, result: keepsResult = true, cron, zone, every, missed, overlap, ...sendOptions } = options;
    if (schema && !schema["~standard"]) throw invalid(`the option input of ${name} must be a Standard Schema`);
    if ("tx" in options) throw invalid("tx is an option of one send, not of a definition: write task.send(input, { tx })");
    const taskWith = (defaults: SendOptions): Task<object, unknown> => {
      const call = (input = {}, given?: SendOptions) => ({ name, input, schema, options: mergeOptions(defaults, given) });
      const sendWithKey = (input: object, key: string) => this.#sendOne(call(input, { key }));
      return {
        ...byKey(() => this.#broker, defaults.queue ?? "default", sendWithKey),
        name,
        call,
        send: async (input, given) => this.#sendOne(call(input, given)),
        sendMany: async (inputs, given) => this.sendMany([...inputs].map((input) => call(input, given))),
        options: (given) => taskWith(mergeOptions(defaults, given)),
      };
    };
    const task = taskWith({}).options(sendOptions);
    const { queue } = encode(task.call()); // A malformed option is refused here, and not at the first send.
    const addSchedule = this.#schedules.prepare(task.call(), { cron, zone, every, missed, overlap });
    this.#handlers.addTask({ name, queue, keepsResult, schema, isWorkflow }, handler);
    if (addSchedule() && this.#workers.length > 0)
      this.#handlers.log.warn(`the worker may miss the schedule of ${name}: define its task before app.work()`);
    return task;
  }

  async #queueSettings(queue: string): Promise<QueueSettings> {
    const request = { method: "GET", path: `/queues/${segment(queue)}` } as const;
    return (await this.#broker.cluster.ask<{ settings: QueueSettings }>(request, { timeout: 5 })).settings;
  }

  readonly #sendOne = async <Result>(call: Call<Result>) => (await this.#send([call], false))[0] as Run<Result>;

  async #send(calls: Call[], many: boolean): Promise<Run[]> {
    if (this.#closed) throw errorOf(CLOSED);
    const tasks = calls.map(encode);
    const outgoing = calls.map(({ name, input, options, schema }) => {
      return { name, input, options, schema, queue: options.queue ?? "default", headers: { ...options.headers } };
    });
    const broker = this.#broker;
    const action = () => store(broker, tasks, outgoing, many);
    const sending = traceSend(outgoing, () => through(this.#sendHooks.all, outgoing, action));
    this.#sends.add(sending);
    try {
      return await sending;
    } finally {
      this.#sends.delete(sending);
    }
  }
}

async function store(broker: Broker, tasks: NewTask[], calls: Outgoing[], many: boolean): Promise<Run[]> {
  for (const [index, task] of tasks.entries()) {
    const { name, schema, headers } = calls[index] as Outgoing;
    // The schema sees what the worker will see, which is the input after its way through JSON.
    if (schema) await validate(schema, JSON.parse(task.payload), (reason) => invalid(`cannot send ${name}: ${reason}`));
    if (Object.keys(headers).length > 0) task.headers = headers;
  }
  const { sends, step } = currentJob()?.currentSends() ?? {};
  const counted = tasks.every((task) => task.withCompletion) ? 0 : 1; // A postponement discards such children.
  sends?.count(step, counted);
  const tx = transactionOf(calls);
  if (tx !== undefined) {
    const rows = tasks.map(forOutbox);
    await broker.enqueue(tx, rows, calls);
    return rows.map(({ queue, requestId }) => runInOutbox(broker, queue, requestId));
  }
  const mayPostpone = sends && ((maybeStored: boolean) => sends.mayPostpone(maybeStored ? 0 : counted));
  const outcomes = (await broker.send(tasks, calls, mayPostpone)).map((outcome) =>
    outcome instanceof BatonError ? outcome : new Run(broker, outcome.taskId, outcome.duplicate),
  );
  if (outcomes.every((outcome) => outcome instanceof Run)) return outcomes;
  if (!outcomes.some((outcome) => outcome instanceof Run || outcome instanceof OutcomeUnknown)) sends?.count(step, -counted);
  throw many ? new SendManyError(outcomes) : outcomes.find((outcome) => outcome instanceof BatonError);
}
