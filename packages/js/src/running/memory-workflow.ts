// What the broker in memory keeps for one workflow: the pieces of its checkpoint, its signals, its inbox and its clock.
import type { Message } from "../sending/run.js";
import { BatonError } from "../values/errors.js";
import type { Problem } from "../values/problems.js";
import type { Mail, Save, WorkflowView } from "../values/records.js";
import { now, STORED_BYTES_MAX } from "../values/values.js";

const PIECES_MAX = 64;
const SIGNALS_MAX = 32;
const INBOX_MESSAGES_MAX = 256;
const INBOX_BYTES_MAX = 256 << 10;

type Kept = Omit<Mail, "value"> & { json: string };

export class WorkflowStore {
  /** A checkpoint that is not in pieces. */
  checkpoint: string | undefined;
  pieces: Buffer[] = [];
  news = 0;
  cancelRequested = false;
  #signals: Kept[] = [];
  #inbox: Kept[] = [];
  /** The clock runs only during attempts, so the time that a test takes between two drains lets nothing time out. */
  #seconds = 0;
  #runsSince: number | undefined;

  get #clock(): number {
    return Math.ceil(1000 * (this.#seconds + (this.#runsSince === undefined ? 0 : now() - this.#runsSince)));
  }

  skip(seconds: number): void {
    this.#seconds += seconds;
  }

  async duringAttempt<T>(attempt: () => Promise<T>): Promise<T> {
    this.#runsSince = now();
    try {
      return await attempt();
    } finally {
      this.skip(now() - this.#runsSince);
      this.#runsSince = undefined;
    }
  }

  /** The signals as a claim has them. */
  get signals(): Record<string, unknown> | undefined {
    return this.#signals.length > 0 ? Object.fromEntries(this.#signals.map(({ name, json }) => [name, JSON.parse(json)])) : undefined;
  }

  /** Returns false if the signal has another value already. */
  signal(name: string, json: string): boolean {
    const first = this.#signals.find((signal) => signal.name === name);
    if (first) return first.json === json;
    if (this.#signals.length === SIGNALS_MAX) {
      throw new BatonError("too_large", `the task already has ${SIGNALS_MAX} signals, which is the limit`);
    }
    this.#signals.push({ name, json, number: ++this.news, clock: this.#clock });
    return true;
  }

  message({ name, json, starts }: Message): void {
    const bytes = this.#inbox.reduce((sum, kept) => sum + Buffer.byteLength(kept.json), Buffer.byteLength(json));
    const factor = this.#inbox.some((kept) => kept.name === name) ? 1 : 2;
    if (this.#inbox.length >= factor * INBOX_MESSAGES_MAX || bytes > factor * INBOX_BYTES_MAX) {
      throw new BatonError("retry_later", `the task's inbox is full: it holds ${INBOX_MESSAGES_MAX} messages or 256 KiB`, true);
    }
    this.#inbox.push({ name, json, number: ++this.news, clock: this.#clock, ...(starts && { starts }) });
  }

  requestCancel(): void {
    if (!this.cancelRequested) this.news++;
    this.cancelRequested = true;
  }

  /** Whether a message that would have started the workflow has come since a worker saw this count of news. */
  hasStarterAfter(news: number): boolean {
    return this.#inbox.some(({ starts, number }) => starts && number > news);
  }

  /** Returns why the save is refused, and changes nothing then. */
  save({ checkpoint, keep, received = [], forgetSignals = [] }: Save): Problem | undefined {
    const fits = keep === undefined ? this.pieces.length === 0 : this.checkpoint === undefined && keep <= this.pieces.length;
    if (!fits) return { code: "conflict", detail: "the save does not fit the task's checkpoint" };
    if (keep === undefined) {
      this.checkpoint = checkpoint;
      return undefined;
    }
    const piece = Buffer.from(checkpoint);
    if (keep >= PIECES_MAX || piece.length > STORED_BYTES_MAX) {
      return { code: "too_large", detail: `a checkpoint may have ${PIECES_MAX} pieces of 1 MiB` };
    }
    this.pieces = [...this.pieces.slice(0, keep), piece];
    this.#inbox = this.#inbox.filter(({ number }) => !received.includes(number));
    this.#signals = this.#signals.filter(({ name }) => !forgetSignals.includes(name));
    return undefined;
  }

  /** The bytes from this offset of the joined pieces to the end of the piece that has it. */
  bytesFrom(offset: number): Uint8Array {
    let start = 0;
    for (const piece of this.pieces) {
      if (offset < start + piece.length) return piece.subarray(offset - start);
      start += piece.length;
    }
    return new Uint8Array();
  }

  /** After the task's end, the unread messages have lost their values. */
  view(hasEnded: boolean): Pick<WorkflowView, "clock" | "news" | "pieces" | "signals" | "messages" | "cancelRequested"> {
    const withValue = ({ json, ...mail }: Kept): Mail => ({ ...mail, value: JSON.parse(json) });
    const withoutValue = ({ json: _json, ...mail }: Kept): Mail => mail;
    return {
      clock: this.#clock,
      news: this.news,
      pieces: this.pieces.map(({ length }) => length),
      signals: this.#signals.map(withValue),
      messages: this.#inbox.map(hasEnded ? withoutValue : withValue),
      cancelRequested: this.cancelRequested,
    };
  }
}
