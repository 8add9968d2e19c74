// The failures that make a workflow dead, and which of them a redrive lets run again.

import type { Attempt } from "../running/attempt.js";
import { endingOfError } from "../running/endings.js";
import { fingerprintOf } from "../running/fingerprints.js";
import { ChildFailed, StepFailed } from "../values/errors.js";
import type { JournalRecord } from "../values/journal.js";
import type { Ending, WorkflowView } from "../values/records.js";
import type { Calls } from "./calls.js";
import type { History } from "./history.js";

const LATER_MAX = 10;

/**
 * Returns a record for each of the failures that have left the handler, for those beside them, and for those that nothing has
 * followed. Otherwise a hundred parallel steps that have failed would need a hundred redrives.
 */
export function fatalRecords(history: History, calls: Calls, names: string[], redrives: number): JournalRecord[] {
  const entries = [...history.entries];
  const seen = [...calls.seen.values()];
  // Whatever the handler has called after it saw a failure, or the first of those beside it, may have undone the work before.
  const seenAtOf = (name: string) => seen.find(({ at }) => at >= (calls.calledAt.get(name) ?? Infinity))?.at ?? Infinity;
  const leaving = new Set(names.map(seenAtOf));
  return entries.flatMap(([name, { outcome }]) => {
    if (outcome?.is !== "failed") return [];
    const seenAt = seenAtOf(name);
    const isExempt = (other: string) => seenAt < Infinity && (calls.calledAt.get(other) ?? Infinity) <= seenAt;
    const later: string[] = [];
    for (const [other, { first }] of entries) {
      if (first > outcome.position && !isExempt(other) && later.push(other) === LATER_MAX) break;
    }
    return later.length === 0 || leaving.has(seenAt) ? [{ name, is: "fatal" as const, redrives, later }] : [];
  });
}

export function resetRecords({ fatal }: History, view: WorkflowView): JournalRecord[] {
  const isReset = ({ redrives = 0, later = [] }: JournalRecord) => view.redrives > redrives && (later.length === 0 || view.forced);
  return [...fatal.values()].filter(isReset).map(({ name }) => ({ name, is: "reset" }));
}

/** `failure` is the error of a step or wait that `thrown` is or has as a cause, and `fatal` is its record. */
export function endingOfDeath(attempt: Attempt, thrown: unknown, failure: Error, fatal: JournalRecord, saved: string): Ending {
  const { name, redrives, later = [] } = fatal;
  const outer = thrown === failure ? undefined : endingOfError(thrown, attempt, () => "");
  const { reason: wrapper = "", withheld = wrapper } = outer?.op === "fail" ? outer : {};
  const names = later.map((other) => `'${other}'`).join(", ");
  const refusal = `; a plain redrive does not repeat '${name}', because ${names} began after its failure: use \`baton dead redrive --force\``;
  const rest = (outside: string) => (outside && `; the handler threw ${outside}`) + (redrives && names ? refusal : "");
  const isStep = failure instanceof StepFailed;
  const prefix = failure instanceof ChildFailed ? "" : `step '${name}': `;
  const what = !isStep || failure.errorName === "GiveUp" ? failure.message : `${failure.errorName}: ${failure.message}`;
  const reasons = { reason: prefix + what + rest(wrapper), withheld: prefix + (isStep ? saved : what) + rest(withheld) };
  return { op: "fail", dead: true, ...reasons, fingerprint: fingerprintOf(failure) };
}
