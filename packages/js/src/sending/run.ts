// A run: the sender's handle on a task that was sent. SendManyError is here because it holds runs.
import { randomUUID } from "node:crypto";
import { BatonError, type Duration, invalid, ResultExpired, TaskCancelled, TaskFailed, TimeoutError } from "../values/errors.js";
import { type IfKnown, type Json, type Warn, warnOfLargeIntegers } from "../values/json.js";
import type { Status, TaskInfo } from "../values/records.js";
import { shareClasses } from "../values/shared.js";
import { checkName, checkOptions, fromStored, now, seconds, toStoredJson } from "../values/values.js";
import { type Followed, follow, type News, unlessAborted } from "./follow.js";
import { readState, type WorkflowAccess } from "./state.js";

const SIGNAL_BYTES_MAX = 1024;
const MESSAGE_BYTES_MAX = 4096;

export type WaitOptions = { timeout?: Duration | undefined };
export type FollowOptions = WaitOptions & { signal?: AbortSignal | undefined };

/** All repetitions of a message have the same `id`. With `starts`, its sender starts another workflow if this one refuses it. */
export type Message = { id: string; name: string; json: string; starts?: boolean };

export function newMessage(name: string, value: unknown = true): Message {
  return { id: randomUUID(), name: checkName(name), json: toStoredJson(value, "the message's value", MESSAGE_BYTES_MAX) };
}

/** What a run needs of a broker. */
export interface TaskAccess extends WorkflowAccess {
  readonly warn: Warn;
  readonly sendTimeout: number;
  /** With `wait`, even 0, the log may be left out. */
  info(id: string, wait?: number): Promise<TaskInfo>;
  ended(id: string, timeout: number, withResult: boolean): Promise<TaskInfo>;
  news(id: string, cursor: string, timeout?: number, signal?: AbortSignal): Promise<News>;
  /** Returns false if the signal has another value already. */
  signal(id: string, name: string, json: string): Promise<boolean>;
  message(id: string, message: Message): Promise<void>;
  requestCancel(id: string): Promise<void>;
  cancel(id: string): Promise<void>;
  find(queue: string, key: string): Promise<string | undefined>;
  /** Like `find`, but waits for the task to appear. */
  found(queue: string, key: string, timeout: number, signal?: AbortSignal): Promise<string | undefined>;
}

export class Run<Result = unknown> {
  /** After a send with `tx` this is undefined, despite its type, until one of the methods has found the task by its key. */
  readonly id: string;
  /** Only a run that was sent with `tx` has `queue` and `key`. */
  declare readonly queue?: string;
  declare readonly key?: string;
  /** True if the key was known, so that this is the run of an earlier send. */
  readonly duplicate: boolean;
  /** Never set. It carries the type of the result, which `result()` takes from here so that a Run<string> is still a Run<unknown>. */
  declare readonly "~result"?: [Result];
  readonly #broker: TaskAccess;

  /** @internal */
  constructor(broker: TaskAccess, id: string, duplicate = false) {
    this.#broker = broker;
    this.id = id;
    this.duplicate = duplicate;
  }

  async info(): Promise<TaskInfo> {
    return this.#broker.info(await this.#find());
  }

  async status(): Promise<Status> {
    return (await this.info()).status;
  }

  /** Cancels the task at once, or the `latest` task that has replaced it. A workflow does not get to clean up. */
  cancel(): Promise<void> {
    return this.#withEachReplacement((id) => this.#broker.cancel(id));
  }

  /** Asks a workflow to stop: its open wait or its next step throws CancelRequested, and it may clean up. Returns without waiting. */
  requestCancel(): Promise<void> {
    return this.#withEachReplacement((id) => this.#broker.requestCancel(id));
  }

  /**
   * Sends the value that `job.wait(name)` returns. The task keeps the first signal of each name, even if it does not wait yet.
   * Returns false if the signal has another value already, so that this one is ignored.
   */
  async signal(name: string, value: unknown = true): Promise<boolean> {
    const json = toStoredJson(value, "the signal's value", SIGNAL_BYTES_MAX);
    if (json === "null") throw invalid("a signal's value cannot be null, which is what job.wait() returns at its timeout");
    return this.#deliver((id) => this.#broker.signal(id, checkName(name), json));
  }

  /** Adds a message to the workflow's inbox. Each `job.receive(name)` takes the next message of that name. */
  async message(name: string, value: unknown = true): Promise<void> {
    const message = newMessage(name, value);
    await this.#deliver((id) => this.#broker.message(id, message));
  }

  /** What the workflow has last given to `job.setState()` and saved, or null. It can be read for as long as the task is kept. */
  async state<State = unknown>(): Promise<State | null> {
    return (await readState(this.#broker, await this.#find())) as State | null;
  }

  async #withEachReplacement(action: (id: string) => Promise<void>): Promise<void> {
    for (let id: string | undefined = await this.#find(); id !== undefined; id = await this.#replacementOf(id)) await action(id);
  }

  /** Sends something to the task, or to the `latest` task that has replaced it. */
  async #deliver<T>(send: (id: string) => Promise<T>): Promise<T> {
    for (let id: string | undefined = await this.#find(); ;) {
      try {
        return await send(id);
      } catch (error) {
        id = error instanceof BatonError && error.code === "conflict" ? await this.#replacementOf(id) : undefined;
        if (!id) throw error;
      }
    }
  }

  /** Returns the id. With a timeout, it waits for the relay. */
  async #find(timeout?: number, signal?: AbortSignal): Promise<string> {
    const { queue, key } = this;
    if (this.id || !queue || !key) return this.id;
    const id = await (timeout === undefined ? this.#broker.find(queue, key) : this.#broker.found(queue, key, timeout, signal));
    if (id) return Object.assign(this, { id }).id;
    const causes = "its transaction has not committed, or the relay has not sent it yet or has set it aside";
    const message = `the queue ${queue} has no task with the key ${JSON.stringify(key)}: ${causes}`;
    throw timeout === undefined ? new BatonError("not_found", message, true) : new TimeoutError(message);
  }

  async #replacementOf(id: string): Promise<string | undefined> {
    try {
      return (await this.#broker.info(id, 0)).replacedBy;
    } catch (error) {
      if (!(error instanceof BatonError) || error.retryable) throw error;
      return undefined; // The task is no longer kept, or the caller may not read it.
    }
  }

  /** Waits until the task, or the `latest` task that has replaced it, has succeeded, or throws TaskFailed, TaskCancelled or TimeoutError. */
  async wait(options: WaitOptions = {}): Promise<void> {
    await this.#success(options, false);
  }

  /** Like `wait`, and returns what the handler returned. Throws ResultExpired if that is not kept. */
  result<Value = Result>(this: Run<Value> & IfKnown<Value>, options?: WaitOptions): Promise<Json<Value>>;
  result<Value = Result>(this: Run<Value>, options?: WaitOptions): Promise<Value>;
  async result(options: WaitOptions = {}): Promise<unknown> {
    const { taskId, result, resultBase64 } = await this.#success(options, true);
    if (result === undefined && resultBase64 === undefined) throw new ResultExpired(taskId);
    warnOfLargeIntegers(result, `the result of task ${taskId}`, this.#broker.warn);
    return fromStored(result, resultBase64);
  }

  /** Yields the task's output and progress as they come, until it has ended in any way. Throws TimeoutError, or the signal's reason. */
  async *follow(options: FollowOptions = {}): AsyncGenerator<Followed, void> {
    checkOptions(options, ["timeout", "signal"]);
    const { signal } = options;
    const timeout = options.timeout === undefined ? Infinity : seconds(options.timeout, "timeout");
    const deadline = now() + timeout;
    const id = await unlessAborted(() => this.#find(timeout, signal), signal);
    yield* follow((...look) => this.#broker.news(...look, signal), id, deadline, signal);
  }

  async #success(options: WaitOptions, withResult: boolean): Promise<TaskInfo> {
    checkOptions(options, ["timeout"]);
    const timeout = options.timeout === undefined ? Infinity : seconds(options.timeout, "timeout");
    const deadline = now() + timeout;
    const left = () => Math.max(0, Math.round(1000 * (deadline - now())) / 1000);
    const [id, rest] = this.id ? [this.id, timeout] : [await this.#find(timeout), left()];
    let info = await this.#broker.ended(id, rest, withResult);
    while (info.replacedBy) info = await this.#broker.ended(info.replacedBy, left(), withResult);
    if (info.status === "FAILED") throw new TaskFailed(info.taskId, info.reason ?? `it is ${info.state}`);
    if (info.status === "CANCELLED") throw new TaskCancelled(info.taskId);
    return info;
  }
}

export function runInOutbox(broker: TaskAccess, queue: string, key: string): Run {
  return Object.assign(new Run(broker, ""), { id: undefined, queue, key });
}

/** Some items of a list were refused. `outcomes` has a run or an error for each item, and `code` is the first error's. */
export class SendManyError extends BatonError {
  override name = "SendManyError";
  constructor(readonly outcomes: (Run | BatonError)[]) {
    const errors = outcomes.filter((outcome) => outcome instanceof BatonError);
    const first = errors[0] as BatonError;
    const count = `${errors.length} of ${outcomes.length} tasks were not confirmed`;
    const retryable = errors.length === outcomes.length && errors.every((error) => error.retryable);
    super(first.code, `${count}; item ${outcomes.indexOf(first)}: ${first.message}`, retryable, first.causeCode);
  }
}

shareClasses({ Run, SendManyError });
