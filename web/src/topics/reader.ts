// Follows a topic as server-sent events, and keeps the latest. It skips none: if too many come, it pauses.
import { effect, signal } from "@preact/signals";
import { api, Refusal, tailUrl } from "../api/rest";
import type { TopicEvent } from "../api/types";
import { visible } from "../live/clock";
import { BYTES_SHOWN, beginningOf, payloadOf } from "../views/task-content";

/** So many are kept, and so many in one second pause the reader. */
const EVENTS_MAX = 200;
const START_CHARACTERS = 200;
const DRAW_MS = 100;
const REOPEN_MS = 2000;

export type Kept = ReturnType<typeof kept>;

/** Of the payload, only as much as can be shown. */
export function kept({ payload, payloadBase64, ...event }: TopicEvent) {
  const bytes = payloadOf({ payload, payloadBase64 });
  const data = bytes.slice(0, BYTES_SHOWN + 1);
  return { ...event, data, length: bytes.length, start: beginningOf(data).slice(0, START_CHARACTERS) };
}

export class TopicReader {
  /** Newest first. */
  readonly events = signal<Kept[]>([]);
  readonly gone = signal(0);
  readonly paused = signal<false | "asked" | "tooFast">(false);
  readonly live = signal(false);
  readonly error = signal<unknown>(undefined);
  private fresh: Kept[] = [];

  constructor(
    private readonly topic: string,
    private from: string | number,
    private readonly match: string,
  ) {}

  /** Returns a function that stops it. While it is paused or the tab is hidden, it has no connection. */
  start(): () => void {
    return effect(() => (visible.value && !this.paused.value ? this.keepOpen() : undefined));
  }

  private keepOpen(): () => void {
    let source: EventSource;
    let timer: number | undefined;
    let wanted = true;

    const close = () => {
      source.close();
      this.live.value = false;
    };
    const open = () => {
      const query = () => ({ from: this.from, match: this.match });
      source = new EventSource(tailUrl(this.topic, query()));
      this.listen(source);
      // A browser does not tell why a stream was refused, so the same is asked for as a page.
      source.onerror = async () => {
        close();
        const error = await api.readTopic(this.topic, { ...query(), limit: 1 }).then(
          () => undefined,
          (error: unknown) => error,
        );
        if (!wanted) return;
        this.error.value = error;
        if (!(error instanceof Refusal && error.status === 400)) timer = window.setTimeout(open, REOPEN_MS);
      };
    };

    open();
    return () => {
      wanted = false;
      clearTimeout(timer);
      close();
    };
  }

  private listen(source: EventSource): void {
    const on = <Data>(kind: string, take: (data: Data) => void) =>
      source.addEventListener(kind, (message) => take(JSON.parse(message.data)));
    let second = { began: 0, count: 0 };

    on("ready", () => {
      this.live.value = true;
      this.error.value = undefined;
    });
    on<{ change: string }>("link", ({ change }) => {
      this.live.value = change === "up";
    });
    on<{ count: number }>("gone", ({ count }) => {
      this.gone.value += count;
      if (typeof this.from === "number") this.from += count;
    });
    on<{ next: number }>("caughtUp", ({ next }) => {
      this.from = next;
    });
    on("restart", () => {
      this.from = "first";
      this.fresh = [];
      this.events.value = [];
    });
    on<TopicEvent>("event", (event) => {
      this.from = event.offset + 1;
      if (this.fresh.push(kept(event)) === 1) setTimeout(() => this.draw(), DRAW_MS);
      if (performance.now() - second.began > 1000) second = { began: performance.now(), count: 0 };
      if (++second.count === EVENTS_MAX) this.paused.value = "tooFast";
    });
  }

  private draw(): void {
    this.events.value = [...this.fresh.splice(0).reverse(), ...this.events.value].slice(0, EVENTS_MAX);
  }
}
