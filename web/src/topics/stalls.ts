// Tells a standstill from a moment's lag or an election, by comparing one list of topics with the earlier ones.
import type { Topic } from "../api/types.ts";

const STILL_MS = 10_000;

export interface WatchedTopic extends Topic {
  staysLeaderless: boolean;
  /** The queues that could take tasks, but whose subscription lags and does not move. */
  stalled: string[];
}

/** The result takes each new list with its time. */
export function stallWatcher(): (topics: Topic[], now: number) => WatchedTopic[] {
  let since = new Map<string, number>();
  return (topics, now) => {
    const before = since;
    since = new Map();
    const lasts = (...what: unknown[]) => {
      const key = what.join(" ");
      const start = before.get(key) ?? now;
      since.set(key, start);
      return now - start >= STILL_MS;
    };
    return topics.map((topic) => ({
      ...topic,
      staysLeaderless: !topic.leader && lasts(topic.shard),
      stalled: topic.subscriptions
        .filter(({ queue, position, lag, unfinished }) => lag && !unfinished && lasts(topic.shard, queue, position))
        .map(({ queue }) => queue),
    }));
  };
}
