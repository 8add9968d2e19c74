// Who uses the page, and what they may do. The server has the last word; this only hides what it would refuse.
import { signal } from "@preact/signals";
import type { Caller, Right } from "../api/types";

/** Unknown at first, and at a manager that is too old to tell. Everything is offered then. */
export const caller = signal<Caller | undefined>(undefined);
/** Why the manager wants a log-in; empty if it does not. */
export const loggedOut = signal("");

export function patternsOf(right: Right): string[] {
  if (loggedOut.value) return [];
  return (caller.value?.allow ?? ["admin"]).flatMap((text) => {
    if (text === "admin") return "*";
    const colon = text.indexOf(":");
    return text.slice(0, colon).split(",").includes(right) ? text.slice(colon + 1) : [];
  });
}

/** On this queue, or without one on all. */
export const may = (right: Right, queue = "") =>
  patternsOf(right).some((pattern) =>
    pattern.endsWith("*") ? queue.startsWith(pattern.slice(0, -1)) : queue === pattern,
  );
export const maySome = (right: Right) => patternsOf(right).length > 0;

export function mayOpen(view: string): boolean {
  if (view === "new") return maySome("produce");
  return view === "cluster" ? may("look") : maySome("look");
}
