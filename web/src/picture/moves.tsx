// Tasks that went from one agent to another, each drawn as an arrow along which its mark travels.
// Events tell of them, however short the stay. A busy stream leaves most events out, so lists of workers are compared too.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { isAgent, type Worker } from "../api/types";
import { secondsSince } from "../live/clock";
import { useNews } from "../live/stream";
import { isPhase, Mark, type Phase } from "../parts/state";
import { reducedMotion } from "../settings";
import { arcBetween, type Layout, type Place } from "./layout";
import { useTravel } from "./travellers";

const SHOWN_SECONDS = 8;
/** For this long a list may be older than an event. */
const LIST_LAG_SECONDS = 3;
const MOVES_MAX = 8;
const TRAVEL_MS = 1500;

export interface Move {
  taskId: string;
  from: string;
  to: string;
  time: number;
  phase?: Phase;
}

interface Sighting {
  holder: string;
  time: number;
  /** It comes from an event. */
  heard?: boolean;
  phase?: Phase;
}

/** The moves of the last few seconds, oldest first. */
export function useMoves(workers?: Worker[]): Move[] {
  const sightings = useRef(new Map<string, Sighting>()).current;
  const [moves, setMoves] = useState<Move[]>([]);

  function sight(taskId: string, to: string, heard: boolean): void {
    const time = Date.now();
    const { holder: from, phase } = sightings.get(taskId) ?? {};
    if (from && from !== to) setMoves((old) => [...old, { taskId, from, to, time, phase }].slice(-MOVES_MAX));
    sightings.set(taskId, { holder: to, time, heard });
  }

  useNews((news) => {
    if (news.kind !== "task" || !news.worker) return;
    if (news.cause === "granted") {
      if (sightings.get(news.taskId)?.phase) sight(news.taskId, news.worker, true);
    } else if (isPhase(news.status) && news.state !== "claimed") {
      sightings.set(news.taskId, { holder: news.worker, time: Date.now(), heard: true, phase: news.status });
    }
  });

  useLayoutEffect(() => {
    for (const { name, tasks } of workers?.filter(isAgent) ?? []) {
      for (const { taskId } of tasks) {
        const last = sightings.get(taskId);
        if (!last?.heard || secondsSince(last.time) > LIST_LAG_SECONDS) sight(taskId, name, false);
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
