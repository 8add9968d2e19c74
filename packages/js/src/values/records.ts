// Tasks, claims, operations and events as the REST API writes them.
import type { Problem } from "./problems.js";
import { fromStored } from "./values.js";

/** A task to create. Options that the package only passes on are not listed. */
export interface NewTask extends Pick<Claim, "queue" | "orderKey" | "headers" | "uid"> {
  taskType: string;
  payload: string;
  requestId?: string;
  latest?: string;
  maxDelay?: number;
  after?: string[];
  onFailed?: "fail" | "ignore" | "wait";
  parent?: string;
  parentToken?: string;
  withCompletion?: boolean;
  awaited?: boolean;
  /** The child is stored even if its queue is at its limit. */
  overLimit?: boolean;
}

type Unfinished = "PENDING" | "SCHEDULED" | "DISPATCHED" | "RUNNING" | "MIGRATING" | "RECOVERING";
export type Status = Unfinished | "SUCCESS" | "FAILED" | "CANCELLED";

/** A task as `GET /tasks/ID` shows it. One that has ended and is not kept has only the first three fields. */
export interface TaskInfo {
  taskId: string;
  status: Status;
  state: string;
  attempts?: number;
  failures?: number;
  reason?: string;
  progress?: { percent?: number; text?: string };
  logs?: string[];
  result?: string;
  resultBase64?: string;
  resultError?: Problem;
  replacedBy?: string;
  signals?: Record<string, unknown>;
  [field: string]: unknown;
}

export const hasEnded = ({ status }: TaskInfo) => status === "SUCCESS" || status === "FAILED" || status === "CANCELLED";

export interface Claim {
  taskId: string;
  token: string;
  queue: string;
  attempt: number;
  failures: number;
  lease: number;
  createdAt: string;
  /** How many attempts were interrupted. */
  expiries?: number;
  /** Older daemons lack these three. `attemptLimit` is the task's `maxAttempts`, or else its queue's. */
  uid?: string;
  attemptLimit?: number;
  maxGrace?: number;
  timeLimit?: number;
  maxAttempts?: number;
  maxTotalAttempts?: number;
  delay?: number;
  runAt?: string;
  taskType?: string;
  taskName?: string;
  orderKey?: string;
  tombstone?: boolean;
  headers?: Record<string, string>;
  payload?: string;
  payloadBase64?: string;
  checkpoint?: string;
  checkpointBase64?: string;
  /** A checkpoint in pieces is not part of the claim. This is their number. */
  checkpointPieces?: number;
  signals?: Record<string, unknown>;
}

/** Tells of a task that has become dead without a worker's report. Its `attempt` is 0 if it never ran. */
export type Notice = Omit<Claim, "token" | "lease"> & { reason: string };

export const describe = ({ taskId, taskType, queue }: Claim | Notice) => `task ${taskId} (${taskType ?? queue})`;

export const hasSteps = (claim: Claim) => claim.checkpoint?.startsWith('{"batonSteps":') ?? false;

/** A signal or message. `number` is the task's count of news at its arrival. With `starts`, its sender would have started the workflow. */
export type Mail = { name: string; value?: unknown; number: number; clock: number; starts?: boolean };

/** A task as `GET /tasks/ID/workflow` shows it. Clocks are milliseconds of the task's own clock, and backoffs are seconds. */
export interface WorkflowView {
  clock: number;
  /** Counts the task's signals, messages and cancel requests. */
  news: number;
  /** The sizes of the checkpoint's pieces in bytes. */
  pieces: number[];
  signals: Mail[];
  messages: Mail[];
  cancelRequested: boolean;
  redrives: number;
  /** Whether the last redrive was forced. */
  forced: boolean;
  attempts: number;
  backoffMin: number;
  backoffMax: number;
  onUncertain: string;
}

export type Save = {
  checkpoint: string;
  sequence?: number;
  step?: boolean;
  /** The checkpoint becomes its first `keep` pieces and this one. The fields below need it. */
  keep?: number;
  childrenRead?: boolean;
  /** The numbers of the messages that leave the inbox. */
  received?: number[];
  forgetSignals?: string[];
  cancelChildren?: boolean;
  /** An attempt of a step has failed for this reason, and is retried. */
  stepFailure?: string;
};
/**
 * With `news`, the task is suspended until it has more news than that, the delay is over, or the children have ended.
 * `wait` names a step or wait, for display.
 */
export type Wait = { delay?: number; signal?: string; children?: boolean; news?: number; wait?: string };

export type Ending =
  | { op: "complete"; result?: string; resultType?: string; news?: number }
  // `withheld` stands in for a reason that must not be stored. The report of the failure removes it.
  | {
      op: "fail";
      reason: string;
      withheld?: string;
      fingerprint?: string;
      delay?: number;
      dead?: boolean;
      cutOff?: boolean;
      cancelled?: boolean;
    }
  // `memoryFull` is only for the keeper, which removes it. `pausesTest` is only for `app.testing()`, which leaves the delay to its next drain.
  | ({ op: "release"; started?: boolean; cutOff?: boolean; memoryFull?: boolean; pausesTest?: boolean } & Wait & Partial<Save>);

export type Update =
  { op: "log"; text: string; stream?: "stderr" } | { op: "progress"; percent: number; text?: string } | ({ op: "checkpoint" } & Save);

/** A tombstone is `deleted`, and has no payload. The event that a handler gets has no `time`. */
export type TopicEvent<Payload = unknown> = { offset: number; subject?: string; entity?: string; time?: string } & (
  | { deleted: false; payload: Payload }
  | { deleted: true; payload?: undefined }
);

/** With `ifOffset`, the event is written only if the entity's value has that offset (0 for none). */
export type PublishOptions = { subject?: string; entity?: string; ifOffset?: number };
export type NewEvent = PublishOptions & { payload?: string; deleted?: boolean };
export type StoredEvent = NewEvent & { offset: number; payloadBase64?: string };

export function decodeEvent<Payload>({ payload, payloadBase64, deleted = false, ...rest }: StoredEvent) {
  return { ...rest, deleted, payload: deleted ? undefined : fromStored(payload, payloadBase64) } as TopicEvent<Payload>;
}
