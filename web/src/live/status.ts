// The server's report of what needs attention. It comes with or without the center.
import { api } from "../api/rest";
import type { Answers } from "../api/types";
import { maySome } from "./caller";
import { center } from "./cluster";
import { anyNews, usePoll } from "./poll";

export type Warning = Answers["/status"]["warnings"][number];

/** It is asked for at once when the center is lost or found. */
export const useStatus = () =>
  usePoll(
    api.status,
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
