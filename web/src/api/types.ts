// The REST types that the page uses; see gateway/http/openapi.json. Durations are in seconds.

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
] as const;
export type State = (typeof STATES)[number];

export const ACTIONS = ["run-now", "redrive", "resume", "complete", "cancel", "kill", "discard"] as const;
export type Action = (typeof ACTIONS)[number];

export interface Problem {
  code: string;
  detail: string;
  hint?: string;
}

export interface Task {
  taskId: string;
  status: string;
  state: State;
  queue?: string;
  taskName?: string;
  taskType?: string;
  priority?: number;
  attempts?: number;
  createdAt?: string;
  readyIn?: number;
  leaseLeft?: number;
  expiresIn?: number;
  worker?: string;
  workerId?: string;
  manager?: string;
  reason?: string;
  progress?: { percent: number; text: string };
  payloadKept?: boolean;
  resultBytes?: number;
  resultCut?: boolean;
  writerKilled?: boolean;
  orderKey?: string;
  tombstone?: boolean;
  fairKey?: string;
  parent?: string;
  retryOf?: string;
  childrenOpen?: number;
  childrenFailed?: number;
  labels?: string[];
  token?: string;
  checkpointBytes?: number;
  migratingTo?: string;
  retrying?: boolean;
  /** Of the current or the last attempt. */
  duration?: number;
  payloadStart?: string;
  /** Of a suspended task. */
  waitsFor?: { signal?: string; children?: boolean; until?: string };
  signals?: Record<string, unknown>;
  hasSteps?: boolean;
  replacedBy?: string;
}

export interface TaskPage {
  tasks: Task[];
  next?: string;
}

/** Causes that change nothing for their task. */
export const ROUTINE = ["saved", "extended", "superseded"];

export interface Step {
  index: string;
  time?: string;
  from?: State;
  to?: State;
  cause: string;
  status?: "MIGRATING" | "RECOVERING";
  token?: string;
  attempt?: number;
  uncertain: boolean;
  fromCheckpoint?: boolean;
  manager?: string;
  worker?: string;
  reason?: string;
  user?: string;
}

/** Has either text, or the size of a part that is missing. */
export interface LogPiece {
  attempt?: number;
  stream?: "stdout" | "stderr";
  text?: string;
  omittedBytes?: number;
  unavailableBytes?: number;
  manager?: string;
}

export interface LogPage {
  pieces: LogPiece[];
  cursor: string;
  more: boolean;
}

export interface Explanation {
  status: string;
  state: State;
  because: string;
  sentence: string;
  waitsFor?: string;
}

export interface Outcome {
  taskId: string;
  error?: Problem;
}

export interface DeadGroup {
  queue: string;
  reason: string;
  count: number;
  example: string;
  /** Some of the tasks have other numbers in their reason. */
  varies: boolean;
}

export interface Queue {
  name: string;
  ready: number;
  delayed: number;
  claimed: number;
  held: number;
  blocked: number;
  dead: number;
  quarantined: number;
  cancelled: number;
  created: number;
  done: number;
  waitingWorkers: number;
  paused: boolean;
  oldestReadyAge: number;
  /** A part of `delayed`. */
  retrying: number;
  /** A part of `blocked`. */
  suspended?: number;
  failedAttempts: number;
  timedOutAttempts: number;
  failuresInARow: number;
  lastFailure?: { reason: string; age: number };
  /** The center's verdict; an older center gives none. */
  flow?: "flowing" | "busy" | "slow" | "stopped";
  /** Unless it is flowing: for how long it has finished no task, and the explanation of its oldest task. */
  stalled?: { duration: number; taskId?: string; because?: string; reason?: string };
}

export type Settings = Record<string, string | number | boolean>;

export type Span = "hour" | "day";

/** A value for each step, oldest first. The last step ends now, and has lasted `lastStep`. */
export interface Past {
  end: string;
  step: number;
  lastStep: number;
  created: number[];
  done: number[];
  failed: number[];
  waiting: number[];
  running: number[];
  blocked?: number[];
}

export const STRATEGIES = ["round-robin", "random", "least-load"];

export const AGENT_STATES = ["idle", "busy", "overloaded", "draining", "offline"] as const;
export type AgentOrder = "drain" | "overload" | "recover";

/** Only the tasks of agents have the optional fields. */
export interface HeldTask {
  taskId: string;
  queue: string;
  heldFor: number;
  leaseLeft: number;
  taskName?: string;
  taskType?: string;
  priority?: number;
  percent?: number;
  progress?: string;
  migrating?: boolean;
  migratingTo?: string;
}

export interface Worker {
  workerId: string;
  name: string;
  manager: string;
  state: (typeof AGENT_STATES)[number] | "away";
  protocol: string;
  queues: string[];
  claims: number;
  tasks: HeldTask[];
  silentFor: number;
  agent?: boolean;
  left?: boolean;
}

/** Its id is its name. */
export interface Agent extends Worker {
  slots: number;
  cpuPercent: number;
  memoryPercent: number;
  labels: string[];
  types: string[];
  /** How many of its tasks should migrate, but find no free slot. */
  withoutRoom?: number;
}

export const isAgent = (worker: Worker): worker is Agent => worker.agent === true;

export interface WithProblems {
  /** Such as "disk full" or "m1: cannot reach m2". An older manager sends none. */
  problems?: string[];
}

export interface Manager extends WithProblems {
  name: string;
  address: string;
  up: boolean;
  since?: string;
  shards: (number | string)[];
  waiting: number;
  lag: number;
  sessions: number;
  sealed: boolean;
  /** HOST:PORT */
  page?: string;
  tls?: "required" | "optional";
  drain?: "draining" | "drained";
  zone?: string;
  bytes?: number;
  roomBytes?: number;
}

export type Right = "produce" | "consume" | "look" | "operate";

export interface Caller {
  /** Missing at a manager without --auth. */
  user?: string;
  shown: "secret" | "certificate" | "nothing";
  allow: string[];
}

/** Of the manager that serves the page. */
export interface Info {
  manager?: string;
  chaos?: string;
  centerAwayFor?: number;
  refusesTasks?: boolean;
  droppedWrites?: number;
}

export interface Center {
  address: string;
  version: string;
  cluster: string;
  generation?: number;
  index: string;
  upSince: string;
  waiting: number;
  claimed: number;
  held: number;
  blocked: number;
  dead: number;
  grants: number;
  completions: number;
  superseded: number;
  auditViolations: number;
  memoryBytes: number;
  featureLevel?: number;
  final?: boolean;
  term: number;
  /** The leader's. An older manager or center tells none of these three. */
  name?: string;
  voters?: number;
  tolerates?: number;
  /** Nor these three. */
  replicas?: number;
  shardsDegraded?: number;
  shardsUnavailable?: number;
  /** In seconds; 0 is off. */
  repairAfter?: number;
  lastBackup?: string;
  lastBackupBytes?: number;
  backupRunning?: boolean;
}

export interface CenterMember extends WithProblems {
  name: string;
  id: string;
  address: string;
  role: "leader" | "voter" | "standby";
  /** "unknown" is the page's own word, for while no leader answers. */
  state: "up" | "behind" | "doubtful" | "down" | "unknown";
  index: string;
  lag: number;
  verifiedIndex: string;
  version?: string;
  featureLevelMax?: number;
}

export interface Shard extends WithProblems {
  shard: number;
  /** It has the events of this topic, and no owner. */
  topic?: string;
  owner?: string;
  leader?: string;
  term: number;
  state: "ok" | "degraded" | "unavailable";
  tasks: number;
  sealed: boolean;
  bytes?: number;
  sharesZone?: boolean;
  movingFrom?: string;
  movingTo?: string;
  copies: ({ manager: string; zone?: string; bytes?: number } & Pick<CenterMember, "role" | "state" | "lag">)[];
}

export interface Topic extends WithProblems {
  name: string;
  shard: number;
  compact: boolean;
  /** For both, 0 is no limit. */
  keepAge: number;
  keepBytes: number;
  sealed: boolean;
  degraded?: boolean;
  /** Without a leader, the next three are missing too. */
  leader?: string;
  first?: number;
  end?: number;
  bytes?: number;
  subscriptions: Subscription[];
}

/** The optional fields need the center, and `lag` also the topic's leader. */
export interface Subscription {
  queue: string;
  match: string[];
  ahead: number;
  position?: number;
  lag?: number;
  lost?: number;
  unfinished?: number;
}

export interface TopicEvent {
  offset: number;
  time: string;
  subject?: string;
  entity?: string;
  deleted?: boolean;
  payload?: string;
  payloadBase64?: string;
}

export interface Audit {
  violations: number;
  firstViolation?: string;
  checkedEntries: number;
  archiveFirst: string;
  archiveLast: string;
  archiveBytes: number;
  replayable: boolean;
}

export interface TaskEvent {
  kind: "task";
  cursor: string;
  time: string;
  taskId: string;
  queue?: string;
  from?: State;
  state?: State;
  status?: string;
  cause: string;
  worker?: string;
  workerId?: string;
  manager?: string;
  reason?: string;
  taskName?: string;
  user?: string;
}

export interface NodeEvent {
  kind: "worker" | "agent" | "manager" | "center";
  /** The loss of the center has none. */
  cursor?: string;
  time: string;
  change: "up" | "down" | "overloaded" | "draining" | "recovered";
  worker?: string;
  manager?: string;
}

export interface Binding {
  destination: string;
  kind: "queue" | "exchange";
  key?: string;
  keyBase64?: string;
  arguments: object;
  messages: number;
  /** For a temporary queue: the queue that has its tasks. */
  poolQueue?: string;
}

export interface Exchange {
  name: string;
  type: string;
  durable: boolean;
  autoDelete: boolean;
  internal: boolean;
  alternate?: string;
  bindings: Binding[];
}

export interface EventPage {
  /** Oldest first. */
  events: (TaskEvent | NodeEvent)[];
  before?: string;
}

/** Counts of events that the server did not send individually. */
export interface Skipped {
  kind: "skipped";
  cursor: string;
  total: number;
  byState: Partial<Record<State, number>>;
}

export interface Schedule {
  name: string;
  queue: string;
  /** It has either `cron` and `zone`, or `every` in seconds. */
  cron?: string;
  zone?: string;
  every?: number;
  missed: "last" | "all" | "skip";
  overlap: "skip" | "queue" | "allow";
  app?: string;
  payload?: string;
  payloadBase64?: string;
  options: Record<string, unknown>;
  user?: string;
  paused: boolean;
  overdue: boolean;
  skipped: number;
  /** Empty if the center cannot read the times. */
  nextTimes: string[];
  problem?: string;
  unfinishedRun?: string;
  setBack?: { from: string; to: string };
}
