// Errors as the REST API writes them, and how they become the package's errors.
import { BatonError, ClaimLost, TimeoutError } from "./errors.js";

export interface Problem {
  code: string;
  detail: string;
  cause?: string;
  hint?: string;
  retryable?: boolean;
  outcomeUnknown?: boolean;
  /** This package sets it if no connection could be made. */
  unreached?: boolean;
}

/** Daemons up to 0.4.0 send no cause. This is the only place that reads the words of a problem. */
export function causeOf({ cause, code, detail, retryable }: Problem): string | undefined {
  // Other refusals may quote the user's own text.
  if (cause || !(retryable || code === "denied")) return cause;
  if (/nearly full/.test(detail)) return "disk_full";
  return /has a limit/.test(detail) ? "queue_has_limit" : undefined;
}

export function errorOf(problem: Problem): BatonError {
  const { code, detail, hint, retryable } = problem;
  const message = hint ? `${detail} (${hint})` : detail;
  if (code === "deadline_exceeded") return new TimeoutError(message, causeOf(problem));
  if (code === "claim_superseded") return new ClaimLost(message, causeOf(problem));
  return new BatonError(code, message, retryable, causeOf(problem));
}
