// The positions of centers, managers and workers in the picture, and the paths of events.
import type { CenterMember, Manager, TaskEvent, Worker } from "../api/types";
import { byName } from "../live/cluster";

/** In percent of the picture, as styles/picture.css makes it. */
const NODE_HEIGHT = 13;
/** Closer than the managers, so that no center seems to belong to the manager below it. */
const CENTERS_APART = 25;
const MANAGERS_Y = 28;
/** The rest of the height is for their tasks. */
const WORKERS_Y = 62;
const ARC_HEIGHT = 9;
const ARC_GAP = 3;
const ARC_STEPS = 32;

/** In percent of the picture. */
export interface Place {
  x: number;
  y: number;
  width: number;
}

export interface Layout {
  /** Empty if there is only one, which is at CENTER. */
  centers: (CenterMember & Place)[];
  /** The center that the managers talk to. Absent while none leads. */
  leader?: Place;
  managers: (Manager & Place)[];
  workers: (Worker & Place)[];
  /** The workers that have no place of their own, gathered into one. */
  others?: Place & { workers: Worker[] };
}

export const CENTER: Place = { x: 50, y: 6.5, width: 50 };

const inRow = (y: number, index: number, count: number): Place => ({
  x: ((index + 0.5) * 100) / count,
  y,
  width: 94 / count,
});

function placeCenters(members: CenterMember[]): Pick<Layout, "centers" | "leader"> {
  if (members.length < 2) return { centers: [], leader: CENTER };
  const shrink = Math.min(1, (CENTERS_APART * members.length) / 100);
  const centers = members.map((member, index) => {
    const { x, y, width } = inRow(CENTER.y, index, members.length);
    return { ...member, x: CENTER.x + (x - CENTER.x) * shrink, y, width: width * shrink };
  });
  return { centers, leader: centers.find(({ role }) => role === "leader") };
}

export function layOut(centers: CenterMember[], managers: Manager[], workers: Worker[], workerPlaces: number): Layout {
  const crowded = workers.length > workerPlaces;
  const places = Math.min(workers.length, workerPlaces);
  const presentFirst = workers.toSorted(
    (a, b) =>
      Number(a.state === "away") - Number(b.state === "away") || Number(!a.agent) - Number(!b.agent) || byName(a, b),
  );
  const shown = presentFirst.slice(0, crowded ? places - 1 : places);
  // In the order of their managers, so that no lines cross.
  const column = (worker: Worker) => managers.findIndex((manager) => manager.name === worker.manager);
  shown.sort((a, b) => column(a) - column(b) || byName(a, b) || a.workerId.localeCompare(b.workerId));
  return {
    ...placeCenters(centers),
    managers: managers.map((manager, index) => ({ ...manager, ...inRow(MANAGERS_Y, index, managers.length) })),
    workers: shown.map((worker, index) => ({ ...worker, ...inRow(WORKERS_Y, index, places) })),
    others: crowded
      ? { workers: presentFirst.slice(shown.length), ...inRow(WORKERS_Y, places - 1, places) }
      : undefined,
  };
}

/** The ends of the line from one place to another: on the edges that face each other. */
export function lineBetween(from: Place, to: Place): [Place, Place] {
  const toEdge = (Math.sign(to.y - from.y) * NODE_HEIGHT) / 2;
  return [
    { ...from, y: from.y + toEdge },
    { ...to, y: to.y - toEdge },
  ];
}

/** Half an ellipse from one worker to another. It keeps clear of the lines to their managers. */
export function arcBetween(from: Place, to: Place): Place[] {
  const radius = (to.x - from.x) / 2 - ARC_GAP * Math.sign(to.x - from.x);
  return Array.from({ length: ARC_STEPS + 1 }, (_, step) => {
    const angle = (Math.PI * step) / ARC_STEPS;
    return {
      ...from,
      x: (from.x + to.x) / 2 - radius * Math.cos(angle),
      y: from.y - NODE_HEIGHT / 2 - ARC_GAP - ARC_HEIGHT * Math.sin(angle),
    };
  });
}

/** An event names a session, whereas an agent's id is its name. */
export const workerOf = (event: TaskEvent, { workers }: Layout) =>
  workers.find(({ agent, workerId }) => workerId === (agent ? event.worker : event.workerId));

/** The points that an event passes; none for what happens in the center alone. */
export function wayOf(event: TaskEvent, layout: Layout): Place[] {
  const worker = workerOf(event, layout);
  const manager = layout.managers.find(({ name }) => name === (event.manager ?? worker?.manager));
  const end = event.state === "claimed" || event.from === "claimed" ? (worker ?? layout.others) : undefined;
  const outwards = [layout.leader, manager, end].filter((place) => place !== undefined);
  const places = event.state === "claimed" ? outwards : outwards.reverse();
  return places.flatMap((place, index) => {
    const next = places[index + 1];
    return next ? lineBetween(place, next) : [];
  });
}
