// Calls the hooks around the time in which an app has workers.
import { AsyncLocalStorage } from "node:async_hooks";
import { Hooks } from "./hooks.js";
import type { Log } from "./log.js";

const running = new AsyncLocalStorage<WorkerHooks>();

export class WorkerHooks {
  readonly start = new Hooks<() => unknown>();
  readonly stop = new Hooks<() => unknown>();
  #workers = 0;
  #started: Promise<void> | undefined;
  #stopped: Promise<void> | undefined;

  get isInside(): boolean {
    return running.getStore() === this;
  }

  /** Counts a worker in, and returns what it has to wait for, if anything. If that rejects, no worker is counted. */
  enter(): Promise<void> | undefined {
    if (this.#workers++ > 0) return this.#started;
    this.#started = this.start.all.length > 0 ? running.run(this, () => this.#start()) : this.#stopped;
    return this.#started;
  }

  /** Counts a worker out. The last one waits for the stop hooks. */
  async leave(log: Log): Promise<void> {
    if (--this.#workers > 0 || this.stop.all.length === 0) return;
    this.#stopped = running.run(this, async () => {
      for (const hook of this.stop.all) await (async () => hook())().catch((error) => log.error("a hook of onWorkerStop failed", error));
    });
    await this.#stopped;
  }

  async #start(): Promise<void> {
    try {
      await this.#stopped;
      for (const hook of this.start.all) await hook();
    } catch (error) {
      this.#workers = 0;
      throw error;
    }
  }
}
