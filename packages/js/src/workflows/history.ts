// What the records of a journal add up to: for each name its failures so far, and its outcome.
import type { JournalRecord, Kind } from "../values/journal.js";
import type { Gather } from "./children.js";

/** `position` counts the records, which gives outcomes their saved order. */
export type SavedOutcome = JournalRecord & { position: number };

export interface Entry {
  readonly kind: Kind | undefined;
  /** The position of the name's first record. */
  readonly first: number;
  /** An attempt of a step has begun and not ended, or a wait has opened. */
  isOpen?: boolean;
  /** The failed attempts of a step that count. */
  failures: number;
  isPostponed?: boolean;
  /** When a wait times out, or a step runs again. */
  due?: number;
  gather?: Gather;
  outcome?: SavedOutcome;
}

export const isOutcome = ({ is }: JournalRecord) => is === "done" || is === "failed" || is === "cancelled";

export class History {
  readonly entries = new Map<string, Entry>();
  /** The failures that the workflow has died of. They are void once it has gone on. */
  readonly fatal = new Map<string, JournalRecord>();
  /** The names that have begun, and have neither an outcome nor been abandoned since. */
  readonly underWay = new Set<string>();
  state: JournalRecord | undefined;
  lastName: string | undefined;
  #count = 0;

  add(record: JournalRecord): void {
    const { is, name, kind } = record;
    const position = this.#count++;
    if (is === "state") this.state = record;
    if (name === undefined || !(kind || this.entries.has(name))) return;
    if (is === "begun" || is === "retry") this.underWay.add(name);
    if (is === "abandoned" || isOutcome(record)) this.underWay.delete(name);
    if (is === "abandoned") return;
    if (is === "begun" || !this.entries.has(name)) this.fatal.clear();
    const entry = this.entries.get(name) ?? { kind, first: position, failures: 0 };
    this.entries.set(name, entry);
    this.lastName = name;
    if (entry.kind === "gather") entry.gather = gatherAfter(entry.gather ?? { name, total: record.total ?? 0, value: [] }, record);
    if (is === "begun" || is === "retry") {
      Object.assign(entry, { isOpen: is === "begun", due: record.due, isPostponed: record.counts === false });
      if (is === "retry" && record.counts !== false) entry.failures++;
    } else if (isOutcome(record)) {
      entry.outcome = { ...record, position };
    } else if (is === "fatal") {
      this.fatal.set(name, record);
    } else if (is === "reset") {
      Object.assign(entry, { isOpen: false, due: undefined, failures: 0, outcome: undefined });
      this.fatal.delete(name);
    }
  }

  hasUnreadChildrenBeside(name: string | undefined): boolean {
    return [...this.entries].some(([other, { gather, outcome }]) => other !== name && gather?.children && !outcome);
  }
}

function gatherAfter(gather: Gather, { is, children, digest, value, failed = [], mended }: JournalRecord): Gather {
  if (is === "begun") return { ...gather, children, digest };
  if (is === "reset") return { ...gather, reread: true };
  if (is !== "round") return gather;
  const results = gather.value.concat(value as unknown[]);
  for (const [index, result] of mended ?? []) results[index] = result;
  const failures = mended ? failed : [...(gather.failed ?? []), ...failed];
  return { ...gather, value: results, children: undefined, reread: false, failed: failures.length > 0 ? failures : undefined };
}
