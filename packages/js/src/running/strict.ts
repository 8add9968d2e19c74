// The cluster's rules for `app.testing({ strict: true })`: what it refuses, which task runs next, and what it shows of a task.
import { BatonError, invalid } from "../values/errors.js";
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

/** Its clock moves only when no task is ready, so delays decide the order and take no time. */
export class Rules<Entry extends Stored> {
  now = 0;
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
    const isFull = task.parent && this.#openChildren(task.parent) >= 1024;
    return isFull ? new BatonError("too_large", "its parent has 1,024 unfinished children, which is the limit") : undefined;
  }

  /** Returns the task that runs next, and moves the clock to its start. */
  next(serves: (entry: Entry) => boolean): Entry | undefined {
    this.settle();
    const startOf = ({ dueAt }: Entry) => Math.max(dueAt, this.now);
    const [first] = [...this.#store.entries.values()]
      .filter((entry) => ["ready", "delayed"].includes(entry.info.state) && this.#store.isDue(entry) && serves(entry))
      .sort((a, b) => startOf(a) - startOf(b) || priorityOf(b) - priorityOf(a));
    if (first) this.now = startOf(first);
    return first;
  }

  show(entry: Entry): TaskInfo {
    this.settle();
    const { taskType, taskName, orderKey, fairKey, parent } = entry.task;
    const { progress, waitsFor, ...info } = entry.info;
    const attempts = (info.attempts ?? 0) - Number(Boolean(waitsFor)); // An attempt that ends by waiting does not count.
    const counts = { priority: priorityOf(entry), attempts, childrenOpen: this.#openChildren(info.taskId) };
    const unfinished = hasEnded(info) ? {} : { progress, waitsFor: waitsFor?.signal && { signal: waitsFor.signal } };
    const resultType = info.result && "application/json";
    return JSON.parse(JSON.stringify({ ...info, ...counts, ...unfinished, taskType, taskName, orderKey, fairKey, parent, resultType }));
  }

  /** Gives each task its state, and ends those whose dependencies or children decide that. */
  settle(): void {
    for (let again = true; again;) {
      const keys = new Set<string>();
      const unfinished = [...this.#store.entries.values()].filter(({ info }) => !hasEnded(info));
      for (const entry of unfinished) this.#update(entry, keys);
      again = unfinished.some(({ info }) => hasEnded(info));
    }
  }

  /** `keys` collects the ordering keys of the unfinished tasks. */
  #update(entry: Entry, keys: Set<string>): void {
    const { task, info, returned } = entry;
    const { onFailed = "fail", latest, orderKey = latest } = task;
    const children = () => this.#children(info.taskId).filter((child) => !child.task.awaited && !child.discarded);
    const awaited = returned ? children().map((child) => child.info) : this.#store.dependencies(task);
    const missing = awaited.filter((other) => other.status !== "SUCCESS" && !(hasEnded(other) && onFailed === "ignore"));
    const failed = onFailed === "fail" && missing.find(hasEnded);
    if (failed) {
      const reason = returned ? "one of its children failed" : `it was to run after task ${failed.taskId}, which failed`;
      finish(entry, "FAILED", { reason });
    } else if (returned && missing.length === 0) finish(entry, "SUCCESS");
    if (hasEnded(info)) return;
    const [key, parent, isDue] = [`${task.queue} ${orderKey}`, this.#store.entries.get(task.parent ?? ""), this.#store.isDue(entry)];
    if (info.status === "RUNNING") info.state = "claimed";
    else if (task.withCompletion && parent?.info.status === "RUNNING" && parent.token === task.parentToken) info.state = "pending";
    else if (missing.length > 0 || (orderKey && keys.has(key)) || !(isDue || info.waitsFor?.delay)) info.state = "blocked";
    else info.state = isDue && entry.dueAt <= this.now ? "ready" : "delayed";
    if (info.status !== "RUNNING") info.status = info.state === "ready" ? "PENDING" : "SCHEDULED";
    if (orderKey) keys.add(key);
  }

  #children(id: string): Entry[] {
    return [...this.#store.entries.values()].filter(({ task }) => task.parent === id);
  }

  #openChildren(id: string): number {
    return this.#children(id).filter(({ info }) => !hasEnded(info)).length;
  }
}

const priorityOf = ({ task }: Stored) => Number(task.priority ?? 5);
