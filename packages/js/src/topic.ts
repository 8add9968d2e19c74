// A topic: publishing and reading its events, and handling them as the tasks of a subscription.

import type { Handler, Handlers } from "./handlers.js";
import type { Broker } from "./sending/broker.js";
import type { Request } from "./transport/connection.js";
import type { Duration } from "./values/errors.js";
import { warnOfLargeIntegers } from "./values/json.js";
import { decodeEvent, type PublishOptions, type StoredEvent, type TopicEvent } from "./values/records.js";
import { checkOptions, segment, toJson } from "./values/values.js";

/** `start` is "first", "end", an offset, a time, or a duration before now such as "10m". */
export type ReadOptions = { start?: string | number | Date; match?: string | readonly string[] };
type Page = { events: StoredEvent[]; cursor: string; caughtUp: boolean };

export class Topic<Payload = unknown> {
  readonly name: string;
  readonly #broker: () => Broker;
  readonly #handlers: Handlers;

  /** @internal */
  constructor(name: string, broker: () => Broker, handlers: Handlers) {
    this.name = name;
    this.#broker = broker;
    this.#handlers = handlers;
  }

  /** Creating a topic again with the same settings is harmless. */
  async create(settings: { compact?: boolean; keepAge?: Duration; keepBytes?: number | string } = {}): Promise<void> {
    const body = toJson({ ...settings, name: this.name }, "a setting");
    await this.#broker().cluster.ask({ method: "POST", path: "/topics", body });
  }

  /** Returns the event's offset. If the answer is lost, it throws OutcomeUnknown and does not publish again. */
  async publish(payload: Payload, options: PublishOptions = {}): Promise<number> {
    return this.#broker().publish(this.name, { ...options, payload: toJson(payload, "the payload") });
  }

  /** Yields the events from `start`, by default the first, until it has caught up. */
  async *read(options: ReadOptions = {}): AsyncGenerator<TopicEvent<Payload>, void> {
    checkOptions(options, ["start", "match"]);
    const { start = "first", match = [] } = options;
    const patterns = [match].flat().map((pattern) => `&match=${segment(pattern)}`);
    for (let place = `from=${segment(start instanceof Date ? start.toJSON() : String(start))}`; ;) {
      const page = await this.#ask<Page>("GET", `/events?${place}${patterns.join("")}`);
      for (const event of page.events) {
        warnOfLargeIntegers(event.payload, `event ${event.offset} of topic ${this.name}`, this.#handlers.log.warn);
        yield decodeEvent<Payload>(event);
      }
      if (page.caughtUp) return;
      place = `cursor=${segment(page.cursor)}`;
    }
  }

  /** Turns each matching event from `start` on, by default the end, into a task of the queue. */
  async subscribe(queue: string, { start, ...rest }: ReadOptions & { ahead?: number } = {}): Promise<void> {
    await this.#ask("PUT", `/subscriptions/${segment(queue)}`, toJson({ from: start, ...rest }, "an option"));
  }

  /** Has this app's workers handle the tasks that a subscription puts into the queue. */
  on(options: { queue: string }, handler: Handler<TopicEvent<Payload>, unknown>): void {
    checkOptions(options, ["queue"]);
    this.#handlers.addSubscriber({ name: this.name, queue: options.queue, handler, keepsResult: false });
  }

  #ask<T>(method: Request["method"], path: string, body?: string): Promise<T> {
    return this.#broker().cluster.ask({ method, path: `/topics/${segment(this.name)}${path}`, body });
  }
}
