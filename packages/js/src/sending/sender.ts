// Sends tasks in lists, and numbers them so that a repeated try makes no second task at any manager.
// A list has a producer id to itself until all its items are decided, so a list that is stuck holds up no other.
import { randomBytes } from "node:crypto";
import { type Cluster, Retries } from "../transport/cluster.js";
import { BatonError, OutcomeUnknown } from "../values/errors.js";
import { causeOf, errorOf, type Problem } from "../values/problems.js";
import type { NewTask } from "../values/records.js";
import { setImmediate } from "../values/timers.js";

const LIST_ITEMS_MAX = 1024;
const LIST_BYTES_MAX = 512 << 10;
const TASK_BYTES_MAX = (8 << 20) - 64;
const LISTS_MAX = 256;
/** An item that is refused with one of these codes cannot have been stored by an earlier try. */
const ALWAYS_REFUSED = ["invalid_argument", "conflict"];
const NO_OUTCOME = { code: "internal", detail: "the answer does not mention the task", outcomeUnknown: true };

type Created = { taskId: string; duplicate?: boolean };
export type Outcome = Created | BatonError;
type Producer = { id: string; next: number };
/** Only a handler's send has this. It is told whether any task of the send may have been stored. */
export type MayPostpone = (maybeStored: boolean) => boolean;
/** What the items of one call have in common. It gets a `refusal` when it gives up for want of memory. */
type Send = { mayPostpone: MayPostpone | undefined; maybeStored: boolean; refusal?: Problem };
type Item = { json: string; bytes: number; seq: number; inDoubt: boolean; send: Send; settle(outcome: Outcome): void };

export class Sender {
  readonly #cluster: Cluster;
  readonly #idleProducers: Producer[] = [];
  readonly #groups = new Map<string | symbol, Item[]>();
  #lists = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Single tasks of one turn of the event loop share a list, unless they could have different things to wait for. */
  send(tasks: NewTask[], mayPostpone?: MayPostpone): Promise<Outcome[]> {
    const [first] = tasks;
    if (!first) return Promise.resolve([]);
    const needsCenter = Boolean(first.requestId ?? first.orderKey ?? first.latest ?? first.after ?? first.parent);
    const key = tasks.length === 1 ? `${needsCenter} ${Boolean(mayPostpone)} ${first.queue}` : Symbol();
    const encoded = tasks.map((task) => JSON.stringify(task));
    if (this.#groups.size === 0) setImmediate(() => this.#flush());
    const group = this.#groups.get(key) ?? [];
    this.#groups.set(key, group);
    const send: Send = { mayPostpone, maybeStored: false };
    const enqueue = (json: string, settle: Item["settle"]) => {
      const bytes = Buffer.byteLength(json);
      if (bytes <= TASK_BYTES_MAX) group.push({ json, bytes, seq: 0, inDoubt: false, send, settle });
      else settle(new BatonError("too_large", `the task has ${bytes} bytes, which is more than a request can carry`));
    };
    return Promise.all(encoded.map((json) => new Promise<Outcome>((settle) => enqueue(json, settle))));
  }

  #flush(): void {
    for (const [key, items] of this.#groups) {
      if (this.#lists >= LISTS_MAX) return;
      this.#groups.delete(key);
      void this.#sendInOrder(items);
    }
  }

  async #sendInOrder(items: Item[]): Promise<void> {
    this.#lists++;
    let producer = this.#idleProducers.pop() ?? newProducer();
    let obstacle: Problem | undefined;
    for (const list of cutIntoLists(items)) {
      obstacle ??= list[0]?.send.refusal; // A send that spans several lists shares them with no other.
      if (obstacle) for (const item of list) giveUp(item, obstacle);
      else obstacle = await this.#sendList(list, producer);
      // The cluster remembers only so many repeats of one producer.
      if (list.some((item) => item.inDoubt)) producer = newProducer();
    }
    this.#idleProducers.push(producer);
    if (this.#lists-- === LISTS_MAX) this.#flush();
  }

  /** Settles every item. If it gives up, it returns the last problem. */
  async #sendList(list: Item[], producer: Producer): Promise<Problem | undefined> {
    for (const item of list) item.seq = producer.next++;
    let retries = new Retries(this.#cluster.settings);
    let repeat = false;
    for (let open = list; ;) {
      const manager = this.#cluster.current;
      const refused = await this.#tryList(open, producer, repeat, retries.patience());
      if (refused.size > 0) this.#cluster.leave(manager);
      const advanced = refused.size < open.length;
      giveUpToPostpone(refused);
      const [problem] = refused.values();
      if (!problem) return undefined;
      open = [...refused.keys()];
      if (open.some((item) => item.inDoubt)) repeat = true;
      else if (advanced) retries = new Retries(this.#cluster.settings); // A bounded queue takes a long list bit by bit.
      if (await retries.pause(problem)) continue;
      for (const [item, itsProblem] of refused) giveUp(item, itsProblem);
      return problem;
    }
  }

  /** Settles the items that this try decides, and returns the others. */
  async #tryList(items: Item[], producer: Producer, repeat: boolean, patience: number): Promise<Map<Item, Problem>> {
    const first = items[0]?.seq;
    const path = `/tasks?producer=${producer.id}&seq=${first}&resolvedBelow=${first}${repeat ? "&repeat=true" : ""}`;
    const body = `[${items.map(({ seq, json }, index) => (seq - index === first ? json : `{"seq":${seq},${json.slice(1)}`))}]`;
    type Answered = { tasks?: (Created & { error?: Problem })[]; centerAway?: boolean };
    const fromHandler = Boolean(items[0]?.send.mayPostpone);
    const answer = await this.#cluster.tryOnce<Answered>({ method: "POST", path, body, fromHandler }, patience);
    if (answer.value?.centerAway) await this.#cluster.seekCenter(); // Its tasks cannot run until it reaches a center again.
    const refused = new Map<Item, Problem>();
    items.forEach((item, index) => {
      const outcome = answer.value?.tasks?.[index];
      const problem: Problem = answer.problem ?? outcome?.error ?? NO_OUTCOME;
      item.inDoubt ||= Boolean(problem.outcomeUnknown);
      item.send.maybeStored ||= item.inDoubt || Boolean(outcome && !outcome.error);
      if (outcome && !outcome.error) item.settle(outcome);
      else if (problem.retryable || problem.outcomeUnknown) refused.set(item, problem);
      else if (outcome && ALWAYS_REFUSED.includes(problem.code)) item.settle(errorOf(problem));
      else giveUp(item, problem);
    });
    return refused;
  }
}

const newProducer = (): Producer => ({ id: randomBytes(16).toString("hex"), next: 1 });

function giveUp(item: Item, problem: Problem): void {
  item.settle(item.inDoubt ? new OutcomeUnknown("the task", problem.detail, causeOf(problem)) : errorOf(problem));
}

/** Several handlers may share a list, so each send decides for itself whether it waits for memory. */
function giveUpToPostpone(refused: Map<Item, Problem>): void {
  for (const [item, problem] of refused) {
    const { send } = item;
    if (problem.cause === "memory_full" && send.mayPostpone?.(send.maybeStored)) send.refusal = problem;
    if (!send.refusal) continue;
    giveUp(item, problem);
    refused.delete(item);
  }
}

function* cutIntoLists(items: Item[]): Generator<Item[]> {
  let list: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    if (list.length === LIST_ITEMS_MAX || (list.length > 0 && bytes + item.bytes > LIST_BYTES_MAX)) {
      yield list;
      list = [];
      bytes = 0;
    }
    list.push(item);
    bytes += item.bytes;
  }
  if (list.length > 0) yield list;
}
