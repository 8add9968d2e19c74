// A state has a colour and a shape, the same everywhere. Its colour is in styles/base.css.
import { type Manager, type Skipped, STATES, type State, type WithProblems } from "../api/types";
import { words } from "../words";
import { number } from "../words/format";

const RING = "M6 1.5a4.5 4.5 0 0 0 0 9 4.5 4.5 0 0 0 0-9z";
const CLOCK = `${RING}M6 3.5V6h2.5`;
const CROSS = "M2.5 2.5l7 7m0-7l-7 7";
const DASH = "M2 6h8";

const OUTLINES: Record<State, string> = {
  ready: RING,
  delayed: CLOCK,
  blocked: CLOCK,
  pending: CLOCK,
  claimed: RING,
  held: "M4 2v8M8 2v8",
  done: RING,
  dead: CROSS,
  quarantined: CROSS,
  cancelled: DASH,
  void: DASH,
};
const FILLS: Partial<Record<State, string>> = { claimed: "M6 1.5a4.5 4.5 0 0 0 0 9z", done: RING };

export function Mark({ state }: { state: State }) {
  return (
    <svg class="mark" data-state={state} viewBox="0 0 12 12" aria-hidden="true">
      <path d={OUTLINES[state]} />
      {FILLS[state] && <path d={FILLS[state]} fill="currentColor" stroke="none" />}
    </svg>
  );
}

/** The title is the word that filters and the API know. */
export function StateLabel({ state }: { state: State }) {
  return (
    <span class="state" data-state={state} title={state}>
      <Mark state={state} /> {words().states[state]}
    </span>
  );
}

export type Phase = "MIGRATING" | "RECOVERING";
export const isPhase = (status?: string): status is Phase => status === "MIGRATING" || status === "RECOVERING";

/** A task's state, unless it is on its way from one agent to another. */
export function TaskLabel({ task: { state, status } }: { task: { state: State; status?: string } }) {
  if (!isPhase(status)) return <StateLabel state={state} />;
  return (
    <span class="state" data-state={state} title={`${state}, ${status}`}>
      <Mark state={state} /> {words().phases[status]}
    </span>
  );
}

export function Bar({ percent, high }: { percent: number; high?: boolean }) {
  return <span class={high ? "bar high" : "bar"} style={{ "--percent": `${Math.min(percent, 100)}%` }} />;
}

export const Progress = ({ percent, text }: { percent: number; text?: string }) => (
  <small class="progress" title={text}>
    <Bar percent={percent} /> {percent} %
  </small>
);

export const NODE_LOOKS = {
  up: "done",
  away: "dead",
  busy: "claimed",
  idle: "ready",
  overloaded: "held",
  draining: "delayed",
  drained: "cancelled",
  offline: "dead",
  behind: "delayed",
  doubtful: "held",
  down: "dead",
  unknown: "cancelled",
  ok: "done",
  degraded: "held",
  unavailable: "dead",
} as const;
export type NodeState = keyof typeof NODE_LOOKS;

export const managerState = ({ up, drain }: Pick<Manager, "up" | "drain">): NodeState =>
  up ? (drain ?? "up") : "away";

/** The state of a center, a manager, a worker, a shard or a copy. */
export function NodeLabel({ state }: { state: NodeState }) {
  return (
    <span class="state" data-state={NODE_LOOKS[state]}>
      <Mark state={NODE_LOOKS[state]} /> {words().nodes[state]}
    </span>
  );
}

/** Translates what follows the name, if there is one. */
export function problemsText({ problems = [] }: WithProblems): string {
  const known: Record<string, string> = { ...words().nodes, ...words().problems };
  const translate = (text: string) => text.replace(/(?<=^|: )(cannot reach|[a-z ]+$)/, (part) => known[part] ?? part);
  return problems.map(translate).join(", ");
}

export function Problems({ problems }: WithProblems) {
  return problems?.length ? <p data-state="held">{problemsText({ problems })}</p> : null;
}

export function StateCounts({ counts }: { counts: Skipped["byState"] }) {
  return (
    <span class="counts">
      {STATES.filter((state) => counts[state]).map((state) => (
        <span key={state}>
          <StateLabel state={state} /> {number(counts[state])}
        </span>
      ))}
    </span>
  );
}
