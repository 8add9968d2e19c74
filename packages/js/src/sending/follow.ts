// Turns repeated looks at a task into the items of `run.follow()`. Between two looks it holds no connection and no timer.
import { BatonError, TimeoutError } from "../values/errors.js";
import { hasEnded, type TaskInfo } from "../values/records.js";
import { sleep } from "../values/timers.js";
import { now } from "../values/values.js";

const PAUSE_MIN = 0.025;
const PAUSE_MAX = 0.25;
/** How long a part of the log may be out of reach, as during a failover, before it counts as a gap. */
const GAP_PATIENCE = 30;

export type Followed =
  | { type: "output"; text: string; attempt: number }
  | { type: "progress"; percent: number; text: string }
  | { type: "gap"; bytes: number; attempt: number };

export type LogPiece = { attempt?: number; text?: string; omittedBytes?: number; unavailableBytes?: number };
/** A task, and then the page of its log that begins at the cursor. In this order, the log of a task that has ended is whole. */
export type News = { info: TaskInfo; pieces: LogPiece[]; cursor: string; more: boolean };
type Look = (id: string, cursor: string, timeout: number | undefined) => Promise<News>;

export async function* follow(look: Look, id: string, deadline: number, signal?: AbortSignal): AsyncGenerator<Followed, void> {
  let [cursor, reported, obstacle, pause, gapAt] = ["", "", "", PAUSE_MIN, Infinity];
  const left = () => Math.max(0, deadline - now());
  for (;;) {
    const news = await unlessAborted(() => look(id, cursor, deadline === Infinity ? undefined : left()), signal).catch((error) => {
      // An outage is waited out, unless there was no manager from the start.
      if (!(error instanceof BatonError && error.retryable) || (!obstacle && deadline === Infinity)) throw error;
      obstacle = error.message;
    });
    if (news) {
      const { info, pieces, more } = news;
      const unavailable = pieces.some((piece) => piece.unavailableBytes);
      gapAt = unavailable ? Math.min(gapAt, now() + GAP_PATIENCE) : Infinity;
      obstacle = unavailable ? "a part of its log is unavailable" : `it is ${info.status}`;
      if (info.replacedBy) {
        [id, cursor] = [info.replacedBy, ""];
        continue;
      }
      if (!unavailable || now() >= gapAt) {
        const items = pieces.map(itemOf);
        const progress = JSON.stringify(info.progress) ?? reported;
        if (progress !== reported) items.push({ type: "progress", percent: info.progress?.percent ?? 0, text: info.progress?.text ?? "" });
        [cursor, reported, pause] = [news.cursor, progress, items.length > 0 ? PAUSE_MIN : pause];
        for (const item of items) {
          signal?.throwIfAborted();
          yield item;
        }
        if (hasEnded(info) && !more) return;
        if (more && left() > 0) continue;
      }
    }
    if (left() === 0) throw new TimeoutError(`following task ${id} has timed out: ${obstacle}`);
    await sleep(1000 * Math.min(pause, left()), undefined, { signal }).catch(() => signal?.throwIfAborted());
    pause = Math.min(2 * pause, PAUSE_MAX);
  }
}

function itemOf({ attempt = 0, text, omittedBytes, unavailableBytes }: LogPiece): Followed {
  return text === undefined ? { type: "gap", bytes: omittedBytes ?? unavailableBytes ?? 0, attempt } : { type: "output", text, attempt };
}

/** Throws the signal's reason at once, without waiting for an answer that may be late. */
export async function unlessAborted<T>(action: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  signal?.throwIfAborted();
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    action()
      .finally(() => signal?.removeEventListener("abort", abort))
      .then(resolve, reject);
  });
}
