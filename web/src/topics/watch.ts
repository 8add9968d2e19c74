// The topics for views that are about something else: polled slowly, and empty where there can be none.
import { useMemo } from "preact/hooks";
import { api, noneIfRefused } from "../api/rest";
import type { Topic } from "../api/types";
import { usePoll } from "../live/poll";
import { sum } from "../live/rate";
import { stallWatcher, type WatchedTopic } from "./stalls";

export interface WatchedTopics {
  topics: WatchedTopic[];
  /** The shards that have no copy left. */
  gone: number[];
}

export const useTopics = () => usePoll(() => api.topics().catch(noneIfRefused), { every: 10 });

export function useWatchedTopics() {
  const watch = useMemo(stallWatcher, []);
  async function load(): Promise<WatchedTopics> {
    const topics = watch(await api.topics().catch(noneIfRefused), Date.now());
    // Only its shard tells whether the copies of such a topic are away or gone.
    const shards = topics.some(({ sealed, leader }) => sealed && !leader) ? await api.shards() : [];
    return { topics, gone: shards.filter(({ copies }) => copies.length === 0).map(({ shard }) => shard) };
  }
  return usePoll(load, { every: 10, after: (news) => news.kind === "manager" });
}

/** The subscriptions that feed this queue, or any queue. */
export const feeding = (topics: Topic[] = [], queue?: string) =>
  topics.flatMap(({ subscriptions }) => subscriptions.filter((one) => !queue || one.queue === queue));

/** The events that have yet to become tasks of this queue, or of any queue. */
export const lagOf = (topics?: Topic[], queue?: string) => sum(feeding(topics, queue), ({ lag = 0 }) => lag);
