// The cluster's rules for `app.testing({ strict: true })`: what it refuses, which task runs next, and what it shows of a task.
import { BatonError, invalid } from "../values/errors.js";
import { Heap } from "../values/heap.js";
import { hasEnded, type NewTask, type TaskInfo, type Wait } from "../values/records.js";

const COUNTS = { priority: 10, maxAttempts: 1000, maxExpiries: 1000, maxTotalAttempts: 1000, fairWeight: 100 };
const DURATIONS = ["delay", "maxDelay", "ttl", "executionTimeout", "waitTimeout", "totalTimeout", "backoffMin", "backoffMax"];
const [KEY, NAME] = [/^.{1,200}$/s, /^.{0,200}$/s];
/** These are matched against the bytes of UTF-8. */
const TEXTS = {
  ...{ queue: /^(?!\.\.?$)[\w.:/+-]{1,200}$/, labels: /^[\w.:/+=-]{1,100}$/, after: /^\d+$/, onFailed: /^(fail|ignore|wait)$/ },
  ...{ requestId: KEY, orderKey: KEY, latest: KEY, fairKey: KEY, taskType: NAME, taskName: NAME },
};
const STATES = { SUCCESS: "done", FAILED: "dead", CANCELLED: "cancelled" };

export type Stored = {
  task: NewTask & Record<string, unknown>;
  info: TaskInfo & { failures: number; waitsFor?: Wait };
  /** When the task's delay, sleep or backoff ends, by the clock of the rules. */
  dueAt: number;
  /** Its handler has returned, and only its children can still hold it up. */
  returned?: boolean;
  discarded?: boolean;
  token?: string;
  /** An earlier task with the same ordering key. */
  ahead?: Stored;
};

/** What the rules need of the broker in memory. */
export interface Store<Entry> {
  readonly entries: ReadonlyMap<string, Entry>;
  /** False while the task runs or is suspended, and after its end. */
  isDue(entry: Entry): boolean;
  dependencies(task: NewTask): TaskInfo[];
}

export function finish({ info }: Stored, status: keyof typeof STATES, more: { reason?: string } = {}): void {
  if (!hasEnded(info)) Object.assign(info, { status, state: STATES[status], ...more });
}

/** Sets by name, which start out empty. */
export class Groups<Member> extends Map<string, Set<Member>> {
  of(name: string): Set<Member> {
    return this.get(name) ?? (this.set(name, new Set()).get(name) as Set<Member>);
  }
}

const bytesOf = (value: unknown) => Buffer.from(String(value)).toString("latin1");

function* mistakesIn(task: Stored["task"]): Generator<string, undefined> {
  for (const [name, max] of Object.entries(COUNTS)) {
    const value = task[name] ?? 1;
    if (!/^\d+$/.test(String(value)) || Number(value) < 1 || Number(value) > max) yield `${name} must be a whole number from 1 to ${max}`;
  }
  for (const name of DURATIONS) if (Number(task[name]) > 3653 * 86400) yield `${name} must be at most 10 years`;
  for (const [name, pattern] of Object.entries(TEXTS)) {
    const wrong = [task[name] ?? []].flat().find((text) => !pattern.test(bytesOf(text)));
    if (wrong !== undefined) yield `${name} is empty, is too long, or has a value that is not allowed: '${String(wrong).slice(0, 100)}'`;
  }
  const { after = [], parent } = task;
  const headers = Object.entries(task.headers ?? {});
  if ([task.labels].flat().length > 8) yield "a task may have 8 labels";
  if (after.length > 16 || new Set([...after, parent]).size <= after.length) yield "after may name 16 tasks, each once, and not the parent";
  if (headers.length > 64) yield "a task may have 64 headers";
  if (!headers.every(([name, value]) => KEY.test(bytesOf(name)) && typeof (value ?? "") === "string")) {
    yield "a header needs a name of 1 to 200 bytes, and a string as its value";
  }
  if (Number(task.backoffMin) > Number(task.backoffMax)) yield "the shortest backoff is longer than the longest";
  if (task.runAt && (task.delay || task.maxDelay)) yield "at excludes delay and maxDelay";
  if (task.withCompletion && !parent) yield "withCompletion needs a parent";
}

/**
 * Its clock moves only when no task is ready, so delays decide the order and take no time.
 * A task is looked at again only after a change to itself, to a child, or to a task that holds it up.
 */
export class Rules<Entry extends Stored> {
  now = 0;
  readonly openChildren = new Groups<Entry>();
  readonly #failedChildren = new Groups<Entry>();
  readonly #heldUpBy = new Groups<Entry>();
  readonly #lastWithKey = new Map<string, Entry>();
  /** Each sweep settles tasks from the oldest to the newest. */
  readonly #stale = new Heap<[sweep: number, id: number]>();
  #reached = { sweep: 0, id: 0 };
  /** Some of these are outdated. */
  readonly #waiting = new Heap<[start: number, negatedPriority: number, id: number]>();
  readonly #store: Store<Entry>;

  constructor(store: Store<Entry>) {
    this.#store = store;
  }

  refusalOf(task: Stored["task"]): BatonError | undefined {
    const [mistake] = mistakesIn(task);
    if (mistake) return invalid(mistake);
    if (
      Buffer.byteLength(task.payload) > 1 << 20 ||
      Buffer.byteLength(
        Object.entries(task.headers ?? {})
          .flat()
          .join(""),
      ) > 16384
    ) {
      return new BatonError("too_large", "a task may have 1 MiB of input and 16 KiB of headers");
    }
    if (task.after?.some((id) => !this.#store.entries.has(id)))
      return new BatonError("not_found", "it runs after a task that does not exist");
    const isFull = task.parent && this.openChildren.of(task.parent).size >= 1024;
    return isFull ? new BatonError("too_large", "its parent has 1,024 unfinished children, which is the limit") : undefined;
  }

  add(entry: Entry): void {
    const { queue, latest, orderKey = latest } = entry.task;
    if (orderKey) {
      entry.ahead = this.#lastWithKey.get(`${queue} ${orderKey}`);
      this.#lastWithKey.set(`${queue} ${orderKey}`, entry);
    }
    this.changed(entry);
  }

  /** Must follow each change to a task, except for the start of an attempt. */
  changed(entry: Entry): void {
    const { task, info, discarded } = entry;
    for (const other of [entry, this.#store.entries.get(task.parent ?? ""), ...this.#heldUpBy.of(info.taskId)]) this.#touch(other);
    this.#heldUpBy.delete(info.taskId);
    if (!task.parent) return;
    const isFailed = hasEnded(info) && info.status !== "SUCCESS" && !task.awaited && !discarded;
    this.openChildren.of(task.parent)[hasEnded(info) ? "delete" : "add"](entry);
    this.#failedChildren.of(task.parent)[isFailed ? "add" : "delete"](entry);
  }

  /** Yields the task that runs next and moves the clock to its start, as many times as there are unfinished tasks. */
  *round(serves: (entry: Entry) => boolean): Generator<Entry> {
    const unfinished = [...this.#store.entries.values()].filter(({ info }) => !hasEnded(info));
    for (const entry of unfinished) this.#touch(entry);
    this.settle();
    let left = unfinished.length;
    for (const [start, , id] of this.#waiting.take()) {
      const entry = this.#store.entries.get(String(id)) as Entry;
      const mayRun = ["ready", "delayed"].includes(entry.info.state) && this.#store.isDue(entry) && serves(entry);
      if (!mayRun || start !== Math.max(entry.dueAt, this.now)) continue;
      this.now = start;
      yield entry;
      this.changed(entry);
      if (--left === 0) return;
      this.settle();
    }
  }

  show(entry: Entry): TaskInfo {
    this.settle(entry);
    const { taskType, taskName, orderKey, fairKey, parent } = entry.task;
    const { progress, waitsFor, ...info } = entry.info;
    const attempts = (info.attempts ?? 0) - Number(Boolean(waitsFor)); // An attempt that ends by waiting does not count.
    const counts = { priority: priorityOf(entry), attempts, childrenOpen: this.openChildren.of(info.taskId).size };
    const unfinished = hasEnded(info) ? {} : { progress, waitsFor: waitsFor?.signal && { signal: waitsFor.signal } };
    const resultType = info.result && "application/json";
    return JSON.parse(JSON.stringify({ ...info, ...counts, ...unfinished, taskType, taskName, orderKey, fairKey, parent, resultType }));
  }

  /** Gives the stale tasks their states, and ends those whose dependencies or children decide that. */
  settle(shown?: Entry): void {
    this.#touch(shown); // The clock may have reached its start.
    for (const [sweep, id] of this.#stale.take()) {
      this.#reached = { sweep, id };
      const entry = this.#store.entries.get(String(id)) as Entry;
      if (!hasEnded(entry.info)) this.#update(entry);
    }
    this.#reached = { sweep: 0, id: 0 };
  }

  #touch(entry?: Entry): void {
    const id = Number(entry?.info.taskId);
    if (entry) this.#stale.push(this.#reached.sweep + Number(id <= this.#reached.id), id);
  }

  /** One failed and one unfinished child stand for all. */
  #decidingChildren(id: string): TaskInfo[] {
    const [failed] = this.#failedChildren.of(id);
    const children = failed ? [failed.info] : [];
    for (const { task, info } of this.openChildren.of(id)) if (!task.awaited) return [...children, info];
    return children;
  }

  #update(entry: Entry): void {
    const { task, info, returned } = entry;
    const { onFailed = "fail" } = task;
    while (entry.ahead && hasEnded(entry.ahead.info)) entry.ahead = entry.ahead.ahead;
    const awaited = returned ? this.#decidingChildren(info.taskId) : this.#store.dependencies(task);
    const missing = awaited.filter((other) => other.status !== "SUCCESS" && !(hasEnded(other) && onFailed === "ignore"));
    const failed = onFailed === "fail" && missing.find(hasEnded);
    if (failed) {
      const reason = returned ? "one of its children failed" : `it was to run after task ${failed.taskId}, which failed`;
      finish(entry, "FAILED", { reason });
    } else if (returned && missing.length === 0) finish(entry, "SUCCESS");
    if (hasEnded(info)) {
      this.changed(entry);
      return;
    }
    const [parent, isDue] = [this.#store.entries.get(task.parent ?? ""), this.#store.isDue(entry)];
    const isPending = task.withCompletion && parent?.info.status === "RUNNING" && parent.token === task.parentToken;
    if (isPending) missing.push(parent.info);
    if (entry.ahead) missing.push(entry.ahead.info);
    for (const { taskId } of missing) this.#heldUpBy.of(taskId).add(entry);
    if (info.status === "RUNNING") info.state = "claimed";
    else if (isPending) info.state = "pending";
    else if (missing.length > 0 || !(isDue || info.waitsFor?.delay)) info.state = "blocked";
    else info.state = isDue && entry.dueAt <= this.now ? "ready" : "delayed";
    if (info.status !== "RUNNING") info.status = info.state === "ready" ? "PENDING" : "SCHEDULED";
    if (isDue && missing.length === 0) this.#waiting.push(Math.max(entry.dueAt, this.now), -priorityOf(entry), Number(info.taskId));
  }
}

const priorityOf = ({ task }: Stored) => Number(task.priority ?? 5);
