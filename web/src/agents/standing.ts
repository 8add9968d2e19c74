// What follows from a worker's entry: whether to show it, whether it is silent, and which tasks it would take.
import { isAgent, type Worker } from "../api/types";
import { duration } from "../words/format";

/** An agent sends a heartbeat every 2 s, and is offline after 6 s. */
const SILENT_SECONDS = 3;

/** A worker that ended by itself is no fault. */
export const isShown = ({ left, claims }: Worker) => !left || claims > 0;

/** For how long a worker has not been heard, while the center has not yet given up on it. */
export function silence({ agent, state, claims, silentFor }: Worker): string | undefined {
  const seconds = Math.floor(silentFor);
  const silent = agent ? state !== "offline" && seconds >= SILENT_SECONDS : state === "away" && claims > 0;
  return silent ? duration(seconds) : undefined;
}

export const isLive = ({ state }: Worker) => state !== "offline" && state !== "away" && state !== "draining";

export const queuesOf = (worker: Worker) => [
  ...new Set([...worker.queues, ...[...worker.tasks, ...(worker.serves ?? [])].map(({ queue }) => queue)]),
];

/** Other workers than agents take any type, but no task with labels. */
export const servesType = (worker: Worker, type: string) =>
  !isAgent(worker) || worker.types.some((served) => served.toUpperCase() === type.toUpperCase());

export const hasLabels = (worker: Worker, labels: string[]) =>
  labels.every((label) => isAgent(worker) && worker.labels.includes(label));
