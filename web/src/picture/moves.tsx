// Tasks that went from one agent to another, each drawn as an arrow along which its mark travels.
// They are found by comparing lists of workers, since a busy stream leaves most events out.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { isAgent, type Worker } from "../api/types";
import { secondsSince } from "../live/clock";
import { Mark } from "../parts/state";
import { reducedMotion } from "../settings";
import { arcBetween, type Layout, type Place } from "./layout";
import { useTravel } from "./travellers";

const SHOWN_SECONDS = 8;
const MOVES_MAX = 8;
const TRAVEL_MS = 1500;

export interface Move {
  taskId: string;
  from: string;
  to: string;
  time: number;
}

/** The moves of the last few seconds, oldest first. */
export function useMoves(workers?: Worker[]): Move[] {
  const sightings = useRef(new Map<string, { holder: string; time: number }>()).current;
  const [moves, setMoves] = useState<Move[]>([]);
  useLayoutEffect(() => {
    const time = Date.now();
    for (const { name, tasks } of workers?.filter(isAgent) ?? []) {
      for (const { taskId } of tasks) {
        const from = sightings.get(taskId)?.holder;
        if (from && from !== name) setMoves((old) => [...old, { taskId, from, to: name, time }].slice(-MOVES_MAX));
        sightings.set(taskId, { holder: name, time });
      }
    }
    // A task may wait a moment between two agents, so it is not forgotten at once.
    for (const [taskId, seen] of sightings) if (secondsSince(seen.time) > SHOWN_SECONDS) sightings.delete(taskId);
  }, [workers]);
  return moves.filter(({ time }) => secondsSince(time) < SHOWN_SECONDS);
}

function Passenger({ way }: { way: Place[] }) {
  const [arrived, setArrived] = useState(false);
  const element = useTravel(way, TRAVEL_MS, () => setArrived(true));
  return (
    <div ref={element} class="traveller" hidden={arrived}>
      <Mark state="claimed" />
    </div>
  );
}

function Arrow({ move, layout }: { move: Move; layout: Layout }) {
  const [from, to] = [move.from, move.to].map(
    (name) => layout.workers.find(({ workerId }) => workerId === name) ?? layout.others,
  );
  if (!from || !to || from === to) return null;
  const way = arcBetween(from, to);
  const tip = way.at(-1) ?? to;
  return (
    <div class="move" data-task={move.taskId} data-to={move.to} style={{ "--x": `${tip.x}%`, "--y": `${tip.y}%` }}>
      <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
        <polyline points={way.map(({ x, y }) => `${x},${y}`).join(" ")} />
      </svg>
      {!reducedMotion.value && <Passenger way={way} />}
    </div>
  );
}

export function Moves({ moves, layout }: { moves: Move[]; layout: Layout }) {
  return (
    <div class="travellers">
      {moves.map((move) => (
        <Arrow key={`${move.taskId} ${move.time}`} move={move} layout={layout} />
      ))}
    </div>
  );
}
