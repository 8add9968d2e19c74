// Cluster queries shared by several views. Every view polls the center as a liveness check.
import { signal } from "@preact/signals";
import { api } from "../api/rest";
import type { Center, Worker } from "../api/types";
import { anyNews, Poll, usePoll } from "./poll";
import { type Sample, withSample } from "./samples";
import type { News } from "./stream";

const centerPoll = new Poll(api.center, { every: 2 });
centerPoll.start();

export const center = centerPoll.answer;
export const centerSamples = signal<Sample<Center>[]>([]);
center.subscribe((answer) => {
  centerSamples.value = withSample(centerSamples.peek(), answer);
});

export const useManagers = () => usePoll(api.managers, { every: 10, after: anyNews });
export const useWorkers = (cursor?: string) =>
  usePoll(() => api.workers({ limit: 100, cursor }), { every: 2, after: anyNews, soonest: 1 });

const NATURAL_ORDER = new Intl.Collator("en", { numeric: true });
export const byName = (a: Worker, b: Worker) => NATURAL_ORDER.compare(a.name, b.name);

function touchesDead(news: News): boolean {
  if (news.kind === "skipped") return Boolean(news.byState.dead);
  return news.kind === "task" && (news.state === "dead" || news.from === "dead");
}

/** Grouping reads up to 10,000 tasks, so it is polled least often. */
export const useDeadGroups = () =>
  usePoll(api.deadGroups, { every: 60, after: touchesDead, soonest: 10 }, Boolean(center.value.data?.dead));
