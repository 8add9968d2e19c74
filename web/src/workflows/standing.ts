// How a step stands, which also depends on its task's state, and the words for that.
import type { State } from "../api/types";
import { words } from "../words";
import type { SavedStep } from "./checkpoint";

export const ENDED: State[] = ["done", "dead", "quarantined", "cancelled", "void"];

/** The state whose mark and colour each standing has. */
export const STANDING_LOOKS = {
  running: "claimed",
  waiting: "delayed",
  retrying: "delayed",
  redriven: "ready",
  interrupted: "held",
  unfinished: "cancelled",
  done: "done",
  failed: "dead",
  cancelled: "cancelled",
  abandoned: "cancelled",
} as const satisfies Record<string, State>;

export function standingOf({ status, end, error }: SavedStep, state: State): keyof typeof STANDING_LOOKS {
  if (error) return "failed";
  if (end !== undefined) return status ?? "done";
  if (ENDED.includes(state)) return "unfinished";
  return status === "running" && state !== "claimed" ? "interrupted" : (status ?? "waiting");
}

/** Says nothing about a step that has ended after one attempt. */
export function attemptsText({ attempts = 0, end, status }: SavedStep): string {
  const { workflow } = words();
  if (attempts === 0) return "";
  if (end === undefined) return status === "running" ? workflow.attempt(attempts) : workflow.soFar(attempts);
  return attempts > 1 ? workflow.attempts(attempts) : "";
}

export function awaitedText({ signals = [], messages = [] }: SavedStep): string {
  const { forSignal, forMessage } = words().workflow;
  return [...signals.map(forSignal), ...messages.map(forMessage)].join(", ");
}
