// Reads the journal in which an `app.workflow` saves its steps: a header line, and then a line of records for each
// save. Any worker may write anything into it, so a field of the wrong type counts as missing.
import { parseExactly } from "../parts/json.ts";
import { isFailedChild, isTime, type SavedStep } from "./checkpoint.ts";

const VERSION = 2;
const NEWLINE = 10;
/** So many bytes that were read before are read again, besides the last line. */
const OVERLAP_BYTES = 1024;
const STATUSES = new Map<unknown, SavedStep["status"]>([
  ["retry", "retrying"],
  ["reset", "redriven"],
  ["done", "done"],
  ["failed", "failed"],
  ["cancelled", "cancelled"],
  ["abandoned", "abandoned"],
]);

export type Bytes = Uint8Array<ArrayBuffer>;
type Fields = Record<string, unknown>;
/** Returns the bytes from an offset to the end of their piece, and none past the checkpoint's end. */
export type ReadPiece = (offset: number) => Promise<Bytes>;

const textOf = (value: unknown) => (typeof value === "string" ? value : undefined);
const countOf = (value: unknown) => (Number.isSafeInteger(value) ? Number(value) : undefined);
const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);
const namesOf = (value: unknown) => listOf(value).filter((name) => typeof name === "string");

function joined(parts: Bytes[]): Bytes {
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

/** A gather after it has read a round of its children. After a redrive, `mended` has the results of those that failed. */
function afterRound(gather: SavedStep, { value, failed, mended }: Fields): SavedStep {
  const results = listOf(gather.value).concat(listOf(value));
  for (const [index, result] of listOf(mended).map(listOf))
    if (typeof index === "number" && index in results) results[index] = result;
  const before = mended ? [] : (gather.failed ?? []);
  return { ...gather, value: results, failed: before.concat(listOf(failed).filter(isFailedChild)) };
}

/** A step after a record that gives it this status. */
function withStatus(step: SavedStep, status: SavedStep["status"], record: Fields): SavedStep {
  const { at, until, attempt, error, value, from } = record;
  const next = { ...step, status, until: isTime(until) ? until : undefined, end: undefined, error: undefined };
  const end = isTime(at) ? at : step.at;
  if (status === "running") return { ...next, attempts: countOf(attempt) };
  if (status === "retrying") return { ...next, lastError: textOf(error) };
  if (status === "redriven") return { ...next, lastError: step.error };
  if (status === "failed") return { ...next, end, error: textOf(error), lastError: undefined };
  if (status === "cancelled" || status === "abandoned") return { ...next, end };
  if (status === "waiting")
    return {
      ...next,
      signals: namesOf(record.signals),
      messages: namesOf(record.messages),
      total: countOf(record.total),
    };
  const { kind, name } = Object(from);
  return {
    ...next,
    end,
    value: step.kind === "gather" ? step.value : value,
    from: typeof kind === "string" ? { kind, name: textOf(name) } : undefined,
  };
}

export class Journal {
  /** The whole lines that were read. */
  readonly parts: Bytes[] = [];
  /** The checkpoint has another format. */
  foreign = false;
  restarts = 0;
  state?: { value: unknown };
  private readonly byName = new Map<string, SavedStep>();
  private length = 0;
  /** The end of what was read. It has times in it, so it differs from what a later run has at the same place. */
  private overlap: Bytes = new Uint8Array();

  /** In the order in which they began. A step that has changed is a new object. */
  get steps(): SavedStep[] {
    return [...this.byName.values()];
  }

  /**
   * Reads what is new, up to at least `size` bytes in all. Returns this journal, or a new one if a restart has replaced
   * the checkpoint. If a read fails, this journal stays as it was.
   */
  async readOn(read: ReadPiece, size: number): Promise<Journal> {
    const pieces: Bytes[] = [];
    for (let offset = this.length - this.overlap.length; offset < Math.max(size, this.length);) {
      const piece = await read(offset);
      if (piece.length === 0) break;
      pieces.push(piece);
      offset += piece.length;
    }
    const bytes = joined(pieces);
    if (!this.overlap.every((byte, at) => byte === bytes[at])) return new Journal().readOn(read, size);
    // A last line without its end is a save that is not complete. The next save overwrites it.
    const lines = bytes.subarray(0, bytes.lastIndexOf(NEWLINE) + 1);
    const added = lines.slice(this.overlap.length);
    const isFirst = this.length === 0;
    if (!this.addLines(added)) {
      // A restart between two reads leaves a line with parts of both runs.
      if (!isFirst) return new Journal().readOn(read, size);
      this.foreign = true;
      this.parts.push(bytes);
      return this;
    }
    if (added.length > 0) this.parts.push(added);
    this.length += added.length;
    const lastLine = lines.lastIndexOf(NEWLINE, -2) + 1;
    this.overlap = lines.slice(Math.min(lastLine, Math.max(0, lines.length - OVERLAP_BYTES)));
    return this;
  }

  /** Returns false, and adds nothing, if the lines have another format. */
  private addLines(bytes: Bytes): boolean {
    let saves: unknown[];
    try {
      saves = new TextDecoder().decode(bytes).split("\n").slice(0, -1).map(parseExactly);
    } catch {
      return false;
    }
    if (this.length === 0) {
      const { batonSteps, run } = Object(saves.shift());
      if (batonSteps !== VERSION) return false;
      this.restarts = countOf(run) ?? 0;
    }
    for (const record of saves.flatMap(listOf)) this.add(Object(record));
    return true;
  }

  private add(record: Fields): void {
    const { name, is, kind, at, value = null } = record;
    if (is === "state") this.state = { value };
    if (typeof name !== "string") return;
    const step = this.byName.get(name) ?? (typeof kind === "string" && isTime(at) && { name, kind, at });
    if (!step) return;
    const status = is === "begun" ? (step.kind === "step" ? "running" : "waiting") : STATUSES.get(is);
    if (status) this.byName.set(name, withStatus(step, status, record));
    else if (is === "round") this.byName.set(name, afterRound(step, record));
  }
}
