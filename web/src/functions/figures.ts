// The figures of functions (task types): how they are fetched, ranked and written.
import { api, nullIfTooOld, type Query } from "../api/rest";
import type { TaskType } from "../api/types";
import { maySome } from "../live/caller";
import { anyNews, usePoll } from "../live/poll";
import { UNIT_SECONDS, type Unit } from "../live/rate";
import { useSteadyOrder } from "../live/steady-order";
import { number } from "../words/format";

/** The data is null if the cluster is too old to have them. */
export const useTypes = (query: Query = {}) =>
  usePoll(() => api.types(query).catch(nullIfTooOld), {
    every: 10,
    after: anyNews,
    soonest: 5,
    only: () => maySome("look"),
  });

/** A queue's name has no spaces. */
export const keyOf = ({ queue, type }: TaskType) => `${queue} ${type}`;

/** Tasks done in one `unit`. A shorter span than that is not scaled up. */
export const donePer = ({ total, span }: TaskType, unit: Unit) =>
  (total.done * UNIT_SECONDS[unit]) / Math.max(span, UNIT_SECONDS[unit]);

export const rareNumber = (value: number) => (value > 0 && value < 0.1 ? `< ${number(0.1)}` : number(value));

/** Of the attempts that have ended. */
export const failedShare = ({ total: { failed, done } }: TaskType) =>
  `${rareNumber((100 * failed) / (failed + done || 1))} %`;

const urgency = ({ unserved, failingFor }: TaskType) => (unserved ? 2 : failingFor === undefined ? 0 : 1);
const activity = ({ total, waiting, running }: TaskType) => total.done + total.failed + waiting + running;

/** Unserved functions, then failing ones, then the busiest. Among equals, one moves up only when it is twice as busy. */
export const useByImportance = (types?: TaskType[]) =>
  useSteadyOrder(
    types?.toSorted((a, b) => urgency(b) - urgency(a) || activity(b) - activity(a)),
    keyOf,
    (a, b) => (urgency(a) - urgency(b) || activity(a) - 2 * activity(b)) > 0,
  );
