// The topics for views that are about something else: polled slowly, and empty where there can be none.
import { api, noneIfRefused } from "../api/rest";
import type { Topic } from "../api/types";
import { usePoll } from "../live/poll";
import { sum } from "../live/rate";

export const useTopics = () => usePoll(() => api.topics().catch(noneIfRefused), { every: 10 });

/** The subscriptions that feed this queue, or any queue. */
const feeding = (topics: Topic[] = [], queue?: string) =>
  topics.flatMap(({ subscriptions }) => subscriptions.filter((one) => !queue || one.queue === queue));

/** The events that have yet to become tasks of this queue, or of any queue. */
export const lagOf = (topics?: Topic[], queue?: string) => sum(feeding(topics, queue), ({ lag = 0 }) => lag);
