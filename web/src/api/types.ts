// The page's names for the types of the REST API. `npm run check` generates openapi.d.ts from
// gateway/http/openapi.json. Only types may be imported from that file, because the build does not have it.
import type { components, paths } from "../../openapi";

type Schemas = components["schemas"];
type Json<Body> = { content: { "application/json": Body } };

/** For each path, the JSON with which GET answers. */
export type Answers = {
  [Path in keyof paths]: paths[Path] extends { get: { responses: { 200: Json<infer Body> } } } ? Body : never;
};

export type Binding = Schemas["Binding"];
export type Caller = Schemas["Caller"];
export type Exchange = Schemas["Exchange"];
export type LogPiece = Schemas["LogPiece"];
export type Manager = Schemas["Manager"];
export type Outcome = Schemas["Acted"];
export type Queue = Schemas["Queue"];
export type Shard = Schemas["Shard"];
export type State = Schemas["State"];
export type Step = Schemas["Change"];
export type Subscription = Schemas["Subscription"];
export type Task = Schemas["Task"];
export type TaskType = Schemas["TaskType"];
export type TypeFigures = Schemas["TypeFigures"];
export type ErrorGroup = Schemas["DeadGroup"];
export type TaskHeaders = Schemas["TaskHeaders"];
export type TaskPage = Schemas["TaskPage"];
export type Topic = Schemas["Topic"];
export type TopicEvent = Schemas["TopicEvent"];
export type Worker = Schemas["Worker"];

export type Audit = Answers["/audit"];
export type Center = Answers["/center"];
export type Explanation = Answers["/tasks/{id}/explain"];
export type HeldTask = Worker["tasks"][number];
export type Info = Answers["/info"];
export type LogPage = Omit<Answers["/tasks/{id}/logs"], "ended">;
export type Past = Answers["/past"];
export type TypeList = Answers["/types"];

/** The page also makes problems of its own, which have only these fields. */
export type Problem = Pick<Schemas["Problem"], "code" | "detail"> & Partial<Schemas["Problem"]>;

/** "unknown" is the page's own state, for the time in which no leader answers. */
export type CenterMember = Omit<Schemas["CenterMember"], "state"> & {
  state: Schemas["CenterMember"]["state"] | "unknown";
};

type Always<Type, Field extends keyof Type> = Type & Required<Pick<Type, Field>>;

/** An agent's id is its name. */
export type Agent = Always<Worker, "slots" | "cpuPercent" | "memoryPercent" | "labels" | "types">;
export const isAgent = (worker: Worker): worker is Agent => worker.agent === true;

/** These fields are missing only in the answer to a change by a user who may not see the schedule. */
export type Schedule = Always<
  Schemas["Schedule"],
  "queue" | "missed" | "overlap" | "options" | "paused" | "overdue" | "skipped" | "nextTimes"
>;

/** In the stream, `kind` is the name of the event; the page adds it to the data. */
export type TaskEvent = Always<Schemas["TaskEvent"], "kind" | "time">;
/** The page does not ask for heartbeats. */
export type NodeEvent = Always<Schemas["MemberEvent"] | Schemas["AgentEvent"], "kind" | "time"> & {
  change: Exclude<Schemas["AgentEvent"]["change"], "heartbeat">;
};
export type Skipped = Schemas["Skipped"] & { kind: "skipped"; cursor: string };

export interface EventPage {
  /** Oldest first. */
  events: (TaskEvent | NodeEvent)[];
  before?: string;
}

export type WithProblems = Pick<Manager, "problems">;
export type Settings = Record<string, string | number | boolean>;
export type Span = "hour" | "day";
export type Right = "produce" | "consume" | "look" | "operate";
export type AgentOrder = "drain" | "overload" | "recover";

export const STATES = [
  "ready",
  "delayed",
  "blocked",
  "pending",
  "claimed",
  "held",
  "done",
  "dead",
  "quarantined",
  "cancelled",
  "void",
] as const satisfies State[];

export const ACTIONS = ["run-now", "redrive", "resume", "complete", "cancel", "kill", "discard"] as const;
export type Action = (typeof ACTIONS)[number];

/** Causes that change nothing for their task. */
export const ROUTINE = ["saved", "extended", "superseded"];

export const STRATEGIES = ["round-robin", "random", "least-load"] satisfies Schemas["Settings"]["strategy"][];

export const AGENT_STATES = ["idle", "busy", "overloaded", "draining", "offline"] as const;
