// Bounds how many actions run at once. The others wait in their order, each until its own deadline.
import { TimeoutError } from "../values/errors.js";
import { clearTimeout, setTimeout } from "../values/timers.js";

/** Even a caller with no time left gets this long, so that a last look at a task is not lost to a short queue. */
const PATIENCE_MIN = 0.5;
const TIMER_MS_MAX = 2 ** 31 - 1;

export class Turns {
  readonly #waiting = new Map<() => void, NodeJS.Timeout>();
  #free: number;

  constructor(free: number) {
    this.#free = free;
  }

  async take<T>(timeout: number, action: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--;
    else await this.#wait(Math.max(timeout, PATIENCE_MIN));
    return action().finally(() => this.#passOn());
  }

  #wait(timeout: number): Promise<void> {
    return new Promise((begin, reject) => {
      const giveUp = () => this.#waiting.delete(begin) && reject(new TimeoutError("too many requests of this app are waiting"));
      this.#waiting.set(begin, setTimeout(giveUp, Math.min(1000 * timeout, TIMER_MS_MAX)));
    });
  }

  #passOn(): void {
    const [next] = this.#waiting.keys();
    if (!next) return void this.#free++;
    clearTimeout(this.#waiting.get(next));
    this.#waiting.delete(next);
    next();
  }
}
