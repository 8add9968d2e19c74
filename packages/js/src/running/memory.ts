// The broker behind `app.testing()`. It keeps tasks in memory, and runs them through the same code as a worker.

import { randomUUID } from "node:crypto";
import type { Broker } from "../sending/broker.js";
import type { LogPiece, News } from "../sending/follow.js";
import type { Message } from "../sending/run.js";
import type { Outcome } from "../sending/sender.js";
import type { Outgoing, Transaction } from "../sending/task.js";
import { BatonError, invalid, TimeoutError } from "../values/errors.js";
import type { Warn } from "../values/json.js";
import type { Problem } from "../values/problems.js";
import {
  type Claim,
  decodeEvent,
  type Ending,
  hasEnded,
  type NewEvent,
  type NewTask,
  type Save,
  type TaskInfo,
  type TopicEvent,
  type Update,
  type WorkflowView,
} from "../values/records.js";
import { Attempt, type Host, type Runner } from "./attempt.js";
import { WorkflowStore } from "./memory-workflow.js";
import { finish, Groups, Rules, type Stored } from "./strict.js";

const DEFAULT_ATTEMPTS = 5;
const DRAIN_ATTEMPTS_MAX = 10_000;
const DRAIN_ROUNDS_MAX = 2000;

export interface Testing {
  readonly sent: readonly (Outgoing & { id: string })[];
  readonly published: readonly (TopicEvent & { topic: string })[];
  /**
   * Runs the tasks, their retries and what they send, without delays or sleeps. A postponed task waits for the next drain.
   * So does a wait for a signal or a message, which then reaches its timeout if it has one.
   */
  drain(): Promise<void>;
  close(): void;
}

type Entry = Stored & {
  call: Outgoing;
  uid: string;
  attempt: number;
  output: LogPiece[];
  workflow: WorkflowStore;
  /** Only an `app.workflow` has this, while it is suspended. Its clock skips the delay unless something else wakes it. */
  suspension?: { delay: number };
  reported?: boolean;
};

/** A dead task still takes signals and messages, since it may be redriven. */
const isOver = ({ info }: Entry) => info.status === "SUCCESS" || info.status === "CANCELLED";
/** The task is given back without a wait, as a workflow does after each step. */
const isHandOver = (ending: Ending) => ending.op === "release" && !ending.checkpoint && (ending.delay ?? ending.news) === undefined;

function retriesOf({ task, call }: Entry): Pick<WorkflowView, "attempts" | "backoffMin" | "backoffMax"> {
  const attempts = call.options.attempts ?? call.options.maxTotalAttempts ?? DEFAULT_ATTEMPTS;
  return { attempts, backoffMin: Number(task.backoffMin ?? 1), backoffMax: Number(task.backoffMax ?? 300) };
}

const nameOf = (queue: string, key?: string) => JSON.stringify([queue, key]);

export class MemoryBroker implements Broker, Testing {
  readonly sent: Testing["sent"][number][] = [];
  readonly published: Testing["published"][number][] = [];
  readonly close: () => void;
  readonly warn: Warn;
  readonly sendTimeout = 1;
  readonly #rules: Rules<Entry> | undefined;
  readonly #entries = new Map<string, Entry>();
  readonly #byKey = new Groups<Entry>();
  readonly #byParent = new Groups<Entry>();
  readonly #byParentToken = new Groups<Entry>();
  readonly #latest = new Map<string, Entry>();
  readonly #handlers: Runner;
  readonly #host: Host = { update: (attempt, update) => this.#update(attempt, update), replaysEachStep: true };
  #tokens = 0;
  /** The replays after a workflow's steps are not counted. */
  #claims = 0;

  constructor(handlers: Runner, strict: boolean, close: () => void) {
    this.#handlers = handlers;
    this.warn = handlers.log.warn;
    if (strict)
      this.#rules = new Rules({
        entries: this.#entries,
        isDue: (entry) => this.#isDue(entry),
        dependencies: (task) => this.#dependencies(task),
      });
    this.close = close;
  }

  get cluster(): never {
    throw invalid("this needs a server, and app.testing() has none: use devCluster()");
  }

  async send(tasks: NewTask[], calls: readonly Outgoing[]): Promise<Outcome[]> {
    return (tasks as Entry["task"][]).map((task, index) => {
      const error = this.#rules?.refusalOf(task);
      if (error) return error;
      const refusal = this.#refusalOf(task);
      if (refusal) return invalid(refusal);
      const first = task.requestId ? this.#withKey(task.queue, task.requestId) : undefined;
      const isSame = first?.task.payload === task.payload && !(this.#rules && first.task.taskType !== task.taskType);
      if (isSame) return { taskId: first.info.taskId, duplicate: true };
      if (first) return new BatonError("conflict", "the key was used for another payload");
      const taskId = String(this.#entries.size + 1);
      const call = { ...(calls[index] as Outgoing), id: taskId, input: JSON.parse(task.payload) };
      this.sent.push(call);
      if (task.latest) this.#replaceBy(task, taskId);
      const info: Entry["info"] = { taskId, queue: task.queue, status: "PENDING", state: "ready", failures: 0, logs: [] };
      const dueAt = (this.#rules?.now ?? 0) + ((Date.parse(String(task.runAt)) - Date.now()) / 1000 || Number(task.delay ?? 0));
      const entry: Entry = {
        task,
        call,
        info,
        uid: task.uid ?? randomUUID(),
        attempt: 1,
        output: [],
        workflow: new WorkflowStore(),
        dueAt,
      };
      this.#entries.set(taskId, entry);
      if (task.requestId) this.#byKey.of(nameOf(task.queue, task.requestId)).add(entry);
      if (task.latest) this.#latest.set(nameOf(task.queue, task.latest), entry);
      if (task.parent) this.#byParent.of(task.parent).add(entry);
      if (task.withCompletion) this.#byParentToken.of(String(task.parentToken)).add(entry);
      this.#rules?.add(entry);
      return { taskId };
    });
  }

  async enqueue(_tx: Transaction, tasks: NewTask[], calls: readonly Outgoing[]): Promise<void> {
    // A relay would set a refused row aside, which a test should not overlook.
    for (const outcome of await this.send(tasks, calls)) if (outcome instanceof BatonError) throw outcome;
  }

  async info(id: string): Promise<TaskInfo> {
    if (this.#rules) return this.#rules.show(this.#entry(id));
    const childrenOpen = this.#openChildren(id).length;
    return { ...this.#entry(id).info, ...(childrenOpen > 0 && { childrenOpen }) };
  }

  async ended(id: string): Promise<TaskInfo> {
    const info = await this.info(id);
    if (hasEnded(info)) return info;
    throw new TimeoutError(`task ${id} has not ended: under app.testing(), tasks run only in drain()`);
  }

  /** The last progress stays in sight, as for a follower that was there in time. */
  async news(id: string, cursor: string): Promise<News> {
    this.#rules?.settle(this.#entry(id));
    const { info, output } = this.#entry(id);
    const news = { info: { ...info }, pieces: output.slice(Number(cursor)), cursor: String(output.length), more: false };
    const isIdle = () => [...this.#entries.values()].every((other) => other.info.status !== "RUNNING");
    if (cursor && news.pieces.length === 0 && !hasEnded(info) && isIdle()) {
      throw Object.assign(new TimeoutError(`task ${id} has not ended: under app.testing(), tasks run only in drain()`), {
        retryable: false,
      });
    }
    return news;
  }

  async signal(id: string, name: string, json: string): Promise<boolean> {
    const entry = this.#settled(id);
    if (isOver(entry)) throw new BatonError("conflict", `task ${id} has ended, so it takes no signal`);
    return this.#notify(entry, () => entry.workflow.signal(name, json));
  }

  async message(id: string, message: Message): Promise<void> {
    const entry = this.#settled(id);
    if (isOver(entry) || entry.returned || (message.starts && entry.workflow.cancelRequested)) {
      if (message.starts) this.#byKey.of(nameOf(entry.task.queue, entry.task.requestId)).delete(entry);
      throw new BatonError("conflict", `task ${id} has ended or is about to, so it takes no message`);
    }
    this.#notify(entry, () => entry.workflow.message(message));
  }

  async requestCancel(id: string): Promise<void> {
    const entry = this.#settled(id);
    if (entry.info.status === "SUCCESS") throw new BatonError("conflict", `task ${id} has already ended`);
    if (!isOver(entry)) this.#notify(entry, () => entry.workflow.requestCancel());
  }

  async workflow(id: string): Promise<WorkflowView> {
    const entry = this.#entry(id);
    return { ...entry.workflow.view(isOver(entry)), ...retriesOf(entry), redrives: 0, forced: false, onUncertain: "retry" };
  }

  async checkpointFrom(id: string, offset: number): Promise<Uint8Array> {
    return this.#entry(id).workflow.bytesFrom(offset);
  }

  async cancel(id: string): Promise<void> {
    const status = this.#rules?.show(this.#entry(id)).status;
    if (status === "SUCCESS" || status === "FAILED") throw new BatonError("conflict", `task ${id} has already ended`);
    this.#cancel(this.#entry(id));
  }

  async maxTasks(): Promise<number> {
    return 0;
  }

  async find(queue: string, key: string): Promise<string | undefined> {
    return this.#withKey(queue, key)?.info.taskId;
  }

  readonly found = this.find;

  async publish(topic: string, event: NewEvent): Promise<number> {
    const offset = (this.published.findLast((earlier) => earlier.topic === topic)?.offset ?? 0) + 1;
    this.published.push({ topic, ...decodeEvent({ ...event, offset }) });
    return offset;
  }

  async drain(): Promise<void> {
    for (const { info } of this.#entries.values()) if (info.waitsFor?.delay) delete info.waitsFor;
    for (let round = 0; round < DRAIN_ROUNDS_MAX; round++) {
      const before = this.#claims;
      if (!this.#rules) await this.#runRound();
      else for (const entry of this.#rules.round(({ task }) => this.#handlers.serves(task.taskType))) await this.#attempt(entry);
      if (!(await this.#reportDeaths()) && this.#claims === before) return;
    }
    throw invalid("drain() does not come to an end: a workflow keeps sleeping or gathering");
  }

  /** Reports the tasks that have died of a dependency or a child, and returns whether there were any. */
  async #reportDeaths(): Promise<boolean> {
    const dead = [...this.#entries.values()].filter(({ info, reported }) => info.status === "FAILED" && !reported);
    for (const entry of dead) entry.reported = true;
    for (const { task, uid, info, workflow } of dead.filter(({ task }) => this.#handlers.serves(task.taskType))) {
      const { taskId, failures, attempts: attempt = 0, reason = "" } = info;
      const notice = { ...task, taskId, uid, attempt, failures, reason, createdAt: new Date().toISOString() };
      await this.#handlers.reportDeath({ ...notice, checkpoint: workflow.pieces[0]?.toString() }, false);
    }
    return dead.length > 0;
  }

  /** Makes a change that may be news for the task, and wakes a suspended workflow if it is. */
  #notify<T>(entry: Entry, change: () => T): T {
    const { info, workflow, suspension, dueAt } = entry;
    const [news, answer] = [workflow.news, change()];
    if (workflow.signals) info.signals = workflow.signals;
    if (suspension && workflow.news > news) {
      // Under the rules, other tasks may have moved the clock through a part of its sleep.
      if (this.#rules && !info.waitsFor) workflow.skip(suspension.delay - Math.max(0, dueAt - this.#rules.now));
      if (!hasEnded(info)) info.status = "PENDING";
      entry.dueAt = this.#rules?.now ?? 0;
      delete entry.suspension;
      delete info.waitsFor;
    }
    this.#rules?.changed(entry);
    return answer;
  }

  #cancel(entry: Entry): void {
    finish(entry, "CANCELLED");
    this.#rules?.changed(entry);
  }

  async #runRound(): Promise<void> {
    let limit = this.#claims + this.#entries.size + DRAIN_ATTEMPTS_MAX;
    for (const entry of this.#entries.values()) {
      const { onFailed = "fail" } = entry.task;
      const missing = this.#dependencies(entry.task).filter(({ status }) => status !== "SUCCESS");
      const failed = onFailed === "fail" && missing.find(hasEnded);
      if (failed) finish(entry, "FAILED", { reason: `it was to run after task ${failed.taskId}, which failed` });
      const blocked = missing.some((info) => onFailed === "wait" || !hasEnded(info));
      if (blocked || !this.#handlers.serves(entry.task.taskType)) continue;
      while (this.#isDue(entry) && (await this.#attempt(entry)) !== "release");
      if (entry.task.awaited && !entry.workflow.checkpoint && entry.workflow.pieces.length === 0) limit += entry.attempt; // A large gather is no endless chain.
      if (this.#claims > limit) throw invalid("drain() does not come to an end: the tasks keep sending new ones");
    }
  }

  #isDue({ info }: Entry): boolean {
    const { taskId, status, waitsFor, signals = {} } = info;
    if (hasEnded(info) || status === "RUNNING") return false;
    if (waitsFor?.children && this.#rules) return this.#rules.openChildren.of(taskId).size === 0;
    if (waitsFor?.children) return this.#openChildren(taskId).length === 0;
    return !waitsFor || Object.hasOwn(signals, waitsFor.signal ?? "");
  }

  async #attempt(entry: Entry): Promise<Ending["op"]> {
    const { info, workflow, suspension } = entry;
    if (suspension && !info.waitsFor) workflow.skip(suspension.delay);
    delete entry.suspension;
    delete info.waitsFor;
    this.#claims++;
    let ending: Ending;
    do ending = await workflow.duringAttempt(() => this.#claim(entry));
    while (isHandOver(ending) && !hasEnded(info));
    if (!hasEnded(info)) info.status = "PENDING";
    if (ending.op === "release") this.#release(entry, ending);
    else if (ending.op === "fail") this.#fail(entry, ending);
    else if (ending.news === undefined || !workflow.hasStarterAfter(ending.news)) {
      info.result = ending.result;
      entry.returned = true;
      if (!this.#rules) finish(entry, "SUCCESS"); // The rules wait for its children.
    }
    return ending.op;
  }

  /** Runs the handler once, and applies the save of its ending. Only a completion or a suspension keeps the children that wait for it. */
  async #claim(entry: Entry): Promise<Ending> {
    const { task, info, attempt, uid, workflow } = entry;
    const token = String(++this.#tokens);
    const grant = { token, uid, attempt, attemptLimit: retriesOf(entry).attempts, lease: 30, createdAt: new Date().toISOString() };
    const saved = { checkpoint: workflow.checkpoint, checkpointPieces: workflow.pieces.length || undefined, signals: workflow.signals };
    const claim: Claim = { ...task, ...grant, ...saved, taskId: info.taskId, failures: info.failures };
    entry.token = token;
    Object.assign(info, { status: "RUNNING", attempts: attempt });
    let ending = await this.#handlers.run(new Attempt(claim, this.#host, this.#handlers.log));
    const problem = ending.op === "release" && ending.checkpoint ? this.#save(entry, ending as Save) : undefined;
    if (problem) ending = { op: "fail", reason: `the wait was refused: ${problem.detail}`, dead: problem.code === "too_large" };
    if (ending.op === "complete" || (ending.op === "release" && (ending.checkpoint || ending.news !== undefined))) return ending;
    for (const child of this.#byParentToken.get(token) ?? []) {
      child.discarded = true;
      this.#cancel(child);
    }
    return ending;
  }

  /** A task with `waitsFor.delay` goes on in the next drain. Any other delay is skipped in this one. */
  #release(entry: Entry, { checkpoint, delay, signal, children, news, pausesTest }: Extract<Ending, { op: "release" }>): void {
    const { info, workflow } = entry;
    entry.dueAt = this.#rules?.now ?? 0;
    if (hasEnded(info) || (news !== undefined && workflow.news > news)) return;
    if (news !== undefined) entry.suspension = { delay: delay ?? 0 };
    if (signal || children || pausesTest || (news !== undefined && delay === undefined)) {
      Object.assign(info, { status: "SCHEDULED", waitsFor: JSON.parse(JSON.stringify({ delay, signal, children })) });
      return;
    }
    entry.dueAt += delay ?? 0;
    if (!checkpoint && news === undefined) info.waitsFor = { delay };
  }

  #fail(entry: Entry, { reason, fingerprint, delay, dead, cancelled }: Extract<Ending, { op: "fail" }>): void {
    const { info, call } = entry;
    const { attempts, backoffMin, backoffMax } = retriesOf(entry);
    info.reason = reason;
    if (fingerprint) info.fingerprint = fingerprint;
    else delete info.fingerprint;
    if (cancelled) {
      finish(entry, "CANCELLED");
      return;
    }
    entry.dueAt = (this.#rules?.now ?? 0) + (delay ?? Math.min(backoffMin * 2 ** info.failures, backoffMax));
    entry.attempt++;
    entry.reported = ++info.failures >= Math.min(attempts, call.options.maxTotalAttempts ?? Infinity) || dead;
    if (entry.reported) finish(entry, "FAILED");
  }

  #update(attempt: Attempt, update: Update): void {
    const entry = this.#entry(attempt.claim.taskId);
    if (update.op === "log") {
      entry.info.logs?.push(...update.text.slice(0, -1).split("\n"));
      entry.output.push({ text: update.text, attempt: attempt.claim.attempt });
    } else if (update.op === "progress") entry.info.progress = { percent: update.percent, text: update.text };
    else attempt.saved(this.#save(entry, update), entry.workflow.news);
  }

  #save(entry: Entry, save: Save): Problem | undefined {
    const { info, workflow } = entry;
    const problem = workflow.save(save);
    if (problem) return problem;
    if (save.step) info.failures = 0;
    if (save.forgetSignals) info.signals = workflow.signals;
    if (save.cancelChildren) for (const child of this.#openChildren(info.taskId)) this.#notify(child, () => child.workflow.requestCancel());
    return undefined;
  }

  #refusalOf({ queue, latest, orderKey = latest, maxDelay, parent, awaited, requestId }: NewTask): string | undefined {
    if (latest && (parent || orderKey !== latest)) return "latest excludes a parent and another ordering key";
    if (maxDelay && !latest) return "maxDelay needs the option latest";
    if (!awaited || !parent) return undefined;
    if (requestId) return "an awaited child cannot have an idempotency key";
    const { task } = this.#entry(parent);
    const inSeries = orderKey && queue === task.queue && orderKey === (task.latest ?? task.orderKey);
    return inSeries ? "the child would wait for its parent's ordering key" : undefined;
  }

  /** The tasks that this one runs after, or their replacements. It does not wait for one that it has replaced. */
  #dependencies(task: NewTask): TaskInfo[] {
    const follow = ({ task: other, info }: Entry): TaskInfo[] => {
      if (other === task) return [];
      return info.replacedBy ? follow(this.#entry(info.replacedBy)) : [info];
    };
    return (task.after ?? []).flatMap((id) => follow(this.#entry(id)));
  }

  #replaceBy(task: NewTask, id: string): void {
    const old = this.#latest.get(nameOf(task.queue, task.latest));
    if (!old || old.info.attempts || hasEnded(old.info)) return;
    const awaited = new Set(this.#dependencies(task));
    for (const { taskId } of awaited) {
      for (const earlier of this.#dependencies(this.#entry(taskId).task)) {
        if (earlier === old.info) return; // The new task and the one in between would wait for each other.
        awaited.add(earlier);
      }
    }
    old.info.replacedBy = id;
    this.#cancel(old);
  }

  #withKey(queue: string, key: string): Entry | undefined {
    return [...this.#byKey.of(nameOf(queue, key))].find(({ task, info }) => !(task.withCompletion && info.status === "CANCELLED"));
  }

  #openChildren(id: string): Entry[] {
    return [...(this.#byParent.get(id) ?? [])].filter(({ info }) => !hasEnded(info));
  }

  #settled(id: string): Entry {
    this.#rules?.settle();
    return this.#entry(id);
  }

  #entry(id: string): Entry {
    const entry = this.#entries.get(id);
    if (entry) return entry;
    throw new BatonError("not_found", `there is no task ${id}`);
  }
}
