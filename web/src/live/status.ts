// The server's report of what needs attention. It comes with or without the center.
import { apiUrl, Refusal } from "../api/rest";
import type { Answers } from "../api/types";
import { maySome } from "./caller";
import { center } from "./cluster";
import { anyNews, usePoll } from "./poll";

const DEADLINE_MS = 15_000;

export type Warning = Answers["/status"]["warnings"][number];

async function askForStatus(): Promise<Answers["/status"]> {
  const response = await fetch(apiUrl("/status"), { cache: "no-store", signal: AbortSignal.timeout(DEADLINE_MS) });
  if (response.ok) return response.json();
  // A response that is not a problem document comes from a proxy.
  if (!response.headers.get("Content-Type")?.includes("problem+json")) throw new Error(`HTTP ${response.status}`);
  throw new Refusal(response.status, await response.json());
}

/** It is asked for at once when the center is lost or found. */
export const useStatus = () =>
  usePoll(
    askForStatus,
    { every: 2, after: anyNews, soonest: 1, withoutCenter: true, only: () => maySome("look") },
    Boolean(center.value.error),
  );

/** The facts of a warning by their types. One that is missing is empty or 0. */
export function factsOf({ facts }: Warning) {
  const text = (name: string) => String(facts[name] ?? "");
  return {
    text,
    count: (name: string) => Number(facts[name] ?? 0),
    names: (name: string) => text(name).split(", ").filter(Boolean),
    has: (name: string) => name in facts,
  };
}
