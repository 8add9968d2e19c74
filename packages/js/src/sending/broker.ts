// What an app needs of Baton, and how it gets that over REST. `app.testing()` puts another broker in its place.
import { randomUUID } from "node:crypto";
import { Cluster } from "../transport/cluster.js";
import type { Settings } from "../transport/settings.js";
import { Turns } from "../transport/turns.js";
import { BatonError, TimeoutError } from "../values/errors.js";
import type { Warn } from "../values/json.js";
import { errorOf } from "../values/problems.js";
import { hasEnded, type NewEvent, type NewTask, type TaskInfo, type WorkflowView } from "../values/records.js";
import { sleep } from "../values/timers.js";
import { now, segment, toJson } from "../values/values.js";
import type { News } from "./follow.js";
import type { Message, TaskAccess } from "./run.js";
import { type MayPostpone, type Outcome, Sender } from "./sender.js";
import type { Outgoing, Transaction } from "./task.js";
import { enqueue } from "./transaction.js";

/** A wait is renewed this often, which is also how a manager that hangs is noticed. */
const WAIT_MAX = 5;
/** So many callers can each keep a request open. A larger crowd polls, at about this rate in all. */
const OPEN_WAITS_MAX = 128;
const POLLS_PER_SECOND = 2000;

export interface Broker extends TaskAccess {
  readonly cluster: Cluster;
  send(tasks: NewTask[], calls: readonly Outgoing[], mayPostpone?: MayPostpone): Promise<Outcome[]>;
  enqueue(tx: Transaction, tasks: NewTask[], calls: readonly Outgoing[]): Promise<void>;
  /** Returns 0 if the queue has no limit. */
  maxTasks(queue: string): Promise<number>;
  publish(topic: string, event: NewEvent): Promise<number>;
}

export class RestBroker implements Broker {
  readonly cluster: Cluster;
  readonly enqueue = enqueue;
  readonly #sender: Sender;
  /** This leaves connections both for polls beside the open waits, and for the app's other requests. */
  readonly #turns = new Turns(OPEN_WAITS_MAX + 32);
  #waiters = 0;

  constructor(
    settings: Settings,
    readonly warn: Warn,
  ) {
    this.cluster = new Cluster(settings);
    this.#sender = new Sender(this.cluster);
  }

  get sendTimeout(): number {
    return this.cluster.settings.sendTimeout;
  }

  send(tasks: NewTask[], _calls: unknown, mayPostpone?: MayPostpone): Promise<Outcome[]> {
    return this.#sender.send(tasks, mayPostpone);
  }

  info(id: string, wait?: number, timeout?: number): Promise<TaskInfo> {
    return this.cluster.ask({ method: "GET", path: `/tasks/${segment(id)}?logs=${wait === undefined}`, wait }, { timeout });
  }

  ended(id: string, timeout: number, withResult: boolean): Promise<TaskInfo> {
    this.#waiters++;
    return this.#poll(id, timeout, withResult).finally(() => this.#waiters--);
  }

  async #poll(id: string, timeout: number, withResult: boolean): Promise<TaskInfo> {
    const deadline = now() + timeout;
    const left = () => Math.max(0, deadline - now());
    const crowded = () => this.#waiters > OPEN_WAITS_MAX;
    for (;;) {
      let obstacle: string;
      try {
        const info = await this.#turns.take(left(), () => {
          const wait = crowded() ? 0 : Math.min(Math.floor(left()), WAIT_MAX);
          return this.info(id, wait, timeout === Infinity ? undefined : left() - wait);
        });
        if (withResult && info.resultError) throw errorOf(info.resultError);
        if (hasEnded(info)) return info;
        obstacle = `it is ${info.status}`;
      } catch (error) {
        if (!(error instanceof BatonError && error.retryable) || timeout === Infinity) throw error;
        obstacle = error.message;
      }
      if (now() >= deadline) throw new TimeoutError(`waited ${timeout} s for task ${id}: ${obstacle}`);
      const askedAt = now();
      do await sleep(1000 * Math.min(crowded() ? 1 : 0.05, left()));
      while (!this.cluster.closed && now() < Math.min(askedAt + this.#waiters / POLLS_PER_SECOND, deadline));
    }
  }

  news(id: string, cursor: string, timeout?: number, signal?: AbortSignal): Promise<News> {
    const get = <T>(rest: string) => this.cluster.ask<T>({ method: "GET", path: `/tasks/${segment(id)}${rest}` }, { timeout, signal });
    return this.#turns.take(timeout ?? Infinity, async () => {
      const info = await get<TaskInfo>("?logs=false");
      return { ...(await get<News>(`/logs${cursor && `?cursor=${cursor}`}`)), info };
    });
  }

  async signal(id: string, name: string, body: string): Promise<boolean> {
    const path = `/tasks/${segment(id)}/signals/${segment(name)}`;
    return !(await this.cluster.ask<{ ignored?: boolean }>({ method: "POST", path, body, key: randomUUID() })).ignored;
  }

  async message(taskId: string, { id, name, json, starts }: Message): Promise<void> {
    const path = `/tasks/${segment(taskId)}/messages/${segment(name)}?id=${id}${starts ? "&starts=true" : ""}`;
    await this.cluster.ask({ method: "POST", path, body: json }, { deduplicated: "the message" });
  }

  async requestCancel(id: string): Promise<void> {
    await this.cluster.ask({ method: "POST", path: `/tasks/${segment(id)}/request-cancel` });
  }

  workflow(id: string, token?: string): Promise<WorkflowView> {
    return this.cluster.ask({ method: "GET", path: `/tasks/${segment(id)}/workflow${token ? `?token=${segment(token)}` : ""}` });
  }

  checkpointFrom(id: string, offset: number, token?: string): Promise<Uint8Array> {
    const path = `/tasks/${segment(id)}/checkpoint?offset=${offset}${token ? `&token=${segment(token)}` : ""}`;
    return this.cluster.ask({ method: "GET", path, binary: true });
  }

  async cancel(id: string): Promise<void> {
    await this.cluster.ask({ method: "DELETE", path: `/tasks/${segment(id)}` });
  }

  async maxTasks(queue: string): Promise<number> {
    const { settings } = await this.cluster.ask<{ settings: { maxTasks?: number } }>({ method: "GET", path: `/queues/${segment(queue)}` });
    return settings.maxTasks ?? 0;
  }

  async find(queue: string, key: string, timeout?: number, signal?: AbortSignal): Promise<string | undefined> {
    const path = `/tasks?queue=${segment(queue)}&requestId=${segment(key)}`;
    return (await this.cluster.ask<{ tasks: TaskInfo[] }>({ method: "GET", path }, { timeout, signal })).tasks[0]?.taskId;
  }

  async found(queue: string, key: string, timeout: number, signal?: AbortSignal): Promise<string | undefined> {
    // After a rollback the task never comes, so the search for it ends even without a timeout.
    const deadline = now() + (timeout === Infinity ? this.sendTimeout : timeout);
    const left = () => Math.max(0, deadline - now());
    for (let pause = 0.01; ; pause = Math.min(2 * pause, 1)) {
      try {
        const id = await this.#turns.take(left(), () => this.find(queue, key, left(), signal));
        if (id || left() === 0) return id;
      } catch (error) {
        if (!(error instanceof BatonError && error.retryable)) throw error;
        if (left() === 0) throw new TimeoutError(`the search for the task has timed out: ${error.message}`);
      }
      await sleep(1000 * Math.min(pause, left()));
    }
  }

  async publish(topic: string, event: NewEvent): Promise<number> {
    const [path, body] = [`/topics/${segment(topic)}/events`, toJson(event, "the event")];
    return (await this.cluster.ask<{ offset: number }>({ method: "POST", path, body }, { once: "the event" })).offset;
  }
}
