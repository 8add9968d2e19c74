// The marks that travel through the picture: one for each change of state that the stream tells, and no others.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { State, TaskEvent } from "../api/types";
import { secondsSince } from "../live/clock";
import { useNews } from "../live/stream";
import { Mark } from "../parts/state";
import { type Layout, type Place, wayOf, workerOf } from "./layout";

const MS_PER_POINT = 200;
const TRIPS_MAX = 60;
const WORKER_AWAITED_SECONDS = 3;
const MOVE_CAUSES = ["migrated", "migration_forced", "expired"];

type Trip = TaskEvent & { state: State; heardAt: number };

/** A new worker has its first task before it has a place in the picture. */
function awaitsWorker(trip: Trip, layout: Layout): boolean {
  const placed = layout.others || workerOf(trip, layout);
  return trip.state === "claimed" && !placed && secondsSince(trip.heardAt) < WORKER_AWAITED_SECONDS;
}

/** A task that goes straight to another agent travels along an arrow instead (moves.tsx). */
function withTrip(trips: Trip[], trip: Trip, layout: Layout): Trip[] {
  const before = trips.findLast(({ taskId }) => taskId === trip.taskId);
  const isMove =
    before && MOVE_CAUSES.includes(before.cause) && trip.cause === "granted" && before.worker !== trip.worker;
  if (isMove && workerOf(trip, layout)?.agent) return trips.filter((other) => other !== before);
  return [...trips, trip].slice(-TRIPS_MAX);
}

/** Moves the element that gets the returned ref along a way, once. */
export function useTravel(way: Place[], duration: number, onArrival: () => void) {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const frames = way.map(({ x, y }) => ({ transform: `translate(${x}cqw, ${y}cqh)` }));
    const animation = element.current?.animate(frames, { duration, fill: "both" });
    animation?.addEventListener("finish", onArrival);
  }, []);
  return element;
}

function Traveller({ trip, layout, onArrival }: { trip: Trip; layout: Layout; onArrival: () => void }) {
  const way = wayOf(trip, layout);
  const element = useTravel(way, MS_PER_POINT * way.length, onArrival);
  return (
    <div ref={element} class="traveller" data-task={trip.taskId}>
      <Mark state={trip.state} />
    </div>
  );
}

export function Travellers({ layout }: { layout: Layout }) {
  const [trips, setTrips] = useState<Trip[]>([]);
  const end = (trip: Trip) => setTrips((old) => old.filter((other) => other !== trip));
  useNews((news) => {
    if (news.kind !== "task" || !news.state || news.state === news.from || wayOf(news, layout).length === 0) return;
    const trip = { ...news, state: news.state, heardAt: Date.now() };
    setTrips((old) => withTrip(old, trip, layout));
  });

  // A task may be done within a millisecond; its trips are shown one after the other.
  const isNext = (trip: Trip) => trips.find(({ taskId }) => taskId === trip.taskId) === trip;
  const underWay = trips.filter((trip) => isNext(trip) && !awaitsWorker(trip, layout));
  return (
    <div class="travellers">
      {underWay.map((trip) => (
        <Traveller key={trip.cursor} trip={trip} layout={layout} onArrival={() => end(trip)} />
      ))}
    </div>
  );
}
