// The marks that travel through the picture: one for each change of state that the stream tells, and no others.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { State, TaskEvent } from "../api/types";
import { secondsSince } from "../live/clock";
import { useNews } from "../live/stream";
import { Mark } from "../parts/state";
import { type Layout, wayOf } from "./layout";

const MS_PER_POINT = 200;
const TRIPS_MAX = 60;
const WORKER_AWAITED_SECONDS = 3;

type Trip = TaskEvent & { state: State; heardAt: number };

/** A new worker has its first task before it has a place in the picture. */
function awaitsWorker(trip: Trip, { workers, others }: Layout): boolean {
  const placed = others || workers.some(({ workerId }) => workerId === trip.workerId);
  return trip.state === "claimed" && !placed && secondsSince(trip.heardAt) < WORKER_AWAITED_SECONDS;
}

function Traveller({ trip, layout, onArrival }: { trip: Trip; layout: Layout; onArrival: () => void }) {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const frames = wayOf(trip, layout).map(({ x, y }) => ({ transform: `translate(${x}cqw, ${y}cqh)` }));
    const animation = element.current?.animate(frames, { duration: MS_PER_POINT * frames.length, fill: "both" });
    animation?.addEventListener("finish", onArrival);
  }, []);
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
    setTrips((old) => [...old, trip].slice(-TRIPS_MAX));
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
