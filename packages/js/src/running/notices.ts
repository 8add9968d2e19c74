// Asks for the tasks that the cluster has made dead without a worker's report, one at a time and beside the worker's slots.
import type { Cluster } from "../transport/cluster.js";
import { describe, type Notice } from "../values/records.js";
import { clearTimeout, setTimeout, sleep } from "../values/timers.js";
import { now } from "../values/values.js";
import type { Runner } from "./attempt.js";

const INTERVAL_MS = 2000;
const PATIENCE = 4;
const TYPES_MAX = 1024;
const TYPES_BYTES_MAX = 40_000;
/** After 90 s, the cluster would hand the notice to another worker. */
const HOOKS_MS = 60_000;

export class Notices {
  readonly #stopping = new AbortController();
  #deadline = Infinity;
  #running = false;

  /** An error counts as no notice, since daemons up to 0.4.0 lack the route. */
  async run(cluster: Cluster, queues: readonly string[], handlers: Runner): Promise<void> {
    const { signal } = this.#stopping;
    let done: string | undefined;
    let turn = 0;
    this.#running = true;
    while (!signal.aborted || done) {
      const [manager, max] = [cluster.current, signal.aborted ? 0 : undefined];
      const wishes = wishesOf(queues, handlers);
      const body = JSON.stringify({ ...wishes[turn % wishes.length], done, max });
      const request = { method: "POST", path: "/dead/notices", body } as const;
      const { value } = await cluster.tryOnce<{ notices?: Notice[] }>(request, PATIENCE, manager);
      if (value || max === 0) done = undefined;
      if (!value) cluster.leave(manager);
      const notice = now() < this.#deadline && value?.notices?.[0];
      if (!notice) turn++;
      if (!notice) await sleep(INTERVAL_MS / wishes.length, undefined, { signal, ref: false }).catch(() => {});
      else done = await tell(notice, handlers).then(() => notice.taskId);
    }
    this.#running = false;
  }

  stop(drain: number): void {
    this.#deadline = Math.min(this.#deadline, now() + drain);
    this.#stopping.abort();
  }

  /** Stops, and waits until the last notice is confirmed or the drain is over. */
  async finish(): Promise<void> {
    this.stop(Infinity);
    while (this.#running && now() < this.#deadline) await sleep(5);
  }
}

/** Another application may share a queue, so a worker names its types where it can. */
function wishesOf(queues: readonly string[], handlers: Runner): object[] {
  const { types, subscribed } = handlers.offer();
  const fits = types.length > 0 && types.length <= TYPES_MAX && Buffer.byteLength(types.join()) <= TYPES_BYTES_MAX;
  const typed = { queues: queues.filter((queue) => !subscribed.includes(queue)), types: fits ? types : undefined };
  return [typed, { queues: queues.filter((queue) => subscribed.includes(queue)) }].filter((wish) => wish.queues.length > 0);
}

function tell(notice: Notice, handlers: Runner): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      handlers.log.warn(`the hooks of onLastFailure for ${describe(notice)} have not ended in ${HOOKS_MS / 1000} s`);
      resolve();
    }, HOOKS_MS).unref();
    void handlers
      .reportDeath(notice, true)
      .then(resolve)
      .finally(() => clearTimeout(timer));
  });
}
