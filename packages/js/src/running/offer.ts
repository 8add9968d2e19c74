// The types that a worker runs, by queue. It runs a function from any of its queues, but names it only where it is expected.
import type { Claim } from "../values/records.js";
import type { Runner } from "./attempt.js";
import type { ServedQueue } from "./keeper/messages.js";

const TYPES_MAX = 1024;
const NAMES_BYTES_MAX = 48 << 10;

export class Offer {
  readonly #handlers: Runner;
  /** The types that have come from each queue, although it is not their own. */
  readonly #strays: Map<string, Set<string>>;

  constructor(queues: readonly string[], handlers: Runner) {
    this.#handlers = handlers;
    this.#strays = new Map([...queues].map((queue) => [queue, new Set()]));
  }

  /** A sender may choose another queue than the function's own. Returns whether that has changed the offer. */
  note({ queue, taskType = "" }: Claim): boolean {
    const [home, strays] = [this.#handlers.queueOf(taskType), this.#strays.get(queue)];
    return home !== undefined && home !== queue && strays?.has(taskType) === false && Boolean(strays.add(taskType));
  }

  /** A queue whose list does not fit takes any type, since a part of the list would cause false warnings. */
  served(): ServedQueue[] {
    const { types: all, subscribed } = this.#handlers.offer();
    let [typesLeft, bytesLeft] = [TYPES_MAX, NAMES_BYTES_MAX - Buffer.byteLength([...this.#strays.keys()].join(""))];
    return [...this.#strays].map(([queue, strays]) => {
      const isExpected = (type: string) => this.#handlers.queueOf(type) === queue || strays.has(type);
      const types = (this.#handlers.queues.has(queue) ? all.filter(isExpected) : all).sort();
      const bytes = Buffer.byteLength(types.join(""));
      if (types.length > typesLeft || bytes > bytesLeft) return { queue, types: [], anyType: true };
      typesLeft -= types.length;
      bytesLeft -= bytes;
      return { queue, types, anyType: subscribed.includes(queue) };
    });
  }
}
