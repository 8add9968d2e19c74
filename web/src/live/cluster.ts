// Cluster queries shared by several views, and whether the page's own manager and the center can be reached.

import { computed, effect } from "@preact/signals";
import { api, noneIfRefused, Refusal } from "../api/rest";
import type { Center, CenterMember, Worker } from "../api/types";
import { caller, loggedOut, may, maySome } from "./caller";
import { visible } from "./clock";
import { type Answer, anyNews, Poll, suspended, usePoll } from "./poll";
import type { News } from "./stream";

function started<T>(poll: Poll<T>) {
  poll.start();
  return poll.answer;
}

const ofCenter = (news: News) => news.kind === "center";
const ofManagers = (news: News) => news.kind === "manager";

const seesAll = () => may("look");

async function askWhoIsIn(): Promise<void> {
  try {
    caller.value = await api.whoAmI();
    loggedOut.value = "";
  } catch (error) {
    if (!(error instanceof Refusal) || ![401, 404].includes(error.status)) throw error;
    loggedOut.value = error.status === 401 ? error.message : "";
  }
}
// The stream begins anew when a right is lost.
started(new Poll(askWhoIsIn, { every: 30, after: () => false, soonest: 1, withoutCenter: true, only: () => true }));

/** The page's own manager. It answers at once, with or without the center. */
export const own = started(new Poll(api.info, { every: 2, after: ofCenter, soonest: 0, withoutCenter: true }));
effect(() => {
  suspended.value = own.value.data?.centerAwayFor !== undefined;
});

/** One after the other, so that an outage takes only one of the browser's connections. */
async function askCenters(): Promise<Center & { members: CenterMember[] }> {
  const leader = await api.center();
  if (!leader.voters) return { ...leader, members: [] };
  const known = asked.peek().data?.members ?? [];
  if (!visible.peek()) return { ...leader, members: known };
  const members = await api.centers().catch((error) => {
    // Behind a load balancer, this request may reach an older manager.
    if (error instanceof Refusal && error.status === 404) return known;
    throw error;
  });
  return { ...leader, members };
}

const ofNewLeader = (news: News) => news.kind === "center" && news.change === "up";
const asked = started(new Poll(askCenters, { every: 2, after: ofNewLeader, soonest: 0, only: seesAll }));
const AWAY = new Refusal(503, { code: "unavailable", detail: "the center is away" });

/** Its error is a Refusal if the center is lost, and anything else if the page's own manager is. */
export const center = computed((): Answer<Center> => {
  const error = own.value.error ?? (suspended.value ? AWAY : asked.value.error);
  const lacksRight =
    error instanceof Refusal && (error.status === 401 || (error === asked.value.error && error.status === 403));
  return { ...asked.value, error: lacksRight ? undefined : error };
});

/** As last heard: it stays so when the page's own manager is lost too. */
export const centerIsAway = () => suspended.value || center.value.error instanceof Refusal;

/** Empty if the cluster is too old to list them. Only a leader knows their states. */
export const centers = computed((): CenterMember[] => {
  const members = asked.value.data?.members ?? [];
  if (!centerIsAway()) return members;
  return members.map((one) => ({ ...one, role: one.role === "leader" ? "voter" : one.role, state: "unknown" }));
});

/** What the centers tell the page's own manager while it reaches no leader. Empty at other times. */
export function useSurvey(): CenterMember[] {
  const only = () => centerIsAway() && seesAll();
  const { data = [], error } = usePoll(() => api.centers("true"), { every: 2, withoutCenter: true, only });
  return centerIsAway() && !error ? data : [];
}

/** Whether the cluster is known to elect its leader. */
export const hasElections = () => (center.value.data?.voters ?? 1) > 1;

/** Whether payloads are meant to have other copies, so that they need not wait for their manager. */
export const hasCopies = () => (center.value.data?.replicas ?? 1) > 1;

/** Kept in every view, because it cannot be asked for when it is needed: once the page's own manager is lost. */
export const knownManagers = started(
  new Poll(api.managers, { every: 60, after: ofManagers, soonest: 1, only: seesAll }),
);

export const useManagers = () => usePoll(api.managers, { every: 10, after: anyNews, only: seesAll });
export const useWorkers = (cursor?: string) =>
  usePoll(() => api.workers({ limit: 100, cursor }), {
    every: 2,
    after: anyNews,
    soonest: 1,
    only: () => maySome("look"),
  });

/** Of one queue, or of the cluster. */
export const usePast = (queue?: string) =>
  usePoll(() => api.past(queue, "hour"), { every: 5, after: anyNews, only: () => may("look", queue) });

const hasAny = (list: () => Promise<unknown[]>) =>
  started(
    new Poll(async () => (await list().catch(noneIfRefused)).length > 0, { every: 60, only: () => maySome("look") }),
  );
const FILLED = new Map([
  ["topics", hasAny(api.topics)],
  ["exchanges", hasAny(api.exchanges)],
]);

/** The navigation leaves out topics and exchanges until the cluster has one. */
export const isTuckedAway = (view: string) => FILLED.has(view) && !FILLED.get(view)?.value.data;

const NATURAL_ORDER = new Intl.Collator("en", { numeric: true });
export const byName = (a: Worker, b: Worker) => NATURAL_ORDER.compare(a.name, b.name);

export function touchesDead(news: News): boolean {
  if (news.kind === "skipped") return Boolean(news.byState.dead);
  return news.kind === "task" && (news.state === "dead" || news.from === "dead");
}
