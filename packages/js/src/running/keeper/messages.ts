// The messages between a worker and its keeper.
import type { MessagePort } from "node:worker_threads";
import type { Settings } from "../../transport/settings.js";
import type { Problem } from "../../values/problems.js";
import type { Claim, Ending, Update } from "../../values/records.js";
import type { Gate } from "./gate.js";

/** The fields that all of a worker's requests for tasks share. */
export type Claimant = { queues: readonly string[]; worker: string; lease?: number };

export type ServedQueue = { queue: string; types: string[]; anyType: boolean };

/** What the keeper gets at its start. */
export interface KeeperData {
  port: MessagePort;
  gate: Gate;
  settings: Settings;
  concurrency: number;
  claimant: Claimant;
  serves: ServedQueue[];
  grace: number;
  health: { host: string | undefined; port: number } | undefined;
  /** The certificate authorities that the application's thread trusts. */
  authorities: string[] | undefined;
}

/** Node.js has these functions from 22.19 and 24.5 on. Before that, all threads trust the same authorities. */
export type Trust = { getCACertificates?(): string[]; setDefaultCACertificates?(certificates: string[]): void };

export const keyOf = (claim: Claim) => `${claim.taskId}/${claim.token}`;

export type ToKeeper =
  | { kind: "update"; key: string; update: Update }
  /** The handler has ended, and only hooks still run. A stop no longer changes the ending. */
  | { kind: "decided"; key: string; ending: Ending }
  /** The failure of a handler that has outlasted its grace period is logged, and the hooks have ended. */
  | { kind: "reported"; key: string }
  /** `more` says that further handlers are about to start, whose endings could share a request with this one. */
  | { kind: "end"; key: string; ending: Ending; more: boolean }
  | { kind: "serves"; serves: ServedQueue[] }
  | { kind: "stop"; drain: number };

export type FromKeeper =
  | { kind: "claims"; claims: Claim[] }
  | { kind: "saved"; key: string; problem?: Problem; news?: number }
  | { kind: "lost"; key: string; problem: Problem }
  /** The handler is to stop, and its attempt then ends with `ending`. If the grace period passes first, "lost" follows. */
  | { kind: "interrupt"; key: string; problem: Problem; ending: Ending }
  /** The cluster has refused the ending of a handler, so the keeper has failed the attempt. */
  | { kind: "refused"; claim: Claim; ending: Ending & { op: "fail" } }
  | { kind: "warning"; text: string }
  | { kind: "stopped"; problem?: Problem };
