// What an attempt knows of its task's signals, messages, cancel request and clock, and which of them ends a wait.
import type { Source } from "../values/journal.js";
import type { Mail, WorkflowView } from "../values/records.js";
import { now } from "../values/values.js";

const POLL_INTERVAL_MS = 250;

/** `due` is by the task's clock. */
export type Wanted = { signals: string[]; messages: string[]; due: number | undefined };
/** What ends a wait. A timeout has no value. */
export type Cause = Source & Omit<Mail, "name">;

export const byTime = (a: Cause, b: Cause) => a.clock - b.clock || a.number - b.number;

export class Inbox {
  view: WorkflowView;
  /** Whatever has arrived before this time is in the view. */
  knownUntil: number;
  /** When to read again while a step runs. */
  pollAt: number;
  /** How far `clock` may have lagged behind the cluster's. */
  lag = 0;
  /** A save has told of news that the view lacks. */
  isStale = false;
  readonly #read: () => Promise<WorkflowView>;
  readonly #taken = new Set<number>();
  /** The task's clock minus this process's. It never shrinks, so that the time never runs backwards. */
  #offset: number;

  constructor(view: WorkflowView, read: () => Promise<WorkflowView>) {
    this.view = view;
    this.#read = read;
    this.#offset = view.clock - 1000 * now();
    this.knownUntil = view.clock;
    this.pollAt = view.clock + POLL_INTERVAL_MS;
  }

  /** The task's clock in milliseconds. It lags behind the cluster's by the time that an answer takes. */
  get clock(): number {
    return this.#offset + 1000 * now();
  }

  get unread(): Mail[] {
    return this.view.messages.filter(({ number }) => !this.#taken.has(number));
  }

  async look(): Promise<void> {
    const askedAt = this.clock;
    const view = await this.#read();
    if (view.news >= this.view.news) this.view = view;
    this.#offset = Math.max(this.#offset, view.clock - 1000 * now());
    this.lag = Math.max(this.lag, view.clock + 1 - askedAt);
    this.knownUntil = Math.max(askedAt, view.clock);
    this.pollAt = this.clock + POLL_INTERVAL_MS;
    this.isStale = false;
  }

  saved(news: number, received: number[] = []): void {
    this.isStale ||= news > this.view.news;
    for (const number of received) this.#taken.add(number);
  }

  /** Returns what has come first, if anything has. What arrives after the timeout loses to it. */
  causeOf({ signals, messages, due = Infinity }: Wanted, clock: number): Cause | undefined {
    const causes: Cause[] = due <= clock ? [{ kind: "timeout", name: null, clock: due, number: Infinity }] : [];
    for (const mail of this.view.signals) if (signals.includes(mail.name)) causes.push({ ...mail, kind: "signal" });
    for (const name of messages) {
      const mail = this.unread.find((message) => message.name === name);
      if (mail) causes.push({ ...mail, kind: "message" });
    }
    return causes.sort(byTime)[0];
  }
}
