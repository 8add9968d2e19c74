// The messages between a worker and its keeper.
import type { MessagePort } from "node:worker_threads";
import type { Settings } from "../../transport/settings.js";
import type { Problem } from "../../values/problems.js";
import type { Claim, Ending, Update } from "../../values/records.js";
import type { Gate } from "./gate.js";

/** The fields that all of a worker's requests for tasks share. */
export type Claimant = { queues: readonly string[]; worker: string; lease?: number };

/** What the keeper gets at its start. */
export type KeeperData = { port: MessagePort; gate: Gate; settings: Settings; concurrency: number; claimant: Claimant };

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
