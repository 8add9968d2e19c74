// Claims and operations as the REST API has them, and the messages about them between a worker and its keeper.
import type { Problem } from "../errors.js";

export interface Claim {
  taskId: string;
  token: string;
  queue: string;
  attempt: number;
  failures: number;
  lease: number;
  createdAt: string;
  timeLimit?: number;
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
  signals?: Record<string, unknown>;
}

export type Save = { checkpoint: string; sequence?: number; step?: boolean };
export type Wait = { delay?: number; signal?: string; children?: boolean };

export type Ending =
  | { op: "complete"; result?: string; resultType?: string }
  | { op: "fail"; reason: string; delay?: number; dead?: boolean; cutOff?: boolean }
  | ({ op: "release"; started?: boolean; cutOff?: boolean } & Wait & Partial<Save>);

export type Update =
  { op: "log"; text: string; stream?: "stderr" } | { op: "progress"; percent: number; text?: string } | ({ op: "checkpoint" } & Save);

export const keyOf = (claim: Claim) => `${claim.taskId}/${claim.token}`;

export type ToKeeper =
  | { kind: "update"; key: string; update: Update }
  /** `more` says that further handlers are about to start, whose endings could share a request with this one. */
  | { kind: "end"; key: string; ending: Ending; more: boolean }
  | { kind: "stop"; drain: number };

export type FromKeeper =
  | { kind: "claims"; claims: Claim[] }
  | { kind: "saved"; key: string; problem?: Problem }
  | { kind: "lost"; key: string; problem: Problem }
  | { kind: "warning"; text: string }
  | { kind: "stopped"; problem?: Problem };
